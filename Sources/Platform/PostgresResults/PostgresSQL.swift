import Database
import Postgres
import Sinks
import Social
import Synchronization

/// Builds statements for PostgreSQL.
enum PostgresSQL {
  /// For every connection. All statements are look-ups by keys, and a plan that reads whole tables while they are small
  /// would stay in use when they are large. The log can restore lost commits, so none waits for the disk. Citus
  /// cannot plan without the parameters, and its workers plan each statement again.
  static let settings = """
    SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off;
    SET enable_material = off; SET enable_memoize = off; SET jit = off; SET max_parallel_workers_per_gather = 0;
    SELECT set_config('plan_cache_mode', CASE WHEN EXISTS (SELECT FROM pg_extension WHERE extname = 'citus')
      THEN 'force_custom_plan' ELSE 'force_generic_plan' END, false);
    SET synchronous_commit = off; SET lock_timeout = '3s';
    SET statement_timeout = '10s'; SET idle_in_transaction_session_timeout = '5s';
    SET default_transaction_isolation = 'read committed'; SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1;
    SET tcp_keepalives_count = 3; SET tcp_user_timeout = 5000
    """

  /// For erasure. Nothing repeats its commits once it is reported as done, so they wait for the disk.
  static let erasureSettings = "SET statement_timeout = 0; SET lock_timeout = '60s'; SET synchronous_commit = local"

  /// Makes our SQL fit: PostgreSQL needs quotes around `user` and `offset`, and has no `INDEXED BY`. `?1` becomes the
  /// column `p1`. With a schema, each table after `FROM` is in it.
  static func dialect(_ sql: String, schema: String? = nil) -> String {
    var out = [UInt8]()
    var rest = sql.utf8[...]
    var previous = ""
    func isInWord(_ byte: UInt8) -> Bool { (97...122).contains(byte | 0x20) || (48...57).contains(byte) || byte == 95 }
    while let start = rest.firstIndex(where: isInWord) {
      out += rest[..<start]
      let end = rest[start...].firstIndex { !isInWord($0) } ?? rest.endIndex
      let word = String(decoding: rest[start..<end], as: UTF8.self)
      rest = rest[end...]
      if word == "INDEXED" || previous == "INDEXED" {
        previous = word == "BY" || word == "INDEXED" ? "INDEXED" : ""
        continue
      }
      if out.last == UInt8(ascii: "?") { out[out.count - 1] = UInt8(ascii: "p") }
      if let schema, previous == "FROM", out.last == 32, rest.first != UInt8(ascii: "(") { out += "\(schema).".utf8 }
      out += (word == "user" || word == "offset" ? "\"\(word)\"" : word).utf8
      previous = word
    }
    return String(decoding: out + rest, as: UTF8.self)
  }

  /// Makes a statement that ends with an `INSERT` fit for Citus, which sends a wrong text to its worker if the `WITH`
  /// names a table. `sql` follows the first table of a `WITH`.
  static func insertingWithin(_ sql: String) -> String {
    guard sql.hasPrefix(",") else { return sql }
    var depth = 0
    for place in sql.indices {
      depth += sql[place] == "(" ? 1 : sql[place] == ")" ? -1 : 0
      if depth == 0, sql[place...].hasPrefix("INSERT") {
        return "\(sql[..<place]), inserted AS (\(sql[place...])) SELECT 1"
      }
    }
    return sql
  }

  /// A table with a column for each array parameter.
  static func unnest(_ types: [PostgresType]) -> String {
    "unnest(\(types.enumerated().map { "$\($0 + 1)::\($1.name)[]" }.joined(separator: ", ")))"
  }
}

/// Collects parameters: each becomes an array, with an element for each time that it is set.
final class ParameterArrays: BinaryParameters {
  private(set) var arrays: [PostgresArray]

  init(_ types: [PostgresType]) { arrays = types.map { PostgresArray(of: $0) } }

  func bind(_ parameter: Int32, _ bytes: UnsafeRawBufferPointer) { arrays[Int(parameter) - 1].append(bytes) }
  func bindNull(_ parameter: Int32) { arrays[Int(parameter) - 1].append(nil) }
}

/// Parameters for PostgreSQL. A user has the same bytes as in the id of a post.
protocol BinaryParameters: SQLParameters {}

extension BinaryParameters {
  func bind(_ parameter: Int32, _ value: Int64) { withUnsafeBytes(of: value.bigEndian) { bind(parameter, $0) } }
  func bind(_ parameter: Int32, _ user: UserID) { user.withStoredBytes { bind(parameter, $0) } }

  func bind(_ parameter: Int32, _ value: String) {
    var value = value
    value.withUTF8 { bind(parameter, UnsafeRawBufferPointer($0)) }
  }
}

extension PostgresRows: ResultRow {
  package func user(_ column: Int32) -> UserID { UserID(stored: bytes(column)) ?? .nobody }
}

extension PostgresQuery {
  private struct Shape: Hashable {
    var sql: String
    var schema: String?
    var types: [PostgresType]

    /// `OFFSET 0` keeps the planner from turning the loop over the keys into another join.
    var text: String {
      """
      SELECT found.*, key_number - 1 FROM \(PostgresSQL.unnest(types)) WITH ORDINALITY
        AS keys(\(types.indices.map { "p\($0 + 1), " }.joined())key_number),
        LATERAL (\(PostgresSQL.dialect(sql, schema: schema)) OFFSET 0) AS found
      """
    }
  }

  /// There are some dozen for each generation.
  private static let texts = Mutex<[Shape: String]>([:])

  /// See `SinkRows.lookUp`. All keys need one statement.
  static func lookUp(_ sql: String, in schema: String?, _ keys: [[any QueryValue]]) -> PostgresQuery {
    let types = keys.first?.map(\.postgresType) ?? []
    let parameters = ParameterArrays(types)
    for key in keys {
      for (index, value) in key.enumerated() { value.bind(to: parameters, at: Int32(index) + 1) }
    }
    let shape = Shape(sql: sql, schema: schema, types: types)
    let query = texts.withLock { texts in
      if let known = texts[shape] { return known }
      texts[shape] = shape.text
      return shape.text
    }
    return PostgresQuery(query, parameters.arrays.map(\.bytes))
  }
}

extension PostgresRows {
  /// For a row from `lookUp`.
  var keyNumber: Int { Int(integer(columnCount - 1)) }
}
