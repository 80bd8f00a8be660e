import Checker
import Database
import Sinks
import Synchronization

/// Rows in a temporary file, from which they are read by shards. Add all rows before the first read.
final class RowSpool: Sendable {
  private struct File: @unchecked Sendable {
    let connection: Connection
    let insert: Statement
    var count = 0
  }

  private let file: Mutex<File>

  init() throws(DatabaseError) {
    let connection = try Connection.spool("row(sink TEXT, hash INTEGER, name TEXT, text TEXT)")
    file = Mutex(File(connection: connection, insert: try connection.prepare("INSERT INTO row VALUES (?, ?, ?, ?)")))
  }

  var count: Int { file.withLock { $0.count } }

  func add(_ row: String, to table: String, of sink: Sink) throws(DatabaseError) {
    let hash = Shard.hash(ofRow: row, in: table)
    try file.withLock { file throws(DatabaseError) in
      file.insert.bind(1, sink.rawValue)
      file.insert.bind(2, hash)
      file.insert.bind(3, table)
      file.insert.bind(4, row)
      try file.insert.run()
      file.count += 1
    }
  }

  func each(of sink: Sink, in shard: Shard, _ body: (_ table: String, _ row: String) -> Void) throws(DatabaseError) {
    try file.withLock { file throws(DatabaseError) in
      // A covering index makes the reads sequential.
      try file.connection.execute("CREATE INDEX IF NOT EXISTS sorted ON row(sink, hash, name, text)")
      let rows = try file.connection.prepare("SELECT name, text FROM row WHERE sink = ? AND hash >= ? AND hash < ?")
      rows.bind(1, sink.rawValue)
      rows.bind(2, shard.hashes.lowerBound)
      rows.bind(3, shard.hashes.upperBound)
      while try rows.step() { body(rows.text(0), rows.text(1)) }
    }
  }
}

extension Connection {
  /// A temporary database with one table. It uses the disk only if it outgrows its cache.
  static func spool(_ table: String) throws(DatabaseError) -> Connection {
    let connection = try Connection(path: "", .write)
    try connection.execute(
      "PRAGMA temp_store = FILE; PRAGMA journal_mode = OFF; PRAGMA cache_size = -4096; BEGIN; CREATE TABLE \(table)")
    return connection
  }
}
