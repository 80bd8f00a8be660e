import ConsumerSimulator
import Database
import Postgres
import PostgresResults
import Results
import Sinks
import Social
import Testing

/// A pool of a new user without special rights.
private func plainPool(_ user: String, limit: Int = -1, hosts: Int = 1) throws -> PostgresPool {
  try TemporaryPostgres.newStore().pool.connect().execute("CREATE ROLE \(user) LOGIN CONNECTION LIMIT \(limit)")
  var address = try TemporaryPostgres.address().replacing("social@", with: "\(user)@")
  if let folder = address.split(separator: "host=").last {
    address += String(repeating: ",\(folder)", count: hosts - 1)
  }
  return PostgresPool(try PostgresAddress(address), name: "test", settings: "")
}

@Test func logicalReplicationTakesAllTablesAlsoThoseOfRelease03() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let (server, generations) = (try store.pool.connect(), try store.generations())
  let schemas = generations.map(\.schema) + [generations[0].schema.replacing(/[a-z_]+_1/, with: "platform")]
  func nameless() throws -> [String] {
    try schemas.flatMap { schema in
      try server.run(
        """
        SELECT relname::text FROM pg_class c WHERE relnamespace = $1::text::regnamespace AND relkind = 'r' AND relreplident <> 'f'
          AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)
        """, schema.parameter
      ).all { $0.text(0) }
    }
  }
  #expect(try nameless() == [])
  for schema in generations.map(\.schema) {
    try server.execute(
      """
      ALTER TABLE \(schema).turn REPLICA IDENTITY DEFAULT; ALTER TABLE \(schema).seen REPLICA IDENTITY DEFAULT;
      COMMENT ON SCHEMA \(schema) IS NULL
      """)
  }
  try server.execute("CREATE PUBLICATION results FOR TABLES IN SCHEMA \(schemas.joined(separator: ", "))")
  #expect(try nameless().count == 10)
  for generation in generations {
    #expect(try PostgresWriter(generation, in: store).claim([PartitionName(.userActions, 0): 0..<0]).isEmpty)
  }
  #expect(try nameless() == [])
}

/// The watcher has one of the two connections.
@Test func callsShareTheConnectionsThatTheServerAllows() async throws {
  let pool = try plainPool("limited", limit: 2)
  let sessions = try await withThrowingTaskGroup(of: Int64.self) { group in
    for _ in 0..<6 {
      group.addTask {
        try pool.with { server throws(DatabaseError) in
          try server.run("SELECT pg_backend_pid(), pg_sleep(0.1)").integer(0)
        }
      }
    }
    return try await group.reduce(into: Set<Int64>()) { $0.insert($1) }
  }
  #expect(sessions.count == 1)
  let error = #expect(throws: DatabaseError.self) { try pool.connect() }
  #expect(error?.isFull == true && error?.isAway == false && error?.message.contains("max_connections") == true)
}

@Test(arguments: [1, 2]) func thePoolNeedsNoFunctionsOfTheWAL(hosts: Int) throws {
  try TemporaryPostgres.newStore().pool.connect().execute(
    "SELECT pg_advisory_xact_lock(1); REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name FROM PUBLIC")
  let pool = try plainPool("plain\(hosts)", hosts: hosts)
  #expect(try pool.connect(primary: true).run("SELECT 7").integer(0) == 7)
}

@Test func aRefusedTransactionLeavesNothingAndTheConnectionWorks() throws {
  let server = try TemporaryPostgres.newStore().pool.connect()
  try server.execute("CREATE TEMPORARY TABLE once(n int PRIMARY KEY)")
  let insert = PostgresQuery("INSERT INTO once VALUES (1) RETURNING n")
  #expect(throws: DatabaseError.self) { try server.commit([insert, insert]) }
  #expect(try server.commit([insert]).map { $0.integer(0) } == [1])
}

/// As after the failover of a worker of Citus, which ends no connection of ours.
@Test func progressGoesBackWithTheTables() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let (partition, schema) = (PartitionName(.userActions, 1), try store.generations(of: .timeline)[0].schema)
  for text in ["a", "b"] { try world.add(1, .post(text: text)) }
  #expect(try world.reader.progress(of: .timeline)[partition]?.next == 2)
  try store.pool.connect().execute(
    "UPDATE \(schema).turn SET n = n - 1; UPDATE \(schema).cursor SET next = 1, turn = turn - 1 WHERE partition = 1")
  #expect(try world.reader.progress(of: .timeline)[partition]?.next == 1)
}

@Test func anImportedPostAndItsAccountCanGoInOneBatch() throws {
  let world = try World(.database)
  var post = world.event(9, .post(text: "first"))
  (post.isImported, post.appID) = (true, "1")
  try world.send(post)
  try world.send(
    together: [.edit(post.postID, text: "second"), .delete(post.postID), .deleteAccount].map { world.event(9, $0) })
  #expect(try world.differences() == [])
}

/// With 3,000 different letters the pairs are too many, and with 20,000 the letters are.
@Test(arguments: [3000, 20_000]) func aPostOfVariedLettersHasFewEntriesAndIsFound(letters: Int) throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let (server, schema) = (try store.pool.connect(), try store.generations(of: .searchIndex)[0].schema)
  let text = (0..<letters).compactMap { Unicode.Scalar(0x4e00 + $0).map(String.init) }.joined()
  let post = try world.add(1, .post(text: text + " rainbow"))
  #expect(try server.run("SELECT length(words) FROM \(schema).doc").integer(0) <= 4096)
  #expect(try world.differences() == [])
  // Newer posts, so that the index is used.
  try server.execute(
    """
    INSERT INTO \(schema).doc SELECT "user", gen_random_uuid(), time + 99999, n, 0, NULL, 'x', 'x', slice, 'x'
    FROM \(schema).doc, generate_series(1, 1100) AS n
    """)
  for words in ["一丁丂", "丁 rain", "rainbow from:1"] {
    #expect(try world.reader.feeds.search(words, limit: 5).items.map(\.post) == [post], "\(words)")
  }
  #expect(try world.search("丁一") == [] && world.search("snow") == [])
}

@Test func aProcessWithAnOlderICUSaysWhyItWritesNothing() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  #expect(try store.generations(of: .searchIndex).spellingProblem == nil)
  let catalog = try store.generations(of: .timeline)[0].schema.replacing("timeline_1", with: "platform")
  try store.pool.connect().execute("UPDATE \(catalog).generation SET spelling = spelling + 4 WHERE spelling > 0")
  #expect(try store.generations(of: .searchIndex).spellingProblem?.contains("rebuild search-index") == true)
  _ = try ResultPlace.database(store).rebuild(.searchIndex)
  #expect(try store.generations(of: .searchIndex).spellingProblem == nil)
}
