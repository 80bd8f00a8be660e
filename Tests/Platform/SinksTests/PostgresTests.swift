import ConsumerSimulator
import Database
import Feeds
import Postgres
import PostgresResults
import Sinks
import Social
import Testing

@Test func aDatabaseBelongsToItsTopics() throws {
  let store = try TemporaryPostgres.newStore()
  func prepare(_ counts: PartitionCounts = MemoryLog.counts, cluster: String = "a", mayBegin: Bool = true)
    throws(SinkError)
  {
    try store.prepare(.timeline, counts: counts, cluster: cluster, mayBegin: mayBegin)
  }
  #expect(throws: SinkError.logStartIsGone) { try prepare(mayBegin: false) }
  try prepare()
  try prepare(mayBegin: false)
  #expect(throws: SinkError.otherCluster(was: "a", now: "b")) { try prepare(cluster: "b") }
  #expect(throws: SinkError.partitionsChanged(topic: "user-actions", was: 2, now: 3)) { try prepare(.standard) }
  #expect(try store.generations().map(\.number) == [1])
}

@Test func newTablesAreFilledBesideThoseOfAnOlderRelease() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  try world.add(1, .post(text: "old"))
  let catalog = try store.generations(of: .timeline)[0].schema.replacing("timeline_1", with: "platform")
  let server = try store.pool.connect()
  try server.execute("UPDATE \(catalog).generation SET version = 2 WHERE sink = 'timeline'")
  try store.prepare(.timeline, counts: MemoryLog.counts, cluster: "test", mayBegin: true)
  let new = try #require(try store.generations(of: .timeline).inUse.first)
  let writer = try PostgresWriter(new, in: store)
  let partitions = [0, 1].map { PartitionName(.userActions, $0) }
  #expect(writer.claim(Dictionary(uniqueKeysWithValues: partitions.map { ($0, world.log.range($0)) })).isEmpty)
  func advance() throws -> [Bool] {
    try store.advance(store.generations(of: .timeline))
    return try store.generations(of: .timeline).map(\.isReady)
  }
  #expect(try advance() == [true, false] && advance() == [true, false] && world.timeline(1) == ["old"])
  _ = writer.apply([partitions[1]: world.log.read(partitions[1], from: 0, limit: 9)])
  #expect(try advance() == [true, true])
  // The old tables stay while a process of their release runs.
  try server.execute(
    "UPDATE \(catalog).generation SET ready = '2000-01-01'; INSERT INTO \(catalog).member VALUES ('gateway', 'a', 2, 0, NULL, now())"
  )
  #expect(try advance() == [true, true])
  store.leave(part: "gateway", name: "a")
  #expect(try advance() == [true] && world.differences() == [])
  try server.execute("UPDATE \(catalog).generation SET version = 99")
  #expect(throws: SinkError.newerTables) {
    try store.prepare(.timeline, counts: MemoryLog.counts, cluster: "test", mayBegin: true)
  }
}

@Test func aRebuiltGenerationServesOnlyWithAllEventsOfTheOldOneWhichThenStops() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  try world.add(1, .post(text: "first"))
  let old = try store.generations(of: .timeline)[0]
  try store.rebuild(after: old)
  let writer = try PostgresWriter(store.generations(of: .timeline)[1], in: store)
  let partitions = [0, 1].map { PartitionName(.userActions, $0) }
  #expect(writer.claim(Dictionary(uniqueKeysWithValues: partitions.map { ($0, world.log.range($0)) })).isEmpty)
  func isReady(after records: [LogRecord]) throws -> Bool {
    _ = writer.apply([partitions[1]: records])
    try store.advance(store.generations(of: .timeline))
    return try store.generations(of: .timeline)[1].isReady
  }
  #expect(try !isReady(after: []))
  let first = world.log.read(partitions[1], from: 0, limit: 9)
  try world.add(1, .post(text: "second"))
  #expect(try !isReady(after: first))
  #expect(try isReady(after: world.log.read(partitions[1], from: 0, limit: 9)))
  #expect(try PostgresWriter(old, in: store).claim([partitions[1]: world.log.range(partitions[1])]).count == 1)
}

/// Late posts make the slices overlap, and the frequent word keeps the others out of the newest posts.
@Test func aSearchFindsPostsInAllSlicesInTheirOrder() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let (server, schema) = (try store.pool.connect(), try store.generations(of: .searchIndex)[0].schema)
  let events = (0..<24).map { world.event(1, .post(text: "rare 東京 \($0)")) }
  for number in events.indices {
    try world.send(events[number * 7 % 24])
    if number % 3 == 0 { try server.execute("UPDATE \(schema).slice SET docs = 1000000") }
  }
  try server.execute(
    """
    INSERT INTO \(schema).doc SELECT "user", gen_random_uuid(), time + 99999, n, 0, NULL, 'x', 'x', slice, 'x'
    FROM (SELECT * FROM \(schema).doc LIMIT 1) AS one, generate_series(1, 1100) AS n
    """)
  for text in ["rar", "東京", "rare from:1"] {
    let found = try pages { try world.reader.feeds.search(text, limit: 5, before: $0) }
    #expect(found.joined().map(\.post) == events.reversed().map(\.postID), "\(text)")
  }
  #expect(try world.search("京東") == [])
}

/// PostgreSQL has limits for keys and texts that SQLite does not have.
@Test(arguments: Store.allCases) func theLongestNamesAndTextsAreStored(_ store: Store) throws {
  let world = try World(store)
  let name = (0..<100).map { $0 * $0 % 7 < 3 ? "\u{fdfa}" : "\u{fdfb}" }.joined()
  var event = world.event(user(String(repeating: "é", count: 64)), .post(text: "#\(name) @\(name)"))
  try world.send(event)
  event = world.event(1, .post(text: (0..<9000).map { "w\($0)" }.joined(separator: " ") + " 東京"))
  (event.isImported, event.appID) = (true, "\0" + (0..<2000).map(String.init).joined())
  try world.send(event)
  #expect(try world.search("w8999 東京").count == 1 && world.search("#\(name)").count == 1)
  #expect(try world.reader.feeds.thread(.app(event.appID ?? ""), limit: 1)?.post.post == event.postID)
  #expect(try world.differences() == [])
}

@Test func anAddressNamesItsServersButNotItsPassword() throws {
  let address = try PostgresAddress("postgresql://ada:se%40cret@db1,[::1]:6000/social?sslmode=require")
  #expect(address.description == "db1:5432,[::1]:6000/social")
  let error = #expect(throws: DatabaseError.self) {
    try PostgresStore(address: "postgresql://ada:secret@/x?host=/missing").generations()
  }
  #expect(error?.isAway == true && error?.description.contains("secret") == false)
  #expect(throws: DatabaseError.self) { try PostgresAddress("postgresql://db1?user=ada&password=se@cret") }
}
