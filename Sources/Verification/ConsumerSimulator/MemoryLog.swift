import Primitives
import Sinks
import Social

/// The topics' partitions in memory, with gaps in the offsets, as after transaction markers.
package struct MemoryLog {
  package static let counts = PartitionCounts(userActions: 2, contentInteractions: 2, systemEvents: 2)

  package private(set) var records: [PartitionName: [LogRecord]] = [:]
  /// Offsets of records that are not valid events of their partition.
  private(set) var rubbish: [PartitionName: Set<Int64>] = [:]

  package init() {}

  func end(_ partition: PartitionName) -> Int64 { (records[partition]?.last?.offset ?? -1) + 1 }
  package func range(_ partition: PartitionName) -> Range<Int64> { 0..<end(partition) }

  package mutating func append(
    _ value: [UInt8], timestamp: Int64, to partition: PartitionName, gap: Int64 = 0, isRubbish: Bool = false
  ) {
    let offset = end(partition) + gap
    records[partition, default: []].append(LogRecord(offset: offset, timestamp: timestamp, value: value))
    if isRubbish { rubbish[partition, default: []].insert(offset) }
  }

  package func read(_ partition: PartitionName, from offset: Int64, limit: Int) -> [LogRecord] {
    Array((records[partition] ?? []).drop { $0.offset < offset }.prefix(limit))
  }

  /// All brokers lose the last records at the same time.
  mutating func cut(_ partition: PartitionName, keeping share: Double) {
    let all = records[partition] ?? []
    records[partition] = Array(all.prefix(Int(Double(all.count) * share)))
    rubbish[partition] = rubbish[partition]?.filter { $0 < end(partition) }
  }
}

/// A few users do everything in the event catalogue. Their clients also repeat events, send invalid records, and have
/// different clocks.
struct Crowd {
  /// Sends retries to the next partition instead of the event's own. A planted mistake.
  var retriesByRoundRobin = false
  private var random: RandomSource
  private var now: Int64 = 1_750_000_000_000
  private var posts: [PostID] = []
  private var recent: [Event] = []

  init(seed: UInt64) { random = RandomSource(seed: seed).stream("crowd") }

  private mutating func pick<Element>(_ list: [Element]) -> Element {
    list[Int(random.next() % UInt64(list.count))]
  }

  /// Adds one record to the log.
  mutating func act(on log: inout MemoryLog) {
    let pace = random.next() % 100
    now += Int64(random.next() % (pace < 85 ? 5000 : pace < 99 ? 120_000 : 1_200_000))
    let timestamp = now + Int64(random.next() % 60_000) - 30_000
    if random.chance(0.15), !recent.isEmpty, let event = Optional(pick(recent)),
      event.id.milliseconds > now - 300_000
    {
      var partition = Self.partition(event)
      if retriesByRoundRobin { partition.partition = (partition.partition + 1) % 2 }
      return log.append(event.json, timestamp: timestamp, to: partition)
    }
    let id = EventID(milliseconds: now - Int64(random.next() % 200_000), using: &random)
    let event = Event(id: id, user: 0, .deleteAccount).with(action(), user: Int64(random.next() % 12) + 1)
    if random.chance(0.05) { return appendRubbish(event, timestamp, &log) }
    recent = recent.suffix(30) + [event]
    switch event.action {
    case .post, .comment, .share: posts = posts.suffix(20) + [event.postID]
    default: break
    }
    log.append(event.json, timestamp: timestamp, to: Self.partition(event), gap: random.chance(0.03) ? 1 : 0)
  }

  private static func partition(_ event: Event) -> PartitionName {
    let route = event.route(MemoryLog.counts)
    return PartitionName(route.topic, route.partition)
  }

  private mutating func action() -> Event.Action {
    let post = posts.isEmpty ? PostID(author: 3, id: EventID(milliseconds: now, using: &random)) : pick(posts)
    let user = Int64(random.next() % 12) + 1
    let text = "\(pick(["Rain", "sun", "über \"all\""])) \(pick(["#Rain", "#sun", "a#b", ""])) \(random.next() % 50)"
    return switch random.next() % 100 {
    case 0..<18: .post(text: text)
    case 18..<32: .like(post)
    case 32..<42: .unlike(post)
    case 42..<50: .comment(post, text: text)
    case 50..<54: .share(post)
    case 54..<60: .delete(post)
    case 60..<67: .follow(user)
    case 67..<72: .unfollow(user)
    case 72..<75: .mute(user)
    case 75..<77: .unmute(user)
    case 77..<78: random.chance(0.3) ? .deleteAccount : .unmute(user)
    case 78..<88: .view(post, milliseconds: 5)
    case 88..<91: .click(post)
    case 91..<93: .save(post)
    case 93..<95: .react(post, "heart")
    default: .system(.jobFailed, host: "a", detail: "b")
    }
  }

  private mutating func appendRubbish(_ event: Event, _ timestamp: Int64, _ log: inout MemoryLog) {
    var partition = Self.partition(event)
    var value = event.json
    var time = timestamp
    switch random.next() % 6 {
    case 0: value.removeLast()
    case 1:
      value = Array(String(decoding: value, as: UTF8.self).replacing("\"id\"", with: "\"no\"").utf8)
    case 2:
      value = Array(
        String(decoding: value, as: UTF8.self).replacing("\"type\":", with: "\"type\":7,\"x\":").utf8)
    case 3: partition.partition = (partition.partition + 1) % 2
    case 4: time += 3_600_000
    default:
      // An event of a newer version.
      value = Array("{\"id\":\"\(event.id)\",\"type\":\"post.2\",\"text\":{}}".utf8)
      return log.append(value, timestamp: time, to: partition)
    }
    log.append(value, timestamp: time, to: partition, isRubbish: true)
  }
}

extension Event {
  /// Only the author deletes a post, and nobody follows themselves.
  fileprivate func with(_ action: Action, user: Int64) -> Event {
    switch action {
    case .delete(let post): return Event(id: id, user: post.author, action)
    case .follow(let target), .unfollow(let target), .mute(let target), .unmute(let target):
      return Event(id: id, user: target == user ? user % 12 + 1 : user, action)
    case .system: return Event(id: id, user: 0, action)
    default: return Event(id: id, user: user, action)
    }
  }
}
