import ConsumerSimulator
import Feeds
import PostgresResults
import Results
import SQLiteResults
import Sinks
import Social
import Testing
import Visibility

enum Store: CaseIterable { case files, database }

/// A small platform: every event goes through all sinks, over two partitions, and the reader then answers queries.
final class World {
  let folder = TemporaryFolder()
  let database: PostgresStore?
  let start: Int64 = 1_750_000_000_000
  lazy var reader = SocialReader(database.map(ResultPlace.database) ?? .files(folder.path))
  private(set) var log = MemoryLog()
  private var count: Int64 = 0
  private(set) var writers: [Sink: any ResultWriter] = [:]

  init(_ store: Store, retention: NotificationRetention? = nil) throws {
    database = store == .database ? try TemporaryPostgres.newStore() : nil
    for sink in Sink.allCases {
      try database?.prepare(sink, counts: MemoryLog.counts, cluster: "test", mayBegin: true)
      let writer: any ResultWriter =
        try database.map { try PostgresWriter($0.generations(of: sink)[0], in: $0) }
        ?? FileWriter(sink, counts: MemoryLog.counts, directory: folder.path)
      if sink == .notifications {
        (writer as? FileWriter)?.retention = retention
        (writer as? PostgresWriter)?.retention = retention
      }
      #expect(writer.claim(Dictionary(uniqueKeysWithValues: Self.partitions(of: sink).map { ($0, 0..<0) })).isEmpty)
      if let database { try database.advance(database.generations(of: sink)) }
      writers[sink] = writer
    }
  }

  private static func partitions(of sink: Sink) -> [PartitionName] {
    PartitionNumbers(MemoryLog.counts).names.filter { sink.topics.contains($0.topic) }
  }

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
    try send(together: [event])
    return event.postID
  }

  /// Each sink gets them in one batch.
  func send(together events: [Event], at time: Int64? = nil) throws {
    var names: Set<PartitionName> = []
    for event in events {
      let route = event.route(MemoryLog.counts)
      let name = names.insert(PartitionName(route.topic, route.partition)).memberAfterInsert
      log.append(event.json, timestamp: time ?? now, to: name)
    }
    for (sink, writer) in writers {
      var batch: [PartitionName: [LogRecord]] = [:]
      for name in names where sink.topics.contains(name.topic) {
        batch[name] = log.read(name, from: writer.offsets(of: name)?.position ?? 0, limit: events.count)
      }
      if !batch.isEmpty {
        #expect(try writer.apply(batch).mapValues { try $0.get() } == batch.mapValues { _ in .applied })
      }
    }
  }

  func search(_ text: String, as viewer: UserID? = nil) throws -> [String] {
    try reader.feeds.search(text, as: viewer, limit: 200).items.map(\.text)
  }

  func timeline(_ user: UserID) throws -> [String] { try reader.feeds.timeline(of: user, limit: 200).items.map(\.text) }
  func inbox(_ user: UserID) throws -> [Notice] { try reader.feeds.notifications(of: user, limit: 200).items }

  func post(_ id: PostID, as viewer: UserID? = nil) throws -> VisiblePost? {
    try reader.feeds.thread(.id(id), as: viewer, limit: 1)?.post
  }

  /// Where the checker disagrees with the tables.
  func differences() throws -> [String] {
    try Sink.allCases.flatMap { sink in
      if let database { return try [Verdict.violation(sink, log, in: database)].compactMap(\.self) }
      return try Self.partitions(of: sink).compactMap { try Verdict.violation(sink, $0, log, in: folder.path) }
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
