import Database
import Primitives
import Sinks
import Social

extension FileRows {
  /// A file's current row. The newest one sorts first.
  private struct Head: Comparable {
    var id: EventID
    var file: Int

    static func < (a: Head, b: Head) -> Bool { a.id != b.id ? a.id > b.id : a.file < b.file }
  }

  /// A k-way merge, so each file reads at most one row that is not returned.
  func scanNewest(_ sql: String, limit: Int, _ row: (any ResultRow) -> Void) throws(DatabaseError) {
    let statements = try files.map { file throws(DatabaseError) in try file.statement(sql) }
    defer { for statement in statements { statement.reset() } }
    var heads = Heap<Head>()
    func advance(_ file: Int) throws(DatabaseError) {
      guard try statements[file].step() else { return }
      heads.insert(Head(id: statements[file].eventID(0) ?? .afterAll, file: file))
    }
    for file in statements.indices { try advance(file) }
    for _ in 0..<limit {
      guard let head = heads.popFirst() else { return }
      row(statements[head.file])
      try advance(head.file)
    }
  }
}
