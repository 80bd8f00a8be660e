import ConsumerSimulator
import Database
import Postgres
import PostgresResults
import Sinks
import Social
import Testing

@Test(arguments: Store.allCases) func aStepThatIsStoredAsDoneDoesNotRunAgain(_ store: Store) throws {
  let world = try World(store)
  try revert(world, "DROP INDEX post_reactor")
  #expect(try world.differences() == [])
  try change(world, "DROP INDEX post_reactor")
  #expect(try world.differences() == [])
  #expect(throws: DatabaseError.self) { try change(world, "DROP INDEX post_reactor") }
}

@Test func aFileLosesItsHourlyTags() throws {
  let world = try World(.files)
  let file = try Connection(path: world.folder.path + "/analytics/user-actions-0.1.db", .update)
  try file.execute("CREATE TABLE tag_hour(hour, tag, n); UPDATE migration SET step = 1")
  #expect(try world.differences() == [])
  #expect(try file.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'tag_hour'") == 0)
}

@Test func aFileThatThePreviousReleaseSealsAfterItsMigrationWorksAfterTheNextClaim() throws {
  let world = try World(.files)
  try world.add(1, .post(text: "before"))
  #expect(try world.timeline(1) == ["before"])
  try change(
    world,
    """
    ALTER TABLE post RENAME app_id TO sealed_app_id; ALTER TABLE stub RENAME about TO sealed_about;
    ALTER TABLE amend RENAME attachments TO sealed_attachments; DROP INDEX barrier_blocker;
    CREATE INDEX sealed_barrier_blocker ON barrier(target) WHERE kind = 3
    """)
  let logs = [0, 1].map { PartitionName(.userActions, $0) }.map { ($0, world.log.range($0)) }
  let writer = try #require(world.writers[.timeline])
  #expect(writer.claim(Dictionary(uniqueKeysWithValues: logs)).isEmpty)
  #expect(try world.timeline(1) == ["before"])
  #expect(try world.differences() == [])
  // This fails if it is missing.
  try change(world, "DROP INDEX barrier_blocker")
}

@Test func aGenerationThatThePreviousReleaseHasSealedIsInUse() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let catalog = try store.generations(of: .timeline)[0].schema.replacing("timeline_1", with: "platform")
  try store.pool.connect().execute(
    "UPDATE \(catalog).generation SET version = version + 2000, raised = now(), ready = NULL WHERE sink = 'timeline'")
  try world.add(1, .post(text: "a"))
  #expect(try store.generations(of: .timeline).inUse.map(\.isReady) == [true] && world.timeline(1) == ["a"])
}
