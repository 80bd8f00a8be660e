import Database
import Primitives
import Social

/// The tables of one file: the common ones of all sinks, and the sink's own. Applies one record after another. The
/// caller must have an open transaction.
final class PartitionTables {
  /// How much the clocks of those who write records may differ.
  static let clockTolerance: Int64 = 10 * 60_000
  /// How long the ids of applied events are kept, by the log's clock: as long as a copy can arrive.
  static let memory = Event.longestDelay + 2 * clockTolerance
  /// The number of records to keep in `aside`, and the size of each.
  static let asideCount: Int64 = 10_000
  static let asideBytes = 4096
  static let unknownCount: Int64 = 1000

  static let schema = """
    CREATE TABLE seen(id BLOB PRIMARY KEY) WITHOUT ROWID;
    CREATE TABLE aside(slot INTEGER PRIMARY KEY, offset INTEGER NOT NULL, reason TEXT NOT NULL, value BLOB NOT NULL);
    CREATE TABLE unknown(type TEXT PRIMARY KEY, first INTEGER NOT NULL, n INTEGER NOT NULL) WITHOUT ROWID;
    CREATE TABLE skip(offset INTEGER PRIMARY KEY);
    """ + usersSchema
  /// The common tables that have rows about users.
  static let usersSchema = "CREATE TABLE gone(user PRIMARY KEY) WITHOUT ROWID;" + Precedence.schema

  private let connection: Connection
  private let sink: Sink
  private let partition: PartitionName
  private let counts: PartitionCounts
  private let tables: any SinkTables
  private let precedence: Precedence

  private let insertSeen: Statement
  private let pruneSeen: Statement
  private let insertAside: Statement

  private(set) var clock: LogClock
  private(set) var asides: Int64
  private var lastMinute: Int64
  /// Deleted accounts, as in the table `gone`.
  private var gone: Set<UserID> = []
  private var skipped: Set<Int64> = []

  init(
    _ connection: Connection, _ sink: Sink, _ partition: PartitionName, _ counts: PartitionCounts, _ cursor: Cursor
  ) throws(DatabaseError) {
    self.connection = connection
    self.sink = sink
    self.partition = partition
    self.counts = counts
    tables = try sink.tables(connection)
    precedence = try Precedence(connection, sink)
    insertSeen = try connection.prepare("INSERT OR IGNORE INTO seen VALUES (?)")
    pruneSeen = try connection.prepare("DELETE FROM seen WHERE id < ?")
    insertAside = try connection.prepare("INSERT OR REPLACE INTO aside VALUES (?, ?, ?, ?)")
    clock = LogClock(milliseconds: cursor.clock)
    asides = cursor.asides
    lastMinute = cursor.clock / 60_000
    if flaw("a new owner forgets which events were applied") { try connection.execute("DELETE FROM seen") }
    try load(cursor)
  }

  /// Loads the data in memory from the file again, after a transaction was rolled back.
  func load(_ cursor: Cursor) throws(DatabaseError) {
    clock = LogClock(milliseconds: cursor.clock)
    asides = cursor.asides
    lastMinute = cursor.clock / 60_000
    tables.discard()
    gone = Set(try connection.prepare("SELECT user FROM gone").all { $0.user(0) })
    skipped = Set(try connection.prepare("SELECT offset FROM skip").all { $0.integer(0) })
  }

  func apply(_ record: LogRecord) throws(DatabaseError) {
    let timestamp = LogClock.possible(record.timestamp)
    clock.see(timestamp)
    if clock.milliseconds / 60_000 > lastMinute { try expire() }
    if skipped.contains(record.offset) { return try setAside(record, "skipped by an operator") }
    let event: Event
    do throws(EventError) {
      event = try Event(json: record.value)
    } catch {
      if case .unknownType(let type) = error { return try note(type, record) }
      return try setAside(record, error.description)
    }
    let delay = timestamp - event.id.milliseconds
    if delay < -Self.clockTolerance {
      return try setAside(record, "id: its time is more than 10 minutes after the record's")
    }
    if delay > Event.longestDelay + Self.clockTolerance, !event.isImported {
      return try setAside(record, "id: its time is more than 7 days before the record's")
    }
    let place = PartitionName(event.topic, event.partition(counts))
    if place != partition { return try setAside(record, "belongs to \(place)") }
    guard sink.uses(event), !gone.contains(event.user) else { return }
    if !event.isImported, try !isFirst(event.id) { return }
    var change = Change(event: event, offset: record.offset, arrival: timestamp)
    try tables.count(change)
    if try precedence.admit(&change) { try tables.apply(change) }
    if case .deleteAccount = event.action { try deleteAccount(event.user) }
  }

  /// Must be called before the transaction is committed.
  func flush() throws(DatabaseError) { try tables.flush() }

  /// Stores the id. False if it was already there, because then the event is a second copy.
  private func isFirst(_ id: EventID) throws(DatabaseError) -> Bool {
    insertSeen.bind(1, id)
    try insertSeen.run()
    return connection.changes > 0
  }

  private func expire() throws(DatabaseError) {
    lastMinute = clock.milliseconds / 60_000
    let memory = flaw("applied events are forgotten after a minute") ? 60_000 : Self.memory
    pruneSeen.bind(1, EventID(atLeast: clock.milliseconds - memory))
    try pruneSeen.run()
    try flush()
    try tables.expire(now: clock.milliseconds)
  }

  /// Deletes all rows of this user from every table with a column `user`.
  private func deleteAccount(_ user: UserID) throws(DatabaseError) {
    try flush()
    let names = try connection.prepare(
      """
      SELECT name FROM sqlite_schema AS t WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%' AND name <> 'gone'
        AND EXISTS (SELECT 1 FROM pragma_table_info(t.name) WHERE name = 'user') ORDER BY name
      """)
    var tables: [String] = []
    while try names.step() { tables.append(names.text(0)) }
    if flaw("a deleted account stays in one table") { tables.removeLast() }
    for table in tables {
      let delete = try connection.prepare("DELETE FROM \(table) WHERE user = ?")
      delete.bind(1, user)
      try delete.run()
    }
    let insert = try connection.prepare("INSERT OR IGNORE INTO gone VALUES (?)")
    insert.bind(1, user)
    try insert.run()
    gone.insert(user)
  }

  /// Stores a record that is not a valid event, so that people can look at it. If there are too many, the oldest is
  /// replaced.
  private func setAside(_ record: LogRecord, _ reason: String) throws(DatabaseError) {
    insertAside.bind(1, asides % Self.asideCount)
    insertAside.bind(2, record.offset)
    insertAside.bind(3, reason)
    record.value.withUnsafeBytes { insertAside.bind(4, UnsafeRawBufferPointer(rebasing: $0.prefix(Self.asideBytes))) }
    try insertAside.run()
    asides += 1
  }

  /// Counts an event with a type that this version does not know.
  private func note(_ type: String, _ record: LogRecord) throws(DatabaseError) {
    let count = try connection.prepare("UPDATE unknown SET n = n + 1 WHERE type = ?")
    count.bind(1, type)
    try count.run()
    if connection.changes > 0 { return }
    let insert = try connection.prepare(
      "INSERT INTO unknown SELECT ?, ?, 1 WHERE (SELECT count(*) FROM unknown) < \(Self.unknownCount)")
    insert.bind(1, type)
    insert.bind(2, record.offset)
    try insert.run()
  }
}
