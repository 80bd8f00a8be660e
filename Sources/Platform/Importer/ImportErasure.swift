import Libc
import Social

/// Takes the handles of deleted accounts out of `import.db`. It has no texts of posts.
package enum ImportErasure {
  /// `gone` calls its argument with every deleted account. Does nothing if there is no such file.
  package static func run(ledger path: String, gone: ((UserID) -> Void) throws -> Void) throws {
    guard access(path, F_OK) == 0 else { return }
    let file = try LedgerFile(path: path, isCopy: false)
    try file.transaction {
      try file.run("CREATE TEMP TABLE gone(id TEXT PRIMARY KEY) WITHOUT ROWID")
      try PlatformState.forAll(gone) { try file.run("INSERT OR IGNORE INTO gone VALUES (?)", $0.description) }
      try hideHandles(in: file)
      return true
    }
    guard try file.has("SELECT 1 FROM fact WHERE text = 'has deleted bytes'") else { return }
    try file.removeDeletedBytes()
    try file.run("DELETE FROM fact WHERE text = 'has deleted bytes'")
  }

  /// Later imports still find the user, so that rows with the handle pass to nobody else.
  private static func hideHandles(in file: LedgerFile) throws {
    var last = ""
    while let handle = try file.run("SELECT handle FROM user WHERE handle > ? AND id IN gone ORDER BY handle", last) {
      last = handle
      guard case let pseudonym = Pseudonym.of(key: handle), pseudonym != handle else { continue }
      try file.run("UPDATE OR REPLACE user SET handle = ?2 WHERE handle = ?1", handle, pseudonym)
      try file.run("INSERT OR IGNORE INTO fact VALUES ('has deleted bytes')")
    }
  }
}
