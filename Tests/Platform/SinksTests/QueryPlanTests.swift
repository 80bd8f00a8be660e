import Database
import Feeds
import Sinks
import Social
import Synchronization
import Testing

/// Passes everything to a real store, and notes the SQL of each look-up.
private final class RecordingStore: ResultStore {
  struct Rows: SinkRows {
    let rows: any SinkRows
    let note: (String) -> Void

    var isRemote: Bool { rows.isRemote }

    func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void)
      throws(DatabaseError)
    {
      note(sql)
      try rows.lookUp(sql, keys, isOwn: isOwn, row)
    }

    func run(_ lookUps: [LookUp]) throws(DatabaseError) {
      for one in lookUps { try lookUp(one.sql, one.keys, isOwn: one.isOwn, one.row) }
    }

    func scan(_ sql: String, _ row: (any ResultRow) -> Void) { Issue.record("a request scans: \(sql)") }
    func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress] {
      try rows.progress(around: users)
    }
    func firstDigests(forIDsOf events: [Event]) throws(DatabaseError) -> [EventDigest?] {
      try rows.firstDigests(forIDsOf: events)
    }
    func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) -> Int64? { nil }
    func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
      try rows.hits(search, before: before, count: count)
    }
  }

  let store: any ResultStore
  let statements = Mutex<[String: Sink]>([:])

  init(_ store: any ResultStore) { self.store = store }

  func read<Result: Sendable>(_ sink: Sink, _ body: (any SinkRows) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  {
    try store.read(sink) { rows throws(DatabaseError) in
      try body(Rows(rows: rows) { sql in self.statements.withLock { $0[sql] = sink } })
    }
  }

  // No page below needs these.
  var description: String { store.description }
  func progress(of sink: Sink, only partitions: Set<PartitionName>?) -> [PartitionName: SocialReader.Progress] { [:] }
  func asides(_: AsideKind, of: Sink, only: Set<PartitionName>?, limit: Int) -> [SocialReader.Aside] { [] }
  func errors(of sink: Sink) -> SinkErrors { store.errors(of: sink) }
  func rebuild(_ sink: Sink) -> Int { 0 }
  func skip(_ sink: Sink, _ partition: PartitionName) -> Int64? { nil }
  func modelVersion() -> Int64? { nil }
  func model() -> StoredModel { StoredModel() }
  func replaceModel(_ model: ItemModel, _ authors: [UserID], ranking: [UInt8]) {}
}

@Test func noLookUpOfAPageOrAWriteScansATable() throws {
  let world = try World(.files)
  let post = try world.add(1, .post(text: "hello @2"))
  try world.add(1, .markRead(until: nil))
  let actions: [Event.Action] = [.follow(1), .like(post), .share(post), .comment(post, text: "hi @1"), .block(3)]
  let events = actions.map { world.event(2, $0) }
  try world.send(together: events)

  let store = RecordingStore(world.reader.store)
  let feeds = SocialReader(store: store).feeds
  _ = try feeds.timeline(of: 2, limit: 5)
  _ = try feeds.wholeThread(.id(post), as: 2, limit: 5)
  _ = try feeds.likers(of: .id(post), limit: 5)
  _ = try feeds.followers(of: 1, limit: 5)
  _ = try feeds.profile(of: 1, as: 2)
  _ = try feeds.notifications(of: 1, limit: 5)
  _ = try feeds.unread(of: 1)
  _ = try feeds.people(matching: "ada", as: 2, limit: 5)
  _ = try feeds.trends(minutes: 5, now: world.now, limit: 5)
  _ = try feeds.saved(by: 1, limit: 5, before: nil)
  _ = try feeds.results.facts(forWriting: events)

  func scans(_ sql: String, _ sink: Sink) throws -> [String] {
    let file = try Connection(path: "\(world.folder.path)/\(sink.rawValue)/user-actions-0.1.db", .read)
    let explain = try file.prepare("EXPLAIN QUERY PLAN " + sql)
    var plan: [String] = []
    while try explain.step() { plan.append(explain.text(3)) }
    let subqueries = plan.filter { $0.hasPrefix("CO-ROUTINE") || $0.hasPrefix("MATERIALIZE") }
    let harmless = ["SCAN CONSTANT ROW"] + subqueries.map { "SCAN" + $0.drop { $0 != " " } }
    return plan.filter { $0.hasPrefix("SCAN") && !harmless.contains($0) }
  }
  #expect(try scans("SELECT 1 FROM bond b WHERE stamp = ?1", .timeline).count == 1)
  let statements = store.statements.withLock { $0 }
  #expect(statements.count > 30)
  for (sql, sink) in statements { #expect(try scans(sql, sink) == [], "\(sql)") }
}

@Test(arguments: Store.allCases) func aPrivateMatchAddsNoLookUpToASearchByAuthor(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .lock)
  try world.add(1, .post(text: "walrus"))
  func lookUps(_ text: String) throws -> [String: Sink] {
    let recording = RecordingStore(world.reader.store)
    #expect(try SocialReader(store: recording).feeds.search(text, as: 2, limit: 5).items == [])
    return recording.statements.withLock { $0 }
  }
  #expect(try lookUps("from:1 walrus") == lookUps("from:1 narwhal"))
  #expect(try world.search("from:1 walrus", as: 1) == ["walrus"])
}
