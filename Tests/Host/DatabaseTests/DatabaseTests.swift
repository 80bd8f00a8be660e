import Database
import Foundation
import Testing

private func temporaryFile() -> String {
  FileManager.default.temporaryDirectory.appendingPathComponent("database-\(UUID().uuidString).db").path
}

@Test func valuesComeBackAsTheyWere() throws {
  let path = temporaryFile()
  defer { try? FileManager.default.removeItem(atPath: path) }
  let connection = try Connection(path: path, .write)
  try connection.execute("CREATE TABLE t(a, b, c, d, e)")
  let insert = try connection.prepare("INSERT INTO t VALUES (?, ?, ?, ?, ?)")
  insert.bind(1, Int64.min)
  insert.bind(2, "Grüße, \"you\"; DROP TABLE t; \u{1F327}")
  [UInt8](0...255).withUnsafeBytes { insert.bind(3, $0) }
  insert.bind(4, 0.25)
  insert.bindNull(5)
  try insert.run()
  insert.bind(2, "")
  insert.bind(3, UnsafeRawBufferPointer(start: nil, count: 0))
  try insert.run()
  let rows = try connection.prepare("SELECT * FROM t ORDER BY rowid")
  #expect(try rows.step())
  #expect(rows.integer(0) == .min)
  #expect(rows.text(1) == "Grüße, \"you\"; DROP TABLE t; \u{1F327}")
  #expect(rows.withBytes(2) { Array($0) } == [UInt8](0...255))
  #expect(rows.double(3) == 0.25 && rows.isNull(4))
  #expect(try rows.step())
  #expect(rows.text(1) == "" && !rows.isNull(1) && !rows.isNull(2))
  #expect(try !rows.step())
}

@Test func aTransactionIsAtomic() throws {
  let path = temporaryFile()
  defer { try? FileManager.default.removeItem(atPath: path) }
  let connection = try Connection(path: path, .write)
  try connection.execute("CREATE TABLE t(a INTEGER PRIMARY KEY)")
  try connection.transaction { () throws(DatabaseError) in try connection.execute("INSERT INTO t VALUES (1)") }
  #expect(throws: DatabaseError.self) {
    try connection.transaction { () throws(DatabaseError) in
      try connection.execute("INSERT INTO t VALUES (2)")
      try connection.execute("INSERT INTO t VALUES (1)")
    }
  }
  #expect(!connection.isInTransaction)
  #expect(try connection.integer("SELECT count(*) FROM t") == 1)
}

@Test func errorsSayWhatAndWhere() throws {
  let missing = temporaryFile()
  do throws(DatabaseError) {
    _ = try Connection(path: missing, .read)
    Issue.record("a missing file was opened")
  } catch {
    #expect(error.isMissing && error.description.contains(missing))
  }
  let path = temporaryFile()
  defer { try? FileManager.default.removeItem(atPath: path) }
  try Data(repeating: 7, count: 8192).write(to: URL(fileURLWithPath: path))
  do throws(DatabaseError) {
    _ = try Connection(path: path, .write).integer("SELECT count(*) FROM sqlite_schema")
    Issue.record("garbage was read")
  } catch {
    #expect(error.isCorrupt)
  }
}

/// `max_page_count` simulates a full disk.
@Test func aFullDiskHasItsOwnErrorAndIsTemporary() throws {
  let path = temporaryFile()
  defer { try? FileManager.default.removeItem(atPath: path) }
  let connection = try Connection(path: path, .write)
  try connection.execute("CREATE TABLE t(a); PRAGMA max_page_count = 10")
  let fill = "INSERT INTO t SELECT randomblob(1000000)"
  do throws(DatabaseError) {
    try connection.transaction { () throws(DatabaseError) in try connection.execute(fill) }
    Issue.record("ten pages held a megabyte")
  } catch {
    #expect(error.isDiskFull)
  }
  try connection.execute("PRAGMA max_page_count = 100000")
  try connection.transaction { () throws(DatabaseError) in try connection.execute(fill) }
  #expect(try connection.integer("SELECT count(*) FROM t") == 1)
}

@Test func onlyASchemaChangeRecompilesAStatement() throws {
  let connection = try Connection(path: ":memory:", .write)
  try connection.execute("CREATE TABLE t(kind, target); CREATE INDEX partial ON t(target) WHERE kind = 1")
  let select = try connection.prepare("SELECT 1 FROM t WHERE kind = ?1 AND target = 7 LIMIT ?1")
  for kind: Int64 in [1, 1, 2] {
    select.bind(1, kind)
    try select.run()
  }
  #expect(select.recompilations == 0)
  try connection.execute("DROP INDEX partial")
  try select.run()
  #expect(select.recompilations == 1)
}
