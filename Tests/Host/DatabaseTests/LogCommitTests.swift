import Database
import Foundation
import Testing

/// With a small cache, SQLite writes pages before the commit, and then reads and overwrites them during it.
@Test(arguments: [10, 10_000], [1024, 65_536])
func commitsToTheLogAreWholeForReadersAndAfterACrash(cachedPages: Int, pageBytes: Int) throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("log-\(UUID().uuidString)").path
  try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(atPath: folder) }
  let writer = try Connection(path: "\(folder)/live", .write)
  try writer.execute("PRAGMA page_size = \(pageBytes); PRAGMA cache_size = \(cachedPages)")
  try writer.useLog()
  try writer.execute("PRAGMA wal_autocheckpoint = 0; CREATE TABLE numbers(key INTEGER PRIMARY KEY, n, padding)")
  let reader = try Connection(path: "\(folder)/live", .read)
  for round in 1...Int64(4) {
    try writer.transaction { () throws(DatabaseError) in
      try writer.execute(
        """
        WITH RECURSIVE keys(key) AS (SELECT 1 UNION ALL SELECT key + 1 FROM keys WHERE key < 5000)
        INSERT INTO numbers SELECT key * 7919 % 5003, 0, randomblob(300) FROM keys WHERE true ON CONFLICT DO NOTHING;
        UPDATE numbers SET n = n + 1
        """)
    }
    #expect(try reader.integer("SELECT sum(n) FROM numbers") == 5000 * round)
    // The next commit begins the log again.
    if round == 2 { try writer.execute("PRAGMA wal_checkpoint(RESTART)") }
  }
  // Without the log's index, SQLite accepts only frames whose checksums are right.
  for suffix in ["", "-wal"] {
    try FileManager.default.copyItem(atPath: "\(folder)/live\(suffix)", toPath: "\(folder)/copy\(suffix)")
  }
  let recovered = try Connection(path: "\(folder)/copy", .write)
  #expect(try recovered.integer("SELECT sum(n) FROM numbers") == 20_000)
  #expect(try recovered.integer("SELECT integrity_check = 'ok' FROM pragma_integrity_check") == 1)
}
