import Database
import SQLiteResults
import Sinks

/// Tables in a file without a name, which goes with this object.
final class Scratch {
  private let connection: Connection
  /// By the address of their text.
  private var statements: [UnsafePointer<UInt8>: Statement] = [:]

  init(tables: [String]) throws {
    connection = try Connection(path: "", .write)
    try connection.execute("PRAGMA temp_store = FILE; PRAGMA journal_mode = OFF; PRAGMA cache_size = -16384; BEGIN")
    for table in tables { try connection.execute("CREATE TABLE \(table) WITHOUT ROWID") }
  }

  /// Whether the last statement has changed a row.
  var hasChanged: Bool { connection.changes > 0 }

  func run(_ sql: StaticString, _ values: any QueryValue...) throws { try statement(sql, values).run() }

  /// The first row. Nil if there is none.
  func row<Value>(_ sql: StaticString, _ values: any QueryValue..., read: (any ResultRow) -> Value) throws -> Value? {
    let statement = try statement(sql, values)
    defer { statement.reset() }
    return try statement.step() ? read(statement) : nil
  }

  private func statement(_ sql: StaticString, _ values: [any QueryValue]) throws -> Statement {
    let statement = try statements[sql.utf8Start] ?? connection.prepare(sql.description)
    statements[sql.utf8Start] = statement
    for index in values.indices { values[index].bind(to: statement, at: Int32(index) + 1) }
    return statement
  }
}
