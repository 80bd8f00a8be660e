import ConsumerSimulator
import Sinks
import Social
import Testing

/// A small platform: every event goes through all sinks, over two partitions, and the reader then answers queries.
final class World {
  let folder = TemporaryFolder()
  let start: Int64 = 1_750_000_000_000
  lazy var reader = SocialReader(directory: folder.path)
  private(set) var log = MemoryLog()
  private var count: Int64 = 0
  private var files: [Sink: [PartitionName: PartitionFile]] = [:]

  var now: Int64 { start + count * 1000 }

  /// A new event, one second after the last one. It is not sent.
  func event(_ user: UserID, _ action: Event.Action) -> Event {
    count += 1
    return Event(id: EventID(milliseconds: now, random: (0, UInt64(count))), user: user, action)
  }

  func wait(hours: Int64) { count += hours * 3600 }

  @discardableResult
  func add(_ user: UserID, _ action: Event.Action) throws -> PostID { try send(event(user, action)) }

  @discardableResult
  func send(_ event: Event) throws -> PostID {
    let route = event.route(MemoryLog.counts)
    let name = PartitionName(route.topic, route.partition)
    log.append(event.json, timestamp: now, to: name)
    for sink in Sink.allCases where sink.topics.contains(route.topic) {
      let file =
        try files[sink]?[name]
        ?? PartitionFile.claim(sink, of: name, counts: MemoryLog.counts, log: 0..<0, in: folder.path)
      files[sink, default: [:]][name] = file
      let outcome = try file.apply(log.read(name, from: file.position, limit: 1))
      #expect(outcome == .applied && file.asideCount == 0)
    }
    return event.postID
  }

  func search(_ text: String, as viewer: UserID? = nil) throws -> [String] {
    try reader.search(text, as: viewer, limit: 200).items.map(\.text)
  }

  func timeline(_ user: UserID) throws -> [String] { try reader.timeline(of: user, limit: 200).items.map(\.text) }
  func inbox(_ user: UserID) throws -> [Notice] { try reader.notifications(of: user, limit: 200).items }

  func post(_ id: PostID, as viewer: UserID? = nil) throws -> ShownPost? {
    try reader.thread(.id(id), as: viewer, limit: 1)?.post
  }

  /// Where the checker disagrees with the tables.
  func differences() throws -> [String] {
    try files.flatMap { sink, files in
      try files.keys.compactMap { try Verdict.violation(sink, $0, log, in: folder.path) }
    }
  }
}

/// All pages of a list.
func pages<Item, Position>(_ read: (Position?) throws -> Page<Item, Position>) throws -> [[Item]] {
  var pages: [[Item]] = []
  var before: Position?
  repeat {
    let page = try read(before)
    pages.append(page.items)
    before = page.next
  } while before != nil && pages.count < 1000
  return pages
}

func user(_ name: String) -> UserID { UserID(name) ?? .nobody }
func users(_ numbers: ClosedRange<Int64>) -> [UserID] { numbers.map(UserID.init(number:)) }
