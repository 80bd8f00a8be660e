import Database
import Postgres
import PostgresResults
import Sinks

/// Schemas in a real PostgreSQL. A connection can end after any statement of a transaction, and the tables can return
/// to an earlier state, as after a failover. Only the newest generation is written.
final class SimulatedDatabase: SimulatedStore {
  private let sink: Sink
  private let store: PostgresStore
  private let connection: PostgresConnection
  private var generation: PostgresGeneration
  private var fuse: Int?
  /// The rows of each table that the standby has.
  private var standby: [(table: String, rows: String)] = []
  private(set) var hasCrashed = false

  init(_ sink: Sink) throws {
    self.sink = sink
    store = try TemporaryPostgres.newStore()
    try store.prepare(sink, counts: MemoryLog.counts, cluster: "simulated", mayBegin: true)
    connection = try store.pool.connect(primary: true)
    generation = try store.generations(of: sink)[0]
  }

  var isReplaced: Bool {
    guard let newest = try? store.generations(of: sink).last, newest.number != generation.number else { return false }
    (generation, standby) = (newest, [])
    return true
  }

  func writer() throws -> any ResultWriter {
    let writer = try PostgresWriter(generation, in: store)
    writer.onSend = { [unowned self] queries in
      guard let steps = fuse else { return }
      queries.insert(
        PostgresQuery("SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(5)"), at: steps % (queries.count + 1))
      (fuse, hasCrashed) = (nil, true)
    }
    return writer
  }

  func planCrash(after steps: Int?) { fuse = steps }
  func rebuild() throws { try store.rebuild(after: generation) }

  /// The standby catches up, and old rows expire.
  func upkeep() throws {
    try store.expire(generation)
    let tables = try connection.run(
      "SELECT oid::regclass::text FROM pg_class WHERE relnamespace = $1::text::regnamespace AND relkind = 'r'",
      generation.schema.parameter
    ).all { $0.text(0) }
    let copies = try connection.run(tables.map { PostgresQuery("SELECT ARRAY(SELECT t FROM \($0) t)::text") })
    standby = zip(tables, copies).map { ($0, $1.text(0)) }
  }

  func moveCursor(of partition: PartitionName, to offset: Int64) throws {
    let number = PartitionNumbers(MemoryLog.counts).number(of: partition)
    try connection.execute(
      "UPDATE \(generation.schema).cursor SET next = \(offset), tail = NULL WHERE partition = \(number)")
  }

  /// The processes survive a failover, and do not notice it.
  func crash(losesCommits: Bool, endProcesses: () -> Void) throws {
    if hasCrashed || !losesCommits { endProcesses() }
    (fuse, hasCrashed) = (nil, false)
    guard losesCommits else { return }
    try connection.commit(
      standby.flatMap { table, rows in
        [
          PostgresQuery("DELETE FROM \(table)"),
          PostgresQuery("INSERT INTO \(table) SELECT * FROM unnest($1::text::\(table)[])", [rows.parameter]),
        ]
      })
  }

  func violation(_ partitions: [PartitionName], _ log: MemoryLog) throws -> String? {
    try store.advance([generation])
    return try Verdict.violation(sink, log, in: store)
  }
}
