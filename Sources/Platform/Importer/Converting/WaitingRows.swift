import Database
import Social

/// The rows whose post has not been imported yet. They wait on disk.
///
/// A row is tried again when its post comes, so even a thread in reverse order takes only time in proportion to its length.
final class WaitingRows {
  private let file: LedgerFile
  private var hasIndex = false

  init(_ file: LedgerFile) throws {
    self.file = file
    for table: StaticString in [
      "CREATE TEMP TABLE waiting(awaited TEXT, file INTEGER, line INTEGER, type TEXT, fields BLOB)",
      "CREATE TEMP TABLE due(number INTEGER PRIMARY KEY)",
    ] { try file.run(table) }
  }

  func add(_ row: Row, file number: Int, awaiting appID: String) throws {
    let insert = try file.statement("INSERT INTO waiting VALUES (?, ?, ?, ?, ?)")
    insert.bind(1, appID)
    insert.bind(2, Int64(number))
    insert.bind(3, Int64(row.line))
    insert.bind(4, row.type.rawValue)
    row.bytes.withUnsafeBytes { insert.bind(5, $0) }
    try insert.run()
  }

  func wakeAll() throws { try file.run("INSERT OR IGNORE INTO due SELECT rowid FROM waiting") }

  /// Makes `wake` work. Most rows need only a second try, and are gone before they would cost an entry in the index.
  func index() throws {
    try file.run("CREATE INDEX temp.waiting_for ON waiting(awaited)")
    hasIndex = true
  }

  func wake(awaiting appID: String) throws {
    if hasIndex { try file.run("INSERT OR IGNORE INTO due SELECT rowid FROM waiting WHERE awaited = ?", appID) }
  }

  /// Removes and returns some of the rows that were woken.
  func takeDue() throws -> [(file: Int, row: Row)] {
    let select = try file.statement(
      """
      SELECT number, file, line, type, fields FROM due CROSS JOIN waiting ON waiting.rowid = number
      ORDER BY number LIMIT 2000
      """)
    var rows: [(file: Int, row: Row)] = []
    var last: Int64 = 0
    try select.eachRow {
      last = select.integer(0)
      guard let type = EventType(rawValue: select.text(3)) else { return }
      let row = select.withBytes(4) { Row(type, line: Int(select.integer(2)), bytes: $0) }
      rows.append((Int(select.integer(1)), row))
    }
    try file.run("DELETE FROM waiting WHERE rowid IN (SELECT number FROM due WHERE number <= ?)", number: last)
    try file.run("DELETE FROM due WHERE number <= ?", number: last)
    return rows
  }
}
