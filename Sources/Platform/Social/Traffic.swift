import Primitives

/// The traffic of one run. For the same seed and run, event n is always the same. So a reader can create it again and
/// compare.
public struct Traffic: Sendable {
  /// Distinguishes this run's events from those of earlier runs in the same topics. Only 42 bits are used.
  public let run: UInt64
  /// Unix milliseconds of event 0.
  public let startMilliseconds: Int64
  /// Events per second.
  public let rate: Int
  /// The numbers of partitions of the topics.
  public let counts: PartitionCounts

  private static let source = Array("/streamsocial/traffic".utf8)

  private let random: RandomSource
  private var userIDs = SimulatedUsers.low
  private let users: Zipf
  private let ages: Zipf

  /// Users have the numbers from 1 to this, but never that of the page's user.
  public static let userCount = 50_000
  /// The user as whom the page begins.
  static let pageUser: Int64 = 7
  /// Every 40th event is a post, also the first one, so that other events can refer to an earlier post.
  static let postInterval = 40
  /// User n and post n belong to community n modulo 16. People mostly react to posts of their own community.
  static let communityCount = 16

  /// `rate` must be at least 1.
  public init(
    seed: UInt64, run: UInt64, startMilliseconds: Int64, rate: Int, counts: PartitionCounts = .standard
  ) {
    self.run = run & EventIdentity.runMask
    self.startMilliseconds = startMilliseconds
    self.rate = max(1, rate)
    self.counts = counts
    random = RandomSource(seed: seed).stream("traffic")
    users = Zipf(count: Self.userCount)
    ages = Zipf(count: 1000)
  }

  /// The same traffic from the users of this range.
  package func acting(as userIDs: SimulatedUsers) -> Traffic {
    var traffic = self
    traffic.userIDs = userIDs
    return traffic
  }

  /// When event n is due, counted from the start.
  public func due(_ sequence: Int) -> TimeSpan {
    let (seconds, rest) = sequence.quotientAndRemainder(dividingBy: rate)
    return TimeSpan(nanoseconds: Int64(seconds) &* 1_000_000_000 &+ Int64(rest) &* 1_000_000_000 / Int64(rate))
  }

  /// `sequence` must be below 2^32.
  public func event(_ sequence: Int) -> SocialEvent {
    let (event, keyNumber) = draw(sequence)
    let route = event.route(counts)
    return SocialEvent(
      event: event, sequence: sequence, topic: route.topic, partition: route.partition, key: route.key,
      keyNumber: Int32(truncatingIfNeeded: keyNumber + (route.topic == .systemEvents ? Int(route.partition) : 0)),
      body: event.json,
      headers: event.headers(source: Self.source).map { .init($0.name, $0.value) })
  }

  /// The same without its record.
  package func draw(_ sequence: Int) -> (event: Event, keyNumber: Int) {
    var random = source(sequence)
    let id = id(sequence)
    let event: Event
    // `system-events` has no keys, so each of its partitions counts as one key. These numbers come first.
    let firstKey = Int(counts[.systemEvents])
    let keyNumber: Int
    if sequence % Self.postInterval == 0 {
      let user = author(ofPost: sequence / Self.postInterval)
      event = Event(id: id, user: user, .post(text: Persona(user).language.post(&random)))
      keyNumber = firstKey + SimulatedUsers.number(of: user)
    } else {
      let user = self.user(rank: users.draw(using: &random))
      let number = drawPost(before: sequence, for: user, &random)
      let post = PostID(author: author(ofPost: number), id: self.id(number * Self.postInterval))
      let point = random.next() % 100
      if point < 61 {
        event = Event(id: id, user: user, interaction(with: post, &random))
        keyNumber = firstKey + Self.userCount + 1 + number
      } else if point < 92 {
        event = userAction(id, user, post, &random)
        keyNumber = firstKey + SimulatedUsers.number(of: event.user)
      } else {
        event = Event(id: id, user: .nobody, systemAction(&random))
        keyNumber = 0
      }
    }
    return (event, keyNumber)
  }

  private func source(_ sequence: Int) -> RandomSource {
    RandomSource(seed: random.state ^ UInt64(truncatingIfNeeded: sequence) &* 0x9e37_79b9_7f4a_7c15)
  }

  private func id(_ sequence: Int) -> EventID {
    EventIdentity(run: run, sequence: sequence).id(milliseconds: startMilliseconds &+ due(sequence).milliseconds)
  }

  /// The event with a user's profile. It is older than the run, and the same all through the run.
  public func introduction(of user: UserID) -> Event {
    let id = EventID(milliseconds: startMilliseconds - 1, random: (run, UInt64(user.number)))
    return Event(id: id, user: user, .profile(Persona(user).profile))
  }

  /// The page's user is replaced by another one of the same community.
  private func user(rank: Int) -> UserID {
    userIDs.user(rank + 1 == Self.pageUser ? rank + 1 + Self.communityCount : rank + 1)
  }

  private func author(ofPost number: Int) -> UserID {
    var random = source(-1 - number)
    let rank = users.draw(using: &random)
    return self.user(rank: rank - rank % Self.communityCount + number % Self.communityCount)
  }

  /// The number of an earlier post. It is mostly a recent one, and mostly from the user's community.
  private func drawPost(before sequence: Int, for user: UserID, _ random: inout RandomSource) -> Int {
    let number = (sequence - 1) / Self.postInterval - ages.draw(using: &random)
    guard random.next() % 5 > 0 else { return max(0, number) }
    let distance = (number - SimulatedUsers.number(of: user) + 1) % Self.communityCount
    return max(0, number - (distance < 0 ? distance + Self.communityCount : distance))
  }

  private func interaction(with post: PostID, _ random: inout RandomSource) -> Event.Action {
    switch Self.draw([("view", 720), ("click", 150), ("react", 90), ("save", 40)], &random) {
    case "view": .view(post, milliseconds: Int64(random.next() % 20_000))
    case "click": .click(post)
    case "save": .save(post)
    default:
      .react(post, Self.draw([("heart", 500), ("laugh", 300), ("wow", 150), ("sad", 50)], &random))
    }
  }

  private func userAction(_ id: EventID, _ user: UserID, _ post: PostID, _ random: inout RandomSource) -> Event {
    let other = post.author == user ? self.user(rank: SimulatedUsers.number(of: user) % Self.userCount) : post.author
    let kinds = [
      ("like", 480), ("comment", 200), ("follow", 150), ("share", 110), ("unlike", 20), ("unfollow", 14), ("mute", 10),
      ("unmute", 5), ("delete", 10), ("account_deleted", 1), ("edit", 8), ("unshare", 5), ("block", 2), ("unblock", 1),
      ("profile", 4),
    ]
    switch Self.draw(kinds, &random) {
    case "like": return Event(id: id, user: user, .like(post))
    case "comment":
      let author = Persona(post.author)
      return Event(id: id, user: user, .comment(post, text: author.language.comment(to: author.handle, &random)))
    case "follow": return Event(id: id, user: user, .follow(other))
    case "share": return Event(id: id, user: user, .share(post))
    case "unlike": return Event(id: id, user: user, .unlike(post))
    case "unfollow": return Event(id: id, user: user, .unfollow(other))
    case "mute": return Event(id: id, user: user, .mute(other))
    case "unmute": return Event(id: id, user: user, .unmute(other))
    case "delete": return Event(id: id, user: post.author, .delete(post))
    case "edit": return Event(id: id, user: post.author, .edit(post, text: Persona(post.author).language.post(&random)))
    case "unshare": return Event(id: id, user: user, .unshare(post))
    case "block": return Event(id: id, user: user, .block(other))
    case "unblock": return Event(id: id, user: user, .unblock(other))
    case "profile": return Event(id: id, user: user, .profile(Persona(user).profile))
    default:
      // Select any user with the same probability, not mostly popular ones.
      return Event(id: id, user: self.user(rank: Int(random.next() % UInt64(Self.userCount))), .deleteAccount)
    }
  }

  private func systemAction(_ random: inout RandomSource) -> Event.Action {
    let kinds = [("session_started", 500), ("notification_sent", 300), ("cache_refreshed", 150), ("job_failed", 50)]
    let type = EventType(rawValue: Self.draw(kinds, &random)) ?? .jobFailed
    return .system(
      type, host: "app-\(random.next() % 24)", detail: "request \(random.next() % 1_000_000) took \(random.next() % 900) ms")
  }

  private static func draw(_ choices: [(name: String, weight: Int)], _ random: inout RandomSource) -> String {
    let total = choices.reduce(0) { $0 + $1.weight }
    var point = Int(random.next() % UInt64(max(1, total)))
    for choice in choices {
      if point < choice.weight { return choice.name }
      point -= choice.weight
    }
    return choices.last?.name ?? ""
  }
}
