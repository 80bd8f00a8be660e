import Database
import Postgres
import Sinks
import Social
import Synchronization

/// One state of a sink's results in PostgreSQL as text, for a comparison with the log. The rows of the partitions wait
/// in a temporary file, and only the counts are in memory.
public final class PostgresSnapshot: Sendable {
  /// The tables that all partitions add to, as in `PartitionContents.tables`.
  public let counts: [String: Set<String>]
  /// The time by which rows have expired, in Unix milliseconds.
  public let clock: Int64

  private struct Spool: @unchecked Sendable {
    var connection: Connection
  }

  private let generation: PostgresGeneration
  private let cursors: [PartitionName: Int64]
  /// Whether a migration has added tables that lack rows.
  private let isInherited: Bool
  /// The oldest retained half day of the notifications.
  private let retention: Set<String>?
  private let spool: Mutex<Spool>

  /// A post that a search would not find counts as missing. `@>` is quick for short lists, but quadratic.
  private static let isIndexed = """
    WHERE EXISTS (SELECT 1 FROM slice s WHERE s.number = doc.slice AND doc.time BETWEEN s.oldest AND s.newest)
      AND CASE WHEN tsvector_to_array(words) = ARRAY[slice || ':\(PostgresSearch.withoutTerms)'] THEN TRUE
        WHEN length(words) < 300 THEN tsvector_to_array(words) @> \(wanted)
        ELSE NOT EXISTS (SELECT unnest(\(wanted)) EXCEPT SELECT unnest(tsvector_to_array(words))) END
    """
  private static let wanted = "string_to_array(slice || ':' || replace(ltrim(terms), ' ', ' ' || slice || ':'), ' ')"

  /// The results that readers see now. Nil if there are none yet.
  public init?(_ sink: Sink, in store: PostgresStore, spillCounts: PartitionContents.Spill? = nil) throws(DatabaseError)
  {
    let ready = try store.generations(of: sink).filter(\.isReady)
    guard let generation = ready.last else { return nil }
    try store.migrate(generation)
    isInherited = try store.pool.with { server throws(DatabaseError) in
      try server.run("SELECT 1 WHERE to_regclass($1::text) IS NOT NULL", "\(generation.schema).inherited".parameter)
        .count == 1
    }
    let file = try Connection(path: "", .write)
    try file.execute("CREATE TABLE row(partition INTEGER, name TEXT, text TEXT); BEGIN")
    let insert = try file.prepare("INSERT INTO row VALUES (?, ?, ?)")
    var counts = [String: Set<String>]()
    var cursors = [PartitionName: Int64]()
    var clock = Int64(0)
    try store.readAtLength { server throws(DatabaseError) in
      clock = try server.run("SELECT expired FROM \(store.catalog).generation WHERE \(generation.condition)").integer(0)
      try server.run("SELECT partition, next FROM \(generation.schema).cursor").eachRow {
        cursors[generation.counts.partition(numbered: $0.integer(0))] = $0.integer(1)
      }
      if sink == .notifications {
        try server.run("SELECT slot FROM \(generation.schema).retention").eachRow {
          counts["retention"] = [String($0.integer(0))]
        }
      }
      for layout in sink.allTables where generation.version == sink.version {
        let table = layout.name
        let columns = layout.columns.map { $0.name }
        let isCounted = layout.owner == .everybody
        let isOwn = layout.owner != .partition
        if isCounted { counts[table] = [] }
        let place = isCounted ? "0" : isOwn ? "user" : "partition"
        let sql =
          "SELECT \(columns.joined(separator: ", ")), \(place) FROM \(table) \(table == "doc" ? Self.isIndexed : "")"
        try server.scan(PostgresSQL.dialect(sql, schema: generation.schema)) { row throws(DatabaseError) in
          let text = Self.text(row, layout)
          let last = Int32(columns.count)
          guard !isCounted else {
            if try spillCounts?(table, text) != true { counts[table]?.insert(text) }
            return
          }
          insert.bind(
            1, isOwn ? Int64(row.user(last).partition(of: generation.counts[.userActions])) : row.integer(last))
          insert.bind(2, table)
          insert.bind(3, text)
          try insert.run()
        }
      }
    }
    try file.execute("CREATE INDEX row_partition ON row(partition); COMMIT")
    self.generation = generation
    self.counts = counts
    retention = counts["retention"]
    self.cursors = cursors
    self.clock = clock
    spool = Mutex(Spool(connection: file))
  }

  /// Without the tables in `counts`.
  public func contents(of partition: PartitionName, spill: PartitionContents.Spill? = nil) throws(DatabaseError)
    -> PartitionContents?
  {
    guard let next = cursors[partition] else { return nil }
    var tables: [String: Set<String>] = isInherited ? ["inherited": []] : [:]
    for table in generation.sink.allTables where table.owner != .everybody { tables[table.name] = [] }
    tables["retention"] = retention
    let number = Int64(PartitionNumbers(generation.counts).number(of: partition))
    try spool.withLock { spool throws(DatabaseError) in
      let rows = try spool.connection.prepare("SELECT name, text FROM row WHERE partition = ?")
      rows.bind(1, number)
      while try rows.step() {
        let table = rows.text(0)
        let row = rows.text(1)
        if try spill?(table, row) != true { tables[table]?.insert(row) }
      }
    }
    return PartitionContents(
      next: next, clock: clock, isOutdated: generation.version != generation.sink.version, tables: tables)
  }

  private static func text(_ row: PostgresRows, _ table: ResultTable) -> String {
    let kind = table.columns.firstIndex { $0.name == "kind" }.map { row.integer(Int32($0)) } ?? 0
    return table.columns.indices.map { place -> String in
      let column = Int32(place)
      if row.isNull(column) { return "NULL" }
      switch table.columns[place].content {
      case .user: return row.user(column).description
      case .target(let userKinds) where userKinds.contains(kind): return row.user(column).description
      case .id, .post, .target: return String(hexadecimal: row.bytes(column))
      case .text, .key, .rawText: return row.text(column)
      case .kind, .number: return String(row.integer(column))
      }
    }.joined(separator: "|")
  }
}
