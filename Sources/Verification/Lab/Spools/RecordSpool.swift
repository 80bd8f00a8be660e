import Checker
import Database
import Sinks

/// One partition's records in a temporary file, from which they are read by shards.
final class RecordSpool {
  /// The hash of records that every shard reads.
  private static let everywhere = -1

  private let connection: Connection
  private let insert: Statement

  init() throws(DatabaseError) {
    connection = try Connection.spool("record(offset INTEGER PRIMARY KEY, hash, id, deletes_account, timestamp, value)")
    insert = try connection.prepare("INSERT INTO record VALUES (?, ?, ?, ?, ?, ?)")
  }

  func add(_ record: LogRecord, _ routing: Expected.Routing) throws(DatabaseError) {
    insert.bind(1, record.offset)
    insert.bind(2, routing.hash)
    if let id = routing.id { insert.bind(3, id) } else { insert.bindNull(3) }
    insert.bind(4, Int64(routing.deletesAccount ? 1 : 0))
    insert.bind(5, record.timestamp)
    record.value.withUnsafeBytes { insert.bind(6, $0) }
    try insert.run()
  }

  /// Call it after the last record.
  ///
  /// If several users have used an id, the first event counts, unless its account was deleted. So every shard gets such
  /// events and deletions. A skipped record is needed by its own shard, and by the one that has the invalid records.
  func sort(skipped: [Int64]) throws(DatabaseError) {
    try connection.execute(
      """
      CREATE TABLE shared AS SELECT id FROM record WHERE id NOT NULL GROUP BY id HAVING min(hash) < max(hash);
      INSERT INTO shared
        SELECT id FROM record WHERE deletes_account AND hash IN (SELECT hash FROM record WHERE id IN shared);
      UPDATE record SET hash = \(Self.everywhere)
        WHERE id IN shared OR offset IN (\(skipped.map { String($0) }.joined(separator: ", ")));
      CREATE INDEX sorted ON record(hash, timestamp, value)
      """)
  }

  /// In the order of the log.
  func each(in shard: Shard, _ body: (LogRecord) throws -> Void) throws {
    let select = "SELECT offset, timestamp, value FROM record INDEXED BY sorted WHERE hash"
    let rows = try connection.prepare("\(select) >= ? AND hash < ? UNION ALL \(select) = \(Self.everywhere) ORDER BY 1")
    rows.bind(1, shard.hashes.lowerBound)
    rows.bind(2, shard.hashes.upperBound)
    while try rows.step() {
      try body(LogRecord(offset: rows.integer(0), timestamp: rows.integer(1), value: rows.withBytes(2) { Array($0) }))
    }
  }
}
