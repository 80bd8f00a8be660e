import CSQLite

/// A compiled statement. Parameters start at 1, columns at 0. Strings and bytes are copied.
public final class Statement {
  fileprivate let handle: OpaquePointer
  private let connection: Connection
  private let sql: String
  /// The first error while parameters were set. The next `step` throws it.
  private var bindError: Int32 = SQLITE_OK

  /// Makes SQLite copy the value.
  private static let copy = unsafeBitCast(-1, to: sqlite3_destructor_type.self)

  init(_ connection: Connection, _ sql: String) throws(DatabaseError) {
    var prepared: OpaquePointer?
    let code = sqlite3_prepare_v3(connection.handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &prepared, nil)
    guard code == SQLITE_OK, let prepared else {
      throw code == SQLITE_OK
        ? DatabaseError(code: SQLITE_MISUSE, message: "empty statement", context: sql) : connection.error(code, sql)
    }
    handle = prepared
    self.connection = connection
    self.sql = sql
  }

  deinit { sqlite3_finalize(handle) }

  private func note(_ code: Int32) { if code != SQLITE_OK, bindError == SQLITE_OK { bindError = code } }

  public func bind(_ parameter: Int32, _ value: Int64) { note(sqlite3_bind_int64(handle, parameter, value)) }
  public func bind(_ parameter: Int32, _ value: Double) { note(sqlite3_bind_double(handle, parameter, value)) }
  public func bindNull(_ parameter: Int32) { note(sqlite3_bind_null(handle, parameter)) }

  public func bind(_ parameter: Int32, _ value: String) {
    var value = value
    value.withUTF8 { bytes in
      bytes.withMemoryRebound(to: CChar.self) { characters in
        // An empty string may have no address, which SQLite would store as NULL.
        if let start = characters.baseAddress {
          note(sqlite3_bind_text(handle, parameter, start, Int32(clamping: bytes.count), Self.copy))
        } else {
          note(sqlite3_bind_text(handle, parameter, "", 0, Self.copy))
        }
      }
    }
  }

  public func bind(_ parameter: Int32, _ bytes: UnsafeRawBufferPointer) {
    if bytes.isEmpty {
      note(sqlite3_bind_zeroblob(handle, parameter, 0))
    } else {
      note(sqlite3_bind_blob(handle, parameter, bytes.baseAddress, Int32(clamping: bytes.count), Self.copy))
    }
  }

  /// Moves to the next row. Returns false if there is none; then the statement can be run again.
  public func step() throws(DatabaseError) -> Bool {
    if bindError != SQLITE_OK {
      let code = bindError
      reset()
      throw DatabaseError(code: code, message: String(cString: sqlite3_errstr(code)), context: sql)
    }
    let code = sqlite3_step(handle)
    if code == SQLITE_ROW { return true }
    if code == SQLITE_DONE {
      reset()
      return false
    }
    let error = connection.error(code, sql)
    reset()
    throw error
  }

  /// Runs a statement that returns no rows.
  public func run() throws(DatabaseError) { while try step() {} }

  /// Skips the remaining rows. Parameters keep their values.
  public func reset() {
    sqlite3_reset(handle)
    bindError = SQLITE_OK
  }

  /// Calls `body` for each row. Afterwards the statement can be run again.
  public func eachRow(_ body: () throws(DatabaseError) -> Void) throws(DatabaseError) {
    defer { reset() }
    while try step() { try body() }
  }

  public func integer(_ column: Int32) -> Int64 { sqlite3_column_int64(handle, column) }
  public func double(_ column: Int32) -> Double { sqlite3_column_double(handle, column) }
  public func isInteger(_ column: Int32) -> Bool { sqlite3_column_type(handle, column) == SQLITE_INTEGER }
  public func isNull(_ column: Int32) -> Bool { sqlite3_column_type(handle, column) == SQLITE_NULL }

  public func text(_ column: Int32) -> String {
    guard let start = sqlite3_column_text(handle, column) else { return "" }
    let count = Int(sqlite3_column_bytes(handle, column))
    return String(decoding: UnsafeBufferPointer(start: start, count: count), as: UTF8.self)
  }

  /// The column's bytes. They are valid only inside `body`.
  public func withBytes<Result>(_ column: Int32, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    let start = sqlite3_column_blob(handle, column)
    return body(UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(handle, column))))
  }
}

extension Statement {
  public var columnCount: Int32 { sqlite3_column_count(handle) }
  package var recompilations: Int { Int(sqlite3_stmt_status(handle, SQLITE_STMTSTATUS_REPREPARE, 0)) }

  /// A column's value for display: numbers and text unchanged, bytes as hexadecimal digits, or `NULL`.
  public func description(of column: Int32) -> String {
    switch sqlite3_column_type(handle, column) {
    case SQLITE_NULL: return "NULL"
    case SQLITE_BLOB: return withBytes(column) { String(hexadecimal: $0) }
    default: return text(column)
    }
  }
}

extension String {
  /// Bytes as SQLite's `hex` shows them.
  public init(hexadecimal bytes: UnsafeRawBufferPointer) {
    let digits = Array("0123456789ABCDEF".utf8)
    self.init(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
  }
}
