import Database
import Sinks
import Social

/// A result file, as a migration sees it.
struct MigratedFile: MigratedTables {
  let connection: Connection
  let sink: Sink

  func has(_ name: String) throws(DatabaseError) -> Bool {
    try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = '\(name)'") == 1
  }

  func schema(of table: ResultTable) -> String { table.sqliteSchema }

  func define(_ script: String) throws(DatabaseError) { try connection.execute(script) }

  func prepare(_ sql: WriteSQL) throws(DatabaseError) -> any RowWrite { try connection.prepare(sql.sqlite) }

  func eachRow(of query: String, _ body: (any ResultRow) throws(DatabaseError) -> Void) throws(DatabaseError) {
    let rows = try connection.prepare(query)
    try rows.eachRow { () throws(DatabaseError) in try body(rows) }
  }

  /// Each write runs at once.
  func begin(_ event: Event) {}
}
