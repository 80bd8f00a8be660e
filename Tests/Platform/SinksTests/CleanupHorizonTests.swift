import ConsumerSimulator
import Database
import Postgres
import PostgresResults
import Sinks
import Social
import Testing

/// Its id holds back the snapshot of `VACUUM FULL` in every database of the server.
@Test(arguments: [false, true]) func erasureRefusesWhileAnotherDatabaseHasAnOldTransaction(isPrepared: Bool) throws {
  let world = try World(.database)
  let store = try #require(world.database)
  let elsewhere = try TemporaryPostgres.address().replacing("/postgres?", with: "/template1?")
  let other = try PostgresPool(try PostgresAddress(elsewhere), name: "test", settings: "").connect()
  try other.execute("BEGIN; SELECT txid_current()" + (isPrepared ? "; PREPARE TRANSACTION 'forgotten'" : ""))
  let cleaning = ResultCleaning(horizons: [PartitionName(.userActions, 1): 1])
  let error = #expect(throws: DatabaseError.self) { try store.clean(cleaning, rewritingUpTo: .max) {} }
  #expect(error?.message.hasPrefix(isPrepared ? "the prepared transaction" : "the transaction of process") == true)
  #expect(try store.cleanupBlocker() == nil, "it is young, and may end by itself")
  try other.execute(isPrepared ? "ROLLBACK PREPARED 'forgotten'" : "ROLLBACK")
}
