import Database
import Postgres

/// Records that the primary that stores a schema has passed the failover check. Gateways can then start or reconnect
/// while the brokers are down or the consumers lag.
///
/// The table is unlogged, so PostgreSQL empties it after a crash or promotion.
struct VerifiedMark {
  let schema: String

  /// Changes with a clean restart, during which another server may have been the primary, and with a restored dump
  /// or a copied database. A copy keeps the table's OID, but not its path.
  /// Citus evaluates it on the worker only in a `SELECT`.
  private static let incarnation =
    "format('%s %s %s', extract(epoch FROM pg_postmaster_start_time()), tableoid, pg_relation_filepath(tableoid))"

  /// Nil unless the server's current incarnation is marked. Throws on a standby, and if the table is missing.
  func incarnation(on server: PostgresConnection) throws(DatabaseError) -> String? {
    let rows = try server.run("SELECT incarnation FROM \(schema).verified WHERE incarnation = \(Self.incarnation)")
    return rows.count == 1 ? rows.text(0) : nil
  }

  /// Returns the incarnation. The caller must have an open transaction.
  @discardableResult
  func set(on server: PostgresConnection) throws(DatabaseError) -> String {
    // `IF NOT EXISTS` does not protect against a concurrent `CREATE`.
    try server.run("SELECT pg_advisory_xact_lock(hashtext($1::text))", "\(schema).verified".parameter)
    try server.execute("CREATE UNLOGGED TABLE IF NOT EXISTS \(schema).verified(incarnation text PRIMARY KEY)")
    let insert = "INSERT INTO \(schema).verified VALUES ($1::text) ON CONFLICT DO NOTHING"
    // The next statement needs a row.
    try server.run(insert, "".parameter)
    let incarnation = try server.run("SELECT \(Self.incarnation) FROM \(schema).verified LIMIT 1").text(0)
    try server.run(insert, incarnation.parameter)
    return incarnation
  }
}
