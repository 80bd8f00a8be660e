import CSQLite

/// An error of SQLite or PostgreSQL, and the statement or file that caused it.
public struct DatabaseError: Error, Equatable, CustomStringConvertible {
  /// SQLite's extended result code.
  public var code: Int32
  public var message: String
  /// The statement or the file.
  public var context: String
  /// PostgreSQL's code (SQLSTATE). Nil for SQLite.
  public var state: String?

  /// An error of PostgreSQL.
  public init(state: String, _ message: String) {
    self.init(code: 0, message: message, context: "")
    self.state = state
  }

  public init(code: Int32, message: String, context: String) {
    self.code = code
    self.message = message
    self.context = context
  }

  /// A file or folder that cannot be read.
  public static func unreadable(_ path: String, reason: String) -> DatabaseError {
    DatabaseError(code: SQLITE_CANTOPEN, message: reason, context: path)
  }

  /// A file with impossible values.
  public static func damaged(_ context: String) -> DatabaseError {
    DatabaseError(code: SQLITE_CORRUPT, message: "impossible values", context: context)
  }

  private var primary: Int32 { code & 0xff }

  /// The disk is full or temporarily fails. The same transaction may succeed later.
  public var isDiskFull: Bool { primary == SQLITE_FULL || code == SQLITE_IOERR | 3 << 8 }
  /// The file does not exist or cannot be opened.
  public var isMissing: Bool { primary == SQLITE_CANTOPEN }
  /// The file is damaged, or is not a database.
  public var isCorrupt: Bool { primary == SQLITE_CORRUPT || primary == SQLITE_NOTADB }

  public var description: String {
    state == nil ? "SQLite: \(message) (code \(code)), in: \(context)" : "PostgreSQL: \(message)"
  }
}
