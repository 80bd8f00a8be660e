import Database
import Postgres

/// The oldest transaction whose view PostgreSQL must preserve. Rows that were changed or deleted since then stay in the
/// table files, which delays erasure and slows down reads of rows that change often.
enum CleanupHorizon {
  /// PostgreSQL 16 has removed this setting.
  private static let deferral = "coalesce(current_setting('vacuum_defer_cleanup_age', true)::int, 0)"

  /// Everything that holds the horizon, with the number of transactions by which it does. Causes rank before sessions,
  /// whose snapshots they hold back. A transaction that has written counts in every database of the server.
  private static let holders = """
    SELECT 1 AS rank, CASE WHEN active THEN 'the' ELSE 'the inactive' END || ' replication slot ' || slot_name AS name,
      age(xmin)::bigint AS age, NOT active AS is_abandoned FROM pg_replication_slots WHERE xmin IS NOT NULL
    UNION ALL SELECT 2, 'the setting vacuum_defer_cleanup_age', \(deferral), false
    UNION ALL SELECT 3, 'the prepared transaction ' || transaction || ' (see pg_prepared_xacts)',
      age(transaction) + \(deferral), false FROM pg_prepared_xacts
    UNION ALL SELECT CASE WHEN backend_xid IS NULL THEN 5 ELSE 4 END,
      'the transaction of process ' || pid || ' (see pg_stat_activity)',
      greatest(age(backend_xid), CASE WHEN coalesce(datname = current_database(), true) THEN age(backend_xmin) END)
        + \(deferral), false
      FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
    """

  /// A query for the name of a holder, which is empty if none meets the condition.
  static func firstHolder(where condition: String) -> String {
    "SELECT coalesce((SELECT name FROM (\(holders)) h WHERE \(condition) ORDER BY rank, age DESC LIMIT 1), '')"
  }
}

extension PostgresStore {
  /// Backups and long queries of other programs hold the horizon too, but end by themselves.
  private static let harmlessAge = 1_000_000

  /// What keeps the primary from removing old row versions, if it needs an operator.
  package func cleanupBlocker() throws(DatabaseError) -> String? {
    let sql = CleanupHorizon.firstHolder(where: "is_abandoned OR age > \(Self.harmlessAge)")
    let name = try pool.with(primary: true) { server throws(DatabaseError) in try server.run(sql).text(0) }
    return name.isEmpty ? nil : name
  }
}
