import Database
import Sinks

extension PartitionContents {
  /// Tables that are not results: recent ids, the offset, and the versions of the tables and the search terms.
  private static let uncompared: Set<String> = ["cursor", "seen", "migration", "spelling"]

  /// The results that readers see now. Nil if there are none yet. SQLite also compares the search index with its table.
  /// During this check, the partition's consumer must wait.
  public init?(_ sink: Sink, _ partition: PartitionName, in directory: String, spill: Spill? = nil)
    throws(DatabaseError)
  {
    guard let file = try Self.servedFile(of: partition, in: SinkDirectory(directory, sink)) else { return nil }
    try self.init(file.connection, sink, spill)
  }

  /// A rebuild may finish at any moment, and then deletes the older generations.
  private static func servedFile(of partition: PartitionName, in folder: SinkDirectory) throws(DatabaseError)
    -> ResultFile?
  {
    let generations: [Int] = try folder.generations(of: partition)
    for generation in generations {
      guard let file = try? ResultFile(folder, partition, generation: generation),
        (try? file.prepare(in: folder)) != nil
      else { continue }
      do throws(DatabaseError) {
        if folder.sink == .searchIndex {
          let writer = try Connection(path: file.connection.path, .update)
          try writer.execute("INSERT INTO search(search, rank) VALUES ('integrity-check', 1)")
        }
        return file
      } catch {
        if try folder.generations(of: partition).contains(generation) { throw error }
      }
    }
    return try folder.generations(of: partition) == generations ? nil : servedFile(of: partition, in: folder)
  }

  private init?(_ connection: Connection, _ sink: Sink, _ spill: Spill?) throws(DatabaseError) {
    try connection.execute("BEGIN")
    defer { connection.rollBack() }
    guard let cursor = try Cursor.read(connection) else { return nil }
    // An operator who rebuilds the results sets the version to 0. The tables then still have the present schema.
    let version = try connection.integer("PRAGMA user_version") ?? 0
    let isOutdated = version != 0 && version != sink.version
    var tables: [String: Set<String>] = [:]
    let names = try connection.prepare(
      "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT LIKE 'sqlite_%'")
    while try names.step() {
      let name = names.text(0)
      if !Self.uncompared.contains(name) { tables[name] = try Self.rows(connection, name, spill) }
    }
    if tables.removeValue(forKey: "retention") != nil, let slot = try connection.integer("SELECT slot FROM retention") {
      tables["retention"] = [String(slot)]
    }
    self.init(next: cursor.next, clock: cursor.clock, isOutdated: isOutdated, tables: tables)
  }

  private static func rows(_ connection: Connection, _ table: String, _ spill: Spill?) throws(DatabaseError) -> Set<
    String
  > {
    let statement = try connection.prepare("SELECT * FROM \(table)")
    var rows: Set<String> = []
    while try statement.step() {
      let row = (0..<statement.columnCount).map { statement.description(of: $0) }.joined(separator: "|")
      if try spill?(table, row) != true { rows.insert(row) }
    }
    return rows
  }
}
