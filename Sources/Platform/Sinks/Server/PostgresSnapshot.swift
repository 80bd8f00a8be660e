import Database
import Postgres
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
  private let spool: Mutex<Spool>

  /// The columns of each table, in the order that SQLite has.
  private static func tables(of sink: Sink) -> [String: String] {
    let own: [String: String] =
      switch sink {
      case .timeline:
        [
          "post": "user id kind about text stamp edited attachments app_id", "bond": "user kind target id stamp",
          "profile": "user part value stamp key since", "tally": "target kind n",
          "former": "user key until since value", "erased": "user id kind app_id",
        ]
      case .notifications:
        [
          "told": "user kind about id recipient slot stamp", "notice": "recipient slot kind about people newest",
          "mention": "user post key id",
        ]
      case .searchIndex: ["doc": "time<<20 offset user id about text terms"]
      case .analytics:
        [
          "amount": "minute type n", "active": "user day", "crowd": "day n", "tag_use": "minute tag user post shown",
          "tag_hour": "hour tag n", "views": "hour post n",
        ]
      case .recommendations: ["taste": "user author id"]
      }
    let common = [
      "gone": "user", "ended": "user kind target stamp", "amend": "user id stamp text attachments",
      "aside": "slot offset", "unknown": "type first n", "skip": "offset",
    ]
    return own.merging(common) { $1 }
  }

  private static let counted: Set = ["tally", "notice", "amount", "crowd", "tag_hour", "views"]
  private static let texts: Set<Substring> = [
    "text", "attachments", "app_id", "part", "value", "key", "type", "tag", "shown", "terms",
  ]
  /// The kinds of rows whose `target` or `about` is a user, and not a post.
  private static let aboutUsers: [String: Set<Int64>] = [
    "bond": [2, 3, 6], "ended": [2, 3, 6], "tally": [2], "told": [4], "notice": [4],
  ]
  /// A post that a search would not find counts as missing. `@>` is quick for short lists, but quadratic.
  private static let isIndexed = """
    WHERE EXISTS (SELECT 1 FROM slice s WHERE s.number = doc.slice AND doc.time BETWEEN s.oldest AND s.newest)
      AND CASE WHEN length(words) < 300 THEN tsvector_to_array(words) @> \(wanted)
        ELSE NOT EXISTS (SELECT unnest(\(wanted)) EXCEPT SELECT unnest(tsvector_to_array(words))) END
    """
  private static let wanted = "string_to_array(slice || ':' || replace(ltrim(terms), ' ', ' ' || slice || ':'), ' ')"

  /// The results that readers see now. Nil if there are none yet.
  public init?(_ sink: Sink, in store: PostgresStore) throws(DatabaseError) {
    let ready = try store.generations(of: sink).filter(\.isReady)
    guard let generation = ready.last else { return nil }
    let file = try Connection(path: "", .write)
    try file.execute("CREATE TABLE row(partition INTEGER, name TEXT, text TEXT); BEGIN")
    let insert = try file.prepare("INSERT INTO row VALUES (?, ?, ?)")
    var (counts, cursors, clock) = ([String: Set<String>](), [PartitionName: Int64](), Int64(0))
    try store.readAtLength { server throws(DatabaseError) in
      clock = try server.run("SELECT expired FROM \(store.catalog).generation WHERE \(generation.condition)").integer(0)
      try server.run("SELECT partition, next FROM \(generation.schema).cursor").eachRow {
        cursors[generation.counts.partition(numbered: $0.integer(0))] = $0.integer(1)
      }
      for (table, list) in Self.tables(of: sink) where generation.version == sink.version {
        let (columns, isCounted) = (list.split(separator: " "), Self.counted.contains(table))
        let isOwn = columns.contains("user")
        if isCounted { counts[table] = [] }
        let place = isCounted ? "0" : isOwn ? "user" : "partition"
        let sql =
          "SELECT \(columns.joined(separator: ", ")), \(place) FROM \(table) \(table == "doc" ? Self.isIndexed : "")"
        try server.scan(PostgresSQL.dialect(sql, schema: generation.schema)) { row throws(DatabaseError) in
          let (text, last) = (Self.text(row, table, columns), Int32(columns.count))
          guard !isCounted else {
            _ = counts[table]?.insert(text)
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
    (self.generation, self.counts, self.cursors, self.clock) = (generation, counts, cursors, clock)
    spool = Mutex(Spool(connection: file))
  }

  /// Without the tables in `counts`.
  public func contents(of partition: PartitionName) throws(DatabaseError) -> PartitionContents? {
    guard let next = cursors[partition] else { return nil }
    var tables = Self.tables(of: generation.sink).filter { !Self.counted.contains($0.key) }.mapValues { _ in
      Set<String>()
    }
    let number = Int64(PartitionNumbers(generation.counts).number(of: partition))
    try spool.withLock { spool throws(DatabaseError) in
      let rows = try spool.connection.prepare("SELECT name, text FROM row WHERE partition = ?")
      rows.bind(1, number)
      try rows.eachRow { tables[rows.text(0)]?.insert(rows.text(1)) }
    }
    return PartitionContents(
      next: next, clock: clock, isOutdated: generation.version != generation.sink.version, tables: tables)
  }

  private static func text(_ row: PostgresRows, _ table: String, _ columns: [Substring]) -> String {
    let kind = columns.firstIndex(of: "kind").map { row.integer(Int32($0)) } ?? 0
    return zip(columns, Int32(0)...).map { name, column in
      if row.isNull(column) { return "NULL" }
      switch name {
      case "user", "recipient", "author": return row.user(column).description
      case "target" where aboutUsers[table]?.contains(kind) == true,
        "about" where aboutUsers[table]?.contains(kind) == true:
        return row.user(column).description
      case "id", "post", "newest", "target", "about": return String(hexadecimal: row.bytes(column))
      default: return texts.contains(name) ? row.text(column) : String(row.integer(column))
      }
    }.joined(separator: "|")
  }
}
