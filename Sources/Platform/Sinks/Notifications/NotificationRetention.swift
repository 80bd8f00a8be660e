import Database
import Social

/// How long notifications are kept.
///
/// The results store the oldest retained half day, so readers and `verify` need no setting, and never see a partly
/// deleted group. Expired mentions are only hidden, because edits depend on their rows.
package struct NotificationRetention: Sendable {
  /// It has one row once a retention was set. `slot` and `id` are the start of the oldest retained half day. `swept` is
  /// where the deletion resumes, so that PostgreSQL does not scan the dead index entries again.
  package static let table = ResultTable(
    "retention", ["one": .number, "slot": .number, "id": .id, "swept": .id], key: "one", owner: .everybody)
  package static let indexName = "told_oldest"
  /// Only results with a retention have it. The inequality keeps the query planners from choosing it for other queries.
  package static let index = "CREATE INDEX IF NOT EXISTS \(indexName) ON told(id) WHERE recipient <> user"

  let days: Int64
  /// Unix milliseconds.
  let now: @Sendable () -> Int64

  package init(days: Int64, now: @escaping @Sendable () -> Int64) {
    self.days = days
    self.now = now
  }
}

/// Deletes a limited number of expired reactions in each transaction of the consumer.
package struct NotificationSweep {
  /// Each transaction can delete this many rows more than it adds.
  private static let surplus = 2000

  private let retention: NotificationRetention
  private let advance: any RowWrite
  private let rewind: any RowWrite
  private let delete: any RowWrite
  private let saveProgress: any RowWrite

  package init(_ retention: NotificationRetention, _ prepare: Prepare) throws(DatabaseError) {
    self.retention = retention
    let expired = """
      FROM told INDEXED BY \(NotificationRetention.indexName) WHERE recipient <> user
        AND id >= (SELECT swept FROM retention WHERE one = 1) AND id < (SELECT id FROM retention WHERE one = 1)
      ORDER BY id
      """
    advance = try prepare(
      WriteSQL(
        given: "slot bigint, id uuid, swept uuid",
        """
        INSERT INTO retention AS r SELECT 1, slot, id, swept FROM given WHERE TRUE ON CONFLICT (one)
        DO UPDATE SET slot = excluded.slot, id = excluded.id, swept = excluded.swept WHERE r.slot < excluded.slot
        """))
    rewind = try prepare(
      WriteSQL(given: "id uuid", "UPDATE retention SET swept = g.id FROM given g WHERE one = 1 AND swept > g.id"))
    delete = try prepare(
      WriteSQL(
        sqlite: "DELETE FROM told WHERE (user, kind, about, id) IN (SELECT user, kind, about, id \(expired) LIMIT ?)",
        columns: "n bigint",
        postgres: ", expired AS MATERIALIZED (SELECT user, kind, about, id \(expired) LIMIT (SELECT n FROM given))"
          + NotificationTables.remove("t.kind = g.kind AND t.about = g.about AND t.id = g.id", keys: "expired")))
    saveProgress = try prepare(
      WriteSQL(
        given: "one bigint",
        """
        UPDATE retention SET swept = coalesce((SELECT id \(expired) LIMIT 1), id)
        WHERE one = (SELECT one FROM given) AND swept < id
        """))
  }

  /// Call it after the records were applied, in the same transaction.
  package func run(after records: some Sequence<LogRecord>) throws(DatabaseError) {
    let times = records.map { LogClock.possible($0.timestamp) }
    guard let oldest = times.min(), let newest = times.max() else { return }
    // Neither a wrong timestamp nor a wrong clock on this machine can expire notifications by itself.
    let now = min(newest, retention.now())
    let slot = NotificationTables.slot(EventID(atLeast: now - retention.days * 86_400_000))
    advance.bind(1, slot)
    advance.bind(2, EventID(atLeast: slot * NotificationTables.slotMilliseconds))
    advance.bind(3, EventID(atLeast: 0))
    try advance.run()
    // In a rebuild, a partition that lags adds rows that have already expired.
    rewind.bind(1, EventID(atLeast: oldest - RecordCheck.clockTolerance))
    try rewind.run()
    delete.bind(1, Int64(times.count + Self.surplus))
    try delete.run()
    saveProgress.bind(1, Int64(1))
    try saveProgress.run()
  }
}
