import Primitives
import Sinks
import Social
import Visibility

/// A few users do everything in the event catalogue. Their clients also repeat events, hold them back while they are
/// offline, import old ones, send invalid records, and have different clocks.
struct Crowd {
  /// Sends retries to the next partition instead of the event's own. A planted mistake.
  var retriesByRoundRobin = false
  private var random: RandomSource
  private var moderators: Moderators
  private var now: Int64 = 1_750_000_000_000
  private var posts: [PostID] = []
  private var recent: [Event] = []
  /// Events of phones that are offline. Others may already know their posts.
  private var offline: [Event] = []

  /// Few, so that their actions meet. Some names look like numbers.
  private static let users = ["1", "2", "3", "4", "ada", "Ada", "007", "1234567890123456789", "did:plc:é|x"]
    .compactMap { UserID($0) }

  init(seed: UInt64) {
    random = RandomSource(seed: seed).stream("crowd")
    moderators = Moderators(seed: seed)
  }

  private mutating func pick<Element>(_ list: [Element]) -> Element {
    list[Int(random.next() % UInt64(list.count))]
  }

  /// Adds at most one record to the log.
  mutating func act(on log: inout MemoryLog) {
    let pace = random.next() % 100
    now += Int64(random.next() % (pace < 85 ? 5000 : pace < 99 ? 120_000 : 12_000_000))
    let timestamp = now + Int64(random.next() % 60_000) - 30_000
    if random.chance(0.15), !recent.isEmpty {
      let event = pick(recent)
      var partition = Self.partition(event)
      if retriesByRoundRobin { partition.partition = (partition.partition + 1) % 2 }
      return log.append(event.json, timestamp: timestamp, to: partition)
    }
    let isLate = !offline.isEmpty && random.chance(0.1)
    var event = isLate ? offline.remove(at: Int(random.next() % UInt64(offline.count))) : newEvent()
    // Most real events reach the log at once.
    if !isLate, random.chance(0.3) { event.id = EventID(milliseconds: timestamp - 20, using: &random) }
    if !isLate, random.chance(0.05) { return appendRubbish(event, timestamp, &log) }
    if !isLate, [.post, .comment, .share].contains(event.type) { posts = posts.suffix(8) + [event.postID] }
    if !isLate, random.chance(0.15) { return offline.append(event) }
    recent = recent.suffix(60) + [event]
    log.append(event.json, timestamp: timestamp, to: Self.partition(event), gap: random.chance(0.03) ? 1 : 0)
  }

  private static func partition(_ event: Event) -> PartitionName {
    let route = event.route(MemoryLog.counts)
    return PartitionName(route.topic, route.partition)
  }

  private mutating func newEvent() -> Event {
    let action = action()
    var event = Event(id: EventID(atLeast: 0), user: pick(Self.users), action)
    event.isImported = event.topic == .userActions && random.chance(0.1)
    // Whole minutes, so that some actions have the same time. Some clocks are ahead.
    let age = event.isImported ? 400 * 86_400_000 + random.next() % 180_000 : random.next() % 240_000
    event.id = EventID(milliseconds: (now + 90_000 - Int64(age)) / 60_000 * 60_000, using: &random)
    // Only the author changes a post, and nobody follows themselves.
    if [.delete, .edit, .limitReplies].contains(event.type) { event.user = event.other ?? event.user }
    if let ruling = event.ruling { event.user = ruling.target.user }
    while event.about == nil, event.ruling == nil, event.other == event.user { event.user = pick(Self.users) }
    if event.topic == .systemEvents { event.user = .nobody }
    if event.writing != nil, random.chance(0.3) {
      event.attachments = Array(pick([#"[{"url": "a|b"}]"#, "null", #""é""#, "1.50"]).utf8)
    }
    if event.isImported, event.type == .post || event.type == .comment { event.appID = "\(random.next() % 1000)" }
    event.keepsFollowers = action == .lock && !event.isImported && now % 2 == 0
    if event.topic == .userActions, !event.isImported, now % 17 == 0 { event.gatewayStamp = now + 60_000 }
    if event.dependsOnArrivalOrder, now % 13 == 0 { event.gatewayArrival = now + 60_000 }
    moderators.complete(&event)
    return event
  }

  private mutating func action() -> Event.Action {
    let post = posts.isEmpty ? PostID(author: 3, id: EventID(milliseconds: now, using: &random)) : pick(posts)
    let user = pick(Self.users)
    let text =
      "\(pick(["Rain", "雨です", "über \"all\" 🌧"])) \(pick(["#Rain", "#ｒａｉｎ #sun", "a#b", "#caf\u{e9}", "#cafe\u{301}", ""])) "
      + "\(pick(["@ada", "@Ada @3", "", ""])) \(random.next() % 50)"
    if random.chance(0.15) { return moderation(post, user) }
    return switch random.next() % 100 {
    case 0..<12: .post(text: text)
    case 12..<21: .like(post)
    case 21..<28: .unlike(post)
    case 28..<34: .comment(post, text: text)
    case 34..<41: .share(post)
    case 41..<45: .unshare(post)
    case 45..<50: .delete(post)
    case 50..<58: .edit(post, text: text)
    case 58..<64: .follow(user)
    case 64..<69: .unfollow(user)
    case 69..<72: .mute(user)
    case 72..<74: .unmute(user)
    case 74..<77: .block(user)
    case 77..<79: .unblock(user)
    case 79..<84:
      .profile([pick([.name, .picture, .bio]): pick(["Ada", ""]), .handle: pick(["ada", "ADA", "grace", ""])])
    case 84: random.chance(0.3) ? .deleteAccount : .unmute(user)
    case 85..<89:
      pick([
        .lock, .lock, .unlock, .acceptFollower(user), .removeFollower(user), .muteThread(post), .unmuteThread(post),
        .limitReplies(post, .nobody), .limitReplies(post, .followers),
      ])
    case 89..<92: .view(post, milliseconds: 5)
    case 92..<94: .click(post)
    case 94: .save(post)
    case 95..<97: .react(post, "heart")
    default: .system(.jobFailed, host: "a", detail: "b")
    }
  }

  private mutating func moderation(_ post: PostID, _ user: UserID) -> Event.Action {
    let target = pick([Bond.Target.post(post), .user(user)])
    return switch random.next() % 10 {
    case 0: .report(target, reason: "a|b é")
    case 1: .hide(post)
    case 2: .unhide(post)
    case 3: .markRead(until: pick([nil, now - 500 * 86_400_000]))
    default: .rule(Ruling(pick([.impose, .impose, .lift, .dismiss]), target, by: 9, reason: "rule 1"))
    }
  }

  private mutating func appendRubbish(_ valid: Event, _ timestamp: Int64, _ log: inout MemoryLog) {
    var event = valid
    event.isImported = false
    var partition = Self.partition(event)
    var value = event.clientJSON
    var time = timestamp
    func replace(_ old: String, with new: String) {
      value = Array(String(decoding: value, as: UTF8.self).replacing(old, with: new).utf8)
    }
    switch random.next() % 8 {
    case 0: value.removeLast()
    case 1: replace("\"id\"", with: "\"no\"")
    case 2: replace("\"type\":", with: "\"type\":7,\"x\":")
    case 3: partition.partition = (partition.partition + 1) % 2
    case 4: time = event.id.milliseconds - 3_600_000
    case 5:
      event.id = EventID(milliseconds: now - 8 * 86_400_000, using: &random)
      (value, partition) = (event.json, Self.partition(event))
    case 6: replace("\"type\":\"\(event.type.rawValue)\"", with: #""type":"post","visibility":"private""#)
    default:
      // An event of a newer version.
      value = Array("{\"id\":\"\(event.id)\",\"type\":\"post.2\",\"text\":{}}".utf8)
      return log.append(value, timestamp: time, to: partition)
    }
    log.append(value, timestamp: time, to: partition, isRubbish: true)
  }
}
