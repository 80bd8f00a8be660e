import Database
import Libc

/// A connection to `import.db`, whose tables `LedgerMigrations` creates. Temporary tables last for one import.
final class LedgerFile {
  private let connection: Connection
  /// By the address of their text.
  private var statements: [UnsafePointer<UInt8>: Statement] = [:]

  /// With `isCopy`, all changes go to a temporary copy.
  init(path: String, isCopy: Bool) throws {
    connection = try Connection(path: isCopy ? "" : path, .write, patienceMilliseconds: 60_000)
    if !isCopy { try connection.useLog() }
    // Events go to the log after their commit here. A power loss must not leave them without it.
    try connection.execute("PRAGMA synchronous = FULL; PRAGMA cache_size = -16384; PRAGMA temp_store = FILE")
    if isCopy, access(path, F_OK) == 0 { try copyTables(of: path) }
    try LedgerMigrations.run(on: connection, path: path)
  }

  private func copyTables(of path: String) throws {
    try run("ATTACH ? AS original", path)
    try connection.execute("BEGIN")
    for name in try all("SELECT name FROM original.sqlite_master WHERE type = 'table'") {
      try connection.execute(run("SELECT sql FROM original.sqlite_master WHERE name = ?", name) ?? "")
      try connection.execute("INSERT INTO main.\(name) SELECT * FROM original.\(name)")
    }
    let version = try connection.integer("PRAGMA original.user_version") ?? 0
    try connection.execute("PRAGMA main.user_version = \(version)")
    try connection.commit()
    try connection.execute("DETACH original")
  }

  var changes: Int { connection.changes }

  func removeDeletedBytes() throws { try connection.removeDeletedBytes() }

  /// Keeps the changes if `body` returns true.
  func transaction(_ body: () throws -> Bool) throws {
    try connection.execute("BEGIN IMMEDIATE")
    defer { connection.rollBack() }
    if try body() { try connection.commit() }
  }

  func statement(_ sql: StaticString) throws -> Statement {
    if let known = statements[sql.utf8Start] { return known }
    let statement = try connection.prepare(sql.description)
    statements[sql.utf8Start] = statement
    return statement
  }

  /// Returns the first value of the result. `number` is the parameter after the texts.
  @discardableResult
  func run(_ sql: StaticString, _ first: String? = nil, _ second: String? = nil, number: Int64? = nil) throws -> String?
  {
    let statement = try statement(sql)
    defer { statement.reset() }
    if let first { statement.bind(1, first) }
    if let second { statement.bind(2, second) }
    if let number { statement.bind(first == nil ? 1 : second == nil ? 2 : 3, number) }
    return try statement.step() ? statement.text(0) : nil
  }

  func has(_ sql: StaticString, _ first: String? = nil, _ second: String? = nil, number: Int64? = nil) throws -> Bool {
    try run(sql, first, second, number: number) != nil
  }

  func integer(_ sql: StaticString, _ text: String? = nil, number: Int64? = nil) throws -> Int64? {
    try run(sql, text, number: number).flatMap { Int64($0) }
  }

  /// The first value of each row.
  func all(_ sql: StaticString, _ text: String? = nil, number: Int64? = nil) throws -> [String] {
    let statement = try statement(sql)
    if let text { statement.bind(1, text) }
    if let number { statement.bind(text == nil ? 1 : 2, number) }
    var values: [String] = []
    try statement.eachRow { values.append(statement.text(0)) }
    return values
  }
}
