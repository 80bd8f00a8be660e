import Database

/// Releases 0.5 and 0.6 shut 0.4 out of a file with a private account, by putting `sealed_` before some names.
///
/// This is no numbered step, because a process of 0.6 may seal a file again during a rolling upgrade. Queries then fail
/// until a consumer claims the file anew.
enum SealRemoval {
  private static let prefix = "sealed_"

  static func isNeeded(_ file: MigratedFile) throws(DatabaseError) -> Bool {
    try file.connection.integer("SELECT count(*) FROM sqlite_schema WHERE instr(sql, '\(prefix)')") != 0
  }

  static func apply(to file: MigratedFile) throws(DatabaseError) {
    let columns = try file.connection.prepare(
      """
      SELECT t.name, c.name FROM sqlite_schema t, pragma_table_info(t.name) c
      WHERE t.name IN ('post', 'stub', 'amend', 'doc') AND c.name GLOB '\(prefix)*'
      """
    ).all { "ALTER TABLE \($0.text(0)) RENAME \($0.text(1)) TO \($0.text(1).dropFirst(prefix.count))" }
    let indexes = try file.connection.prepare("SELECT name, sql FROM sqlite_schema WHERE name GLOB '\(prefix)*'")
      .all { "DROP INDEX \($0.text(0)); " + $0.text(1).replacing(prefix, with: "") }
    for script in columns + indexes { try file.connection.execute(script) }
  }
}
