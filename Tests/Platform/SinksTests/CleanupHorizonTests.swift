import ConsumerSimulator
import Database
import Postgres
import PostgresResults
import Sinks
import Social
import Testing

/// Its id holds back the snapshot of `VACUUM FULL` in every database of the server.
@Test func erasureRefusesWhileAnotherDatabaseHasAnOldTransaction() throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let elsewhere = try PostgresAddress(TemporaryPostgres.address().replacing("/postgres?", with: "/template1?"))
  let other = try PostgresConnection(elsewhere.servers[0], name: "test")
  func refusal() -> String {
    do {
      try store.clean(ResultCleaning(horizons: [PartitionName(.userActions, 1): 1]), rewritingUpTo: .max) {}
      return ""
    } catch { return "\(error)" }
  }
  try other.execute("BEGIN; SELECT txid_current()")
  #expect(refusal().contains("the transaction of process"))
  try other.execute("PREPARE TRANSACTION 'forgotten'")
  #expect(refusal().contains("the prepared transaction"))
  #expect(try store.cleanupBlocker() == nil, "it is young, and may end by itself")
  try other.execute("ROLLBACK PREPARED 'forgotten'")
}
