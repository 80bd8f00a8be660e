import Database
import Postgres
import Sinks

/// Brings a generation up to date without the log. The comment on its schema is the number of its last step, because a
/// new table would stop the subscribers of a logical replication.
///
/// The previous release goes on using a generation during a rolling upgrade, so no step may remove what that needs.
extension PostgresStore {
  /// Only append.
  private enum Step: Int, CaseIterable {
    case addMissingTables = 1
    case noteMissingPrivatePeriods = 2

    func run(on tables: MigratedSchema) throws(DatabaseError) {
      switch self {
      case .addMissingTables: try PostgresStore.addMissingTables(to: tables)
      case .noteMissingPrivatePeriods: try MissingPrivatePeriods.note(in: tables)
      }
    }
  }

  /// The statement for a schema that has just got the present tables.
  static func markCurrent(_ schema: String) -> String { "COMMENT ON SCHEMA \(schema) IS '\(Step.allCases.count)';" }

  /// Call it before any other use of a generation.
  func migrate(_ generation: PostgresGeneration) throws(DatabaseError) {
    try alter(generation) { tables throws(DatabaseError) in
      if try Self.lastStep(of: tables) < Step.allCases.count { return true }
      return try tables.lacksLooks()
    } by: { tables throws(DatabaseError) in
      let last: Int = try Self.lastStep(of: tables)
      for step in Step.allCases where step.rawValue > last { try step.run(on: tables) }
      if last < Step.allCases.count { try tables.server.execute(Self.markCurrent(generation.schema)) }
      if try tables.lacksLooks() { try LookTable.renew(in: tables) }
    }
  }

  /// Changes a generation's tables in one transaction, unless somebody has dropped them or another process was first.
  func alter(
    _ generation: PostgresGeneration, if isNeeded: (MigratedSchema) throws(DatabaseError) -> Bool,
    by body: (MigratedSchema) throws(DatabaseError) -> Void
  ) throws(DatabaseError) {
    func isDue(on server: PostgresConnection) throws(DatabaseError) -> Bool {
      let tables = MigratedSchema(generation, on: server)
      guard try isNeeded(tables) else { return false }
      return try tables.has("gone")
    }
    let wasDue: Bool = try pool.with { server throws(DatabaseError) in try isDue(on: server) }
    guard wasDue else { return }
    try change { server throws(DatabaseError) in
      guard try isDue(on: server) else { return }
      // An index of a large table may take long.
      let timeout = server.timeoutMilliseconds
      server.timeoutMilliseconds = .max
      defer { server.timeoutMilliseconds = timeout }
      try server.execute(
        """
        SET LOCAL search_path = \(generation.schema); SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = '8s';
        SET LOCAL idle_in_transaction_session_timeout = '10min'
        """)
      try body(MigratedSchema(generation, on: server))
    }
  }

  private static func lastStep(of tables: MigratedSchema) throws(DatabaseError) -> Int {
    let sql: String = "SELECT coalesce(obj_description(to_regnamespace($1::text), 'pg_namespace'), '')"
    return Int(try tables.server.run(sql, tables.generation.schema.parameter).text(0)) ?? 0
  }

  /// For the generations of releases 0.3 to 0.6.
  private static func addMissingTables(to tables: MigratedSchema) throws(DatabaseError) {
    // The owners of release 0.5 were positive.
    let hadOldWriter: Bool = try tables.server.run("SELECT 1 FROM cursor WHERE owner > 0").count > 0
    try UnnumberedAdditions.apply(to: tables, hadOldWriter: hadOldWriter)
    if tables.sink == .searchIndex { try tables.add(index: "slice_newest", PostgresSearch.sliceIndex) }
    // Logical replication refuses to change a table without a key or a replica identity. Release 0.3 made two.
    for table in ["turn", "seen"] {
      let sql: String = "SELECT FROM pg_class WHERE oid = to_regclass($1::text) AND relreplident = 'd'"
      guard try tables.server.run(sql, table.parameter).count == 1 else { continue }
      try tables.define("ALTER TABLE \(table) REPLICA IDENTITY FULL")
    }
  }
}
