import Database
import Primitives
import Sinks
import Social

/// The tables of one file: the common ones of all sinks, and the sink's own. Applies one record after another. The
/// caller must have an open transaction.
final class PartitionTables: CommonTables {
  static let schema = """
    CREATE TABLE seen(id BLOB PRIMARY KEY, digest BLOB) WITHOUT ROWID;
    CREATE TABLE aside(slot INTEGER PRIMARY KEY, offset INTEGER NOT NULL, reason TEXT NOT NULL, value BLOB NOT NULL);
    CREATE TABLE unknown(type TEXT PRIMARY KEY, first INTEGER NOT NULL, n INTEGER NOT NULL) WITHOUT ROWID;
    CREATE TABLE skip(offset INTEGER PRIMARY KEY);
    """

  private let connection: Connection
  private let tables: any SinkTables
  private var check: RecordCheck

  private var sweep: NotificationSweep?
  private var seen: SeenTable
  private let insertAside: Statement
  private let findEnd: Statement
  private let insertEnd: Statement
  private let findAmendment: Statement
  private let insertAmendment: Statement

  private(set) var clock = LogClock(milliseconds: 0)
  private(set) var asides: Int64 = 0
  private var lastMinute: Int64 = 0
  /// How far each table was expired. Some must be read whole for this, so it is not repeated.
  private var expired: [String: Int64] = [:]
  /// Deleted accounts, as in the table `gone`.
  private var gone: Set<UserID> = []
  private var hasRestriction = false

  init(
    _ connection: Connection, _ sink: Sink, _ partition: PartitionName, _ counts: PartitionCounts, _ cursor: Cursor
  ) throws(DatabaseError) {
    self.connection = connection
    check = RecordCheck(sink: sink, partition: partition, counts: counts)
    tables = try sink.tables(connection)
    seen = try SeenTable(connection)
    insertAside = try connection.prepare("INSERT OR REPLACE INTO aside VALUES (?, ?, ?, ?)")
    findEnd = try connection.prepare("SELECT stamp FROM ended WHERE user = ? AND kind = ? AND target = ?")
    insertEnd = try connection.prepare("INSERT OR REPLACE INTO ended VALUES (?, ?, ?, ?)")
    findAmendment = try connection.prepare("SELECT stamp, text, attachments FROM amend WHERE user = ? AND id = ?")
    insertAmendment = try connection.prepare("INSERT OR REPLACE INTO amend VALUES (?, ?, ?, ?, ?)")
    if flaw("a new owner forgets which events were applied") { try connection.execute("DELETE FROM seen") }
    try load(cursor)
  }

  /// Loads the data in memory from the file again, after a transaction was rolled back.
  func load(_ cursor: Cursor) throws(DatabaseError) {
    clock = LogClock(milliseconds: cursor.clock)
    asides = cursor.asides
    lastMinute = cursor.clock / 60_000
    tables.discard()
    sweep = nil
    try seen.load()
    gone = Set(try connection.prepare("SELECT user FROM gone").all { $0.user(0) })
    check.skipped = Set(try connection.prepare("SELECT offset FROM skip").all { $0.integer(0) })
  }

  func apply(_ record: LogRecord) throws(DatabaseError) {
    clock.see(LogClock.possible(record.timestamp))
    if clock.milliseconds / 60_000 > lastMinute { try expire() }
    let finding = check.check(record)
    hasRestriction = hasRestriction || finding.isRestriction
    try apply(finding, of: record, to: check.sink, tables)
  }

  /// Whether a block, deletion or the like was applied since the last call.
  func takeRestriction() -> Bool { exchange(&hasRestriction, with: false) }

  /// Must be called before the transaction is committed.
  func flush() throws(DatabaseError) {
    try tables.flush()
    try seen.flush()
  }

  func enforce(_ retention: NotificationRetention, after records: ArraySlice<LogRecord>) throws(DatabaseError) {
    if sweep == nil {
      try connection.execute(NotificationRetention.index)
      sweep = try NotificationSweep(retention) { sql throws(DatabaseError) in try connection.prepare(sql.sqlite) }
    }
    try sweep?.run(after: records)
  }

  private func expire() throws(DatabaseError) {
    lastMinute = clock.milliseconds / 60_000
    var memory = CommonLimits.memory
    if flaw("applied events are forgotten after a minute") { memory = 60_000 }
    let prune = try connection.prepare("DELETE FROM seen WHERE id < ?")
    prune.bind(1, EventID(atLeast: clock.milliseconds - memory))
    try flush()
    try prune.run()
    for (table, column, oldest) in check.sink.expiries(now: clock.milliseconds) where expired[table] != oldest {
      try connection.execute("DELETE FROM \(table) WHERE \(column) < \(oldest)")
      expired[table] = oldest
    }
  }

  // MARK: - The common tables

  func isGone(_ user: UserID) -> Bool { gone.contains(user) }

  func isFirst(_ change: Change) throws(DatabaseError) -> Bool {
    try seen.insert(change.event.id, check.sink.digest(of: change.event))
  }

  func end(of bond: Bond) throws(DatabaseError) -> Int64? {
    findEnd.bind(bond)
    return try findEnd.all { $0.integer(0) }.first
  }

  func setEnd(of bond: Bond, _ stamp: Int64) throws(DatabaseError) {
    insertEnd.bind(bond)
    insertEnd.bind(4, stamp)
    try insertEnd.run()
  }

  func amendment(of post: PostID) throws(DatabaseError) -> Amendment? {
    findAmendment.bind(keyOf: post)
    return try findAmendment.all { Amendment($0) }.first
  }

  func setAmendment(of post: PostID, _ amendment: Amendment) throws(DatabaseError) {
    insertAmendment.bind(post, amendment)
    try insertAmendment.run()
  }

  func deleteAccount(_ user: UserID) throws(DatabaseError) {
    let names = check.sink.accountTables.map(\.name).filter { $0 != ResultTable.documents.name }
    if check.sink == .searchIndex { try SearchFile.removeAll(of: user, connection) }
    for sql in names.map({ "DELETE FROM \($0) WHERE user = ?" }) + ["INSERT OR IGNORE INTO gone VALUES (?)"] {
      let statement = try connection.prepare(sql)
      statement.bind(1, user)
      try statement.run()
    }
    gone.insert(user)
  }

  func setAside(_ record: LogRecord, _ reason: String) throws(DatabaseError) {
    insertAside.bind(aside: record, reason, number: asides)
    try insertAside.run()
    asides += 1
  }

  func countUnknown(_ type: String, at offset: Int64) throws(DatabaseError) {
    let count = try connection.prepare("UPDATE unknown SET n = n + 1 WHERE type = ?")
    count.bind(1, type)
    try count.run()
    if connection.changes > 0 { return }
    let insert = try connection.prepare(
      "INSERT INTO unknown SELECT ?, ?, 1 WHERE (SELECT count(*) FROM unknown) < \(CommonLimits.unknownCount)")
    insert.bind(1, type)
    insert.bind(2, offset)
    try insert.run()
  }
}

extension Sink {
  var schema: String { sqliteTables + (self == .searchIndex ? SearchFile.schema : "") }

  func tables(_ connection: Connection) throws(DatabaseError) -> any SinkTables {
    try tables { sql throws(DatabaseError) in
      try connection.prepare(sql.sqlite)
    } search: { () throws(DatabaseError) in
      try SearchFile(connection)
    }
  }
}
