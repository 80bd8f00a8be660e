import Database
import Sinks

/// The state of a file: the only row of the table `cursor`.
struct Cursor: Equatable {
  /// The offset of the first record that is not in the tables.
  var next: Int64
  /// The fingerprint of the record before `next`. Nil before the first record.
  var tail: Int64?
  /// The timestamp of that record in Unix milliseconds, or `Progress.divergedTime`.
  var time: Int64 = 0
  /// The value of `LogClock`.
  var clock: Int64 = 0
  /// Every claim increases it. Only the owner of the last claim may write.
  var epoch: Int64 = 1
  /// The timeline's epochs are multiples of this. Release 0.5 counts in ones, which reveals that it has claimed a file.
  static let epochStep: Int64 = 1 << 20
  /// Whether readers may use the file. A rebuilt file must first reach `target`.
  var isReady: Bool
  var target: Int64
  /// The topic's number of partitions when the file was created.
  var partitions: Int64
  /// How many records were set aside.
  var asides: Int64 = 0
  /// Whether there is a newer generation.
  var isSuperseded = false
  /// The value of `next` when an owner last began its first write, or that of a single record.
  var claimed: Int64 = -1

  /// Whether that write has not ended. Perhaps a record crashes the process.
  var isStuck: Bool { claimed == next }

  static let schema = """
    CREATE TABLE cursor(
      one INTEGER PRIMARY KEY CHECK (one = 1), next INTEGER NOT NULL, tail INTEGER, time INTEGER NOT NULL,
      clock INTEGER NOT NULL, epoch INTEGER NOT NULL, ready INTEGER NOT NULL, target INTEGER NOT NULL,
      partitions INTEGER NOT NULL, asides INTEGER NOT NULL, superseded INTEGER NOT NULL,
      claimed INTEGER NOT NULL);
    """

  static let query =
    "SELECT next, tail, time, clock, epoch, ready, target, partitions, asides, superseded, claimed FROM cursor"

  /// SQLite has no checksums, so damage can change any number. Then the results must be made again.
  var isPossible: Bool {
    [next, clock, epoch, target, partitions, asides].allSatisfy { (0..<1 << 62).contains($0) }
  }

  /// Nil if the file has no tables yet.
  static func read(_ connection: Connection) throws(DatabaseError) -> Cursor? {
    guard try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'cursor'") == 1 else { return nil }
    return try read(connection.prepare(query))
  }

  /// `row` is the compiled `query`. It can be used again afterwards.
  static func read(_ row: Statement) throws(DatabaseError) -> Cursor? {
    defer { row.reset() }
    guard try row.step() else { return nil }
    let time: Int64 = row.integer(2)
    return Cursor(
      next: row.integer(0), tail: row.isNull(1) ? nil : row.integer(1),
      time: time == SocialReader.Progress.divergedTime ? time : LogClock.possible(time), clock: row.integer(3),
      epoch: row.integer(4), isReady: row.integer(5) != 0, target: row.integer(6), partitions: row.integer(7),
      asides: row.integer(8), isSuperseded: row.integer(9) != 0, claimed: row.integer(10))
  }

  /// Writes the whole row.
  func write(_ connection: Connection) throws(DatabaseError) {
    let row = try connection.prepare("INSERT OR REPLACE INTO cursor VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
    row.bind(1, next)
    if let tail { row.bind(2, tail) } else { row.bindNull(2) }
    let rest = [
      time, clock, epoch, isReady ? 1 : 0, target, partitions, asides, isSuperseded ? 1 : 0, claimed,
    ]
    for (index, value) in rest.enumerated() { row.bind(Int32(index) + 3, value) }
    try row.run()
  }
}
