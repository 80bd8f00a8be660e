import Primitives
import Sinks
import Social
import Testing
import Visibility

@testable import Feeds

private let partitions = PartitionNumbers(PartitionCounts(userActions: 2, contentInteractions: 1, systemEvents: 1))

/// A ring that gets random events of all types.
private struct RandomLog {
  static let users: ClosedRange<Int64> = 1...12

  var ring = EventRing(partitions: partitions.count)
  var random: RandomSource
  private var posts = [PostID(author: 1, id: EventID(milliseconds: 1, random: (0, 0)))]

  init(seed: UInt64) {
    random = RandomSource(seed: seed)
    for partition in 0..<partitions.count { ring.began(partition, at: 0) }
  }

  private mutating func anybody() -> UserID { UserID(number: Int64.random(in: Self.users, using: &random)) }

  mutating func append() {
    let frequent: [EventType] = [.post, .comment, .follow, .edit, .delete]
    let types = Bool.random(using: &random) ? frequent : EventType.allCases
    guard let type = types.randomElement(using: &random), let post = posts.randomElement(using: &random) else { return }
    let time = 1000 + Int64(ring.end)
    let user = type == .edit || type == .delete ? post.author : anybody()
    let json = """
      {"id":"\(EventID(milliseconds: time, random: (0, 0)))","type":"\(type.rawValue)","user_id":\(user),
       "target_id":\(anybody()),"post_id":"\(post)","text":"@name\(anybody())","handle":"name\(anybody())",
       "millis":1,"reaction":"x"}
      """
    guard let event = try? Event(json: Array(json.utf8)) else { return }
    if type == .post || type == .comment { posts.append(event.postID) }
    let name = PartitionName(event.topic, event.route(partitions.counts).partition)
    let number = partitions.number(of: name)
    let record = LogRecord(offset: ring.next[number] ?? 0, timestamp: time, value: Array(json.utf8))
    ring.append(StreamEntry(record, name, number, of: 2), now: time)
  }

  func listener(_ viewer: Int64, user: UserID? = nil, type: EventType? = nil) -> Listener {
    var filter = StreamFilter()
    filter.subscriber.viewer = Viewer(UserID(number: viewer))
    filter.subscriber.isHome = user == nil && type == nil
    filter.user = user
    filter.type = type
    let listener = Listener(filter, partitions, at: StreamPosition(next: [0, 0, 0, 0]))
    _ = listener.enter(ring)
    return listener
  }

  mutating func read(_ listener: Listener) -> String {
    withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 1) { space in
      var filled = 0
      _ = listener.write(from: &ring, to: space, &filled)
      return String(decoding: space[..<filled], as: UTF8.self)
    }
  }
}

@Suite struct ListenerIndexTests {
  @Test(arguments: UInt64(1)...10) func aParkedStreamSendsTheSameAsOneThatReadsEveryEntry(seed: UInt64) {
    var log = RandomLog(seed: seed)
    func listeners() -> [Listener] {
      RandomLog.users.map { log.listener($0) } + [log.listener(1, user: 2), log.listener(3, type: .post)]
    }
    let pairs = Array(zip(listeners(), listeners()))
    let index = ListenerIndex()
    for (indexed, _) in pairs { index.add(indexed) }
    for round in 1...60 {
      for _ in 0..<Int.random(in: 1...10, using: &log.random) { log.append() }
      _ = index.dispatch(&log.ring)
      for (indexed, plain) in pairs {
        var sent = log.read(indexed)
        var expected = log.read(plain)
        if round % 7 == 0 {
          index.sendHeartbeat(to: indexed, log.ring)
          plain.sayPosition()
          sent += log.read(indexed)
          expected += log.read(plain)
        }
        #expect(sent == expected)
        #expect(indexed.filter == plain.filter)
        if round % 20 == 0 {
          index.activate(indexed, log.ring)
          #expect(indexed.position == plain.position)
        }
        index.parkIfIdle(indexed, log.ring)
      }
      #expect(index.active.isEmpty)
    }
    #expect(pairs.map { $0.0.events }.reduce(0, +) > 100)
  }

  @Test func aHeartbeatThatWaitsForAMarkLeavesItsStreamParkedAndLosesNoEvent() {
    var log = RandomLog(seed: 1)
    let (indexed, plain) = (log.listener(1), log.listener(1))
    let index = ListenerIndex()
    index.add(indexed)
    index.parkIfIdle(indexed, log.ring)
    indexed.shortID = { _ in .pending }
    index.sendHeartbeat(to: indexed, log.ring)
    #expect(index.active.isEmpty && index.stalledListeners() == [indexed])

    for _ in 0..<200 { log.append() }
    _ = index.dispatch(&log.ring)
    indexed.shortID = nil
    indexed.resume()
    for listener in [indexed, plain] { _ = log.read(listener) }
    #expect(plain.events > 0 && indexed.events == plain.events)
    #expect(index.stalledListeners().isEmpty)
  }

  @Test func theEventsOfStrangersVisitNoStream() {
    var log = RandomLog(seed: 1)
    let index = ListenerIndex()
    for viewer in Int64(100)..<1000 {
      let listener = log.listener(viewer)
      index.add(listener)
      index.parkIfIdle(listener, log.ring)
    }
    for _ in 0..<500 { log.append() }
    let visited = index.dispatch(&log.ring)
    #expect(visited.isEmpty && index.active.isEmpty)
  }
}
