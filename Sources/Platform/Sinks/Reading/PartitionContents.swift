import Database
import Social

/// A sink's complete results for one partition as text, for a comparison with the log.
public struct PartitionContents: Sendable {
  /// The tables have exactly the records below this offset.
  public let next: Int64
  /// The log's own time in Unix milliseconds. Rows expire by it.
  public let clock: Int64
  /// Whether an older version of the sink wrote these tables. Readers use them until the new ones have caught up.
  public let isOutdated: Bool
  /// The rows of each table, columns joined by `|`, ids as hexadecimal digits.
  public let tables: [String: Set<String>]
}

extension PartitionContents {
  /// Tables that are not results: recent ids, the offset, and the version of the search terms.
  private static let uncompared: Set<String> = ["cursor", "seen", "spelling"]

  /// The results that readers see now. Nil if there are none yet. SQLite also compares the search index with its table.
  /// During this check, the partition's consumer must wait.
  public init?(_ sink: Sink, _ partition: PartitionName, in directory: String) throws(DatabaseError) {
    let folder = SinkDirectory(directory, sink)
    for generation in try folder.generations(of: partition) {
      guard let file = try? ResultFile(folder, partition, generation: generation) else { continue }
      if sink == .searchIndex {
        let writer = try Connection(path: folder.file(partition, generation: generation), .write)
        try writer.execute("INSERT INTO search(search, rank) VALUES ('integrity-check', 1)")
      }
      try self.init(file.connection, sink)
      return
    }
    return nil
  }

  private init?(_ connection: Connection, _ sink: Sink) throws(DatabaseError) {
    try connection.execute("BEGIN")
    defer { connection.rollBack() }
    guard let cursor = try Cursor.read(connection) else { return nil }
    next = cursor.next
    clock = cursor.clock
    // An operator who rebuilds the results sets the version to 0. The tables then still have the present schema.
    let version = try connection.integer("PRAGMA user_version") ?? 0
    isOutdated = version != 0 && version != sink.version
    var tables: [String: Set<String>] = [:]
    let names = try connection.prepare(
      "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT LIKE 'sqlite_%'")
    while try names.step() {
      let name = names.text(0)
      if !Self.uncompared.contains(name) { tables[name] = try Self.rows(connection, name) }
    }
    self.tables = tables
  }

  private static func rows(_ connection: Connection, _ table: String) throws(DatabaseError) -> Set<String> {
    let statement = try connection.prepare("SELECT * FROM \(table)")
    var rows: Set<String> = []
    while try statement.step() {
      rows.insert((0..<statement.columnCount).map { statement.description(of: $0) }.joined(separator: "|"))
    }
    return rows
  }
}
