import CSQLite

/// A connection to an SQLite file. Only one thread may use it at a time.
public final class Connection {
  public enum Mode: Sendable {
    /// Creates the file if it does not exist.
    case write
    /// Reads only. The file must exist.
    case read
    /// Reads and writes. The file must exist.
    case update
  }

  let handle: OpaquePointer
  public let path: String
  private var hasLog = false

  /// Must be read before the first connection is opened.
  private static let libraryIsConfigured = streamsocial_sqlite_count_no_memory() == SQLITE_OK

  /// `patienceMilliseconds`: how long to wait while another connection writes.
  public init(path: String, _ mode: Mode, patienceMilliseconds: Int32 = 5000) throws(DatabaseError) {
    self.path = path
    _ = Self.libraryIsConfigured
    let flags =
      switch mode {
      case .write: SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
      case .read: SQLITE_OPEN_READONLY
      case .update: SQLITE_OPEN_READWRITE
      }
    var opened: OpaquePointer?
    let code = sqlite3_open_v2(path, &opened, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, nil)
    guard code == SQLITE_OK, let opened else {
      let message = opened.map { String(cString: sqlite3_errmsg($0)) } ?? "out of memory"
      sqlite3_close_v2(opened)
      throw DatabaseError(code: code, message: message, context: path)
    }
    handle = opened
    sqlite3_busy_timeout(opened, patienceMilliseconds)
    _ = streamsocial_sqlite_keep_plans(opened)
  }

  // SQLite keeps the connection open until all statements are released.
  deinit { sqlite3_close_v2(handle) }

  func error(_ code: Int32, _ context: String) -> DatabaseError {
    DatabaseError(code: code, message: String(cString: sqlite3_errmsg(handle)), context: context)
  }

  /// Runs one or more statements without parameters, and ignores their results.
  public func execute(_ sql: String) throws(DatabaseError) {
    let code = sqlite3_exec(handle, sql, nil, nil, nil)
    if code != SQLITE_OK { throw error(code, sql) }
  }

  /// Writes changes to a log (WAL) from now on, if the file system allows it. Readers then never wait for the writer.
  public func useLog() throws(DatabaseError) {
    let mode = try prepare("PRAGMA journal_mode = WAL")
    try mode.eachRow { hasLog = mode.text(0) == "wal" }
  }

  /// Rewrites the file and empties its log, so that neither has bytes of deleted rows, even after a power cut. Writers
  /// wait meanwhile.
  public func removeDeletedBytes() throws(DatabaseError) {
    try execute("PRAGMA secure_delete = ON; VACUUM")
    // It does not wait for another connection's checkpoint.
    for _ in 0..<200 {
      if try integer("PRAGMA wal_checkpoint(TRUNCATE)") == 0 { return try syncLog() }
      sqlite3_sleep(50)
    }
    throw DatabaseError(code: SQLITE_BUSY, message: "a reader keeps the log from being emptied", context: path)
  }

  /// SQLite does not sync the truncation of its log, so a power cut would bring the old pages back.
  private func syncLog() throws(DatabaseError) {
    var log: UnsafeMutablePointer<sqlite3_file>?
    sqlite3_file_control(handle, "main", SQLITE_FCNTL_JOURNAL_POINTER, &log)
    guard let log, let sync = log.pointee.pMethods?.pointee.xSync else { return }
    let code = sync(log, SQLITE_SYNC_FULL)
    guard code == SQLITE_OK else { throw DatabaseError(code: code, message: "the log cannot be fsynced", context: path) }
  }

  public func prepare(_ sql: String) throws(DatabaseError) -> Statement { try Statement(self, sql) }

  /// The first column of the first row as a number. Nil if there is no row.
  public func integer(_ sql: String) throws(DatabaseError) -> Int64? {
    let statement = try prepare(sql)
    return try statement.step() ? statement.integer(0) : nil
  }

  /// The number of rows that the last change affected, without those changed by triggers.
  public var changes: Int { Int(sqlite3_changes(handle)) }

  public var isInTransaction: Bool { sqlite3_get_autocommit(handle) == 0 }

  /// Runs `body` in a transaction that may write. Commits when it returns. If it throws or the commit fails, everything
  /// is rolled back.
  public func transaction<Result>(_ body: () throws(DatabaseError) -> Result) throws(DatabaseError) -> Result {
    try execute("BEGIN IMMEDIATE")
    do throws(DatabaseError) {
      let result = try body()
      try commit()
      return result
    } catch {
      rollBack()
      throw error
    }
  }

  /// Commits the current transaction.
  public func commit() throws(DatabaseError) {
    let code = hasLog ? streamsocial_commit_to_log(handle) : sqlite3_exec(handle, "COMMIT", nil, nil, nil)
    if code != SQLITE_OK { throw error(code, "COMMIT") }
  }

  /// Rolls back the current transaction. After some errors, SQLite has already done this.
  public func rollBack() {
    if isInTransaction { sqlite3_exec(handle, "ROLLBACK", nil, nil, nil) }
  }
}
