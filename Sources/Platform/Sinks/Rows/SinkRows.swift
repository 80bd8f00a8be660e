import Database
import Postgres
import Social

/// The tables of one sink in either store, for reading.
///
/// Queries are written once, in the SQL that SQLite and PostgreSQL have in common. Each reads one table, and is given
/// all its keys at once, because a round trip to PostgreSQL costs more than a look-up. SQLite has a file for each
/// partition, so the caller must merge the rows: add counts, sort lists and cut them.
package protocol SinkRows {
  /// Runs the query with each list of parameters, in their order. `row` also gets the number of the list.
  ///
  /// - Parameter isOwn: the first parameter is a user, and all rows are in this user's partition.
  func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void)
    throws(DatabaseError)
  /// Runs several in one round trip.
  func run(_ lookUps: [LookUp]) throws(DatabaseError)
  /// Runs `count` independent tasks. A remote store merges their look-ups, and may abort and repeat a task for this. So
  /// a task must have no effect before its last look-up.
  func interleave(_ count: Int, _ task: (Int, any SinkRows) throws(DatabaseError) -> Void) throws(DatabaseError)

  /// Whether a round trip costs more than some needless look-ups.
  var isRemote: Bool { get }
  /// Reads any number of rows in little memory.
  func scan(_ sql: String, _ row: (any ResultRow) -> Void) throws(DatabaseError)
  /// Reads the newest `limit` rows of all partitions together. The query's first column is an id, the newest first.
  func scanNewest(_ sql: String, limit: Int, _ row: (any ResultRow) -> Void) throws(DatabaseError)
  /// How far the partitions of these users are. Users of partitions without results are missing.
  func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress]
  /// For each action of a user, the digest of the first event with its id in its partition. Nil if none is stored.
  func firstDigests(forIDsOf events: [Event]) throws(DatabaseError) -> [EventDigest?]
  /// The time at which a reach ends in the search index, counted back from `time`. Nil if there are fewer texts.
  func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) throws(DatabaseError) -> Int64?
  /// At least the first `count` matches in the search index below a position.
  func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit]
}

/// The arguments of `SinkRows.lookUp`.
package struct LookUp {
  package let sql: String
  package let keys: [[any QueryValue]]
  package let isOwn: Bool
  package let row: (Int, any ResultRow) -> Void

  package init(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, row: @escaping (Int, any ResultRow) -> Void) {
    self.sql = sql
    self.keys = keys
    self.isOwn = isOwn
    self.row = row
  }
}

extension SinkRows {
  package func interleave(_ count: Int, _ task: (Int, any SinkRows) throws(DatabaseError) -> Void)
    throws(DatabaseError)
  {
    for number in 0..<count { try task(number, self) }
  }

  /// For a store whose partitions share their tables.
  package func scanNewest(_ sql: String, limit: Int, _ row: (any ResultRow) -> Void) throws(DatabaseError) {
    try scan("\(sql) LIMIT \(limit)", row)
  }

  /// Reads rows of the user in the first parameter.
  func own<Value>(_ sql: String, _ key: any QueryValue..., read: (any ResultRow) -> Value?) throws(DatabaseError)
    -> [Value]
  {
    try own(sql, each: [key], { $0 }, read: { read($1) })
  }

  /// Reads rows of all partitions.
  package func all<Value>(_ sql: String, _ key: any QueryValue..., read: (any ResultRow) -> Value?)
    throws(DatabaseError)
    -> [Value]
  {
    try all(sql, each: [key], { $0 }, read: { read($1) })
  }

  @inline(__always) func own<Key, Value>(
    _ sql: String, each keys: some Sequence<Key>, _ parameters: (Key) -> [any QueryValue],
    read: (Key, any ResultRow) -> Value?
  ) throws(DatabaseError) -> [Value] {
    try values(sql, Array(keys), isOwn: true, parameters, read)
  }

  @inline(__always) package func all<Key, Value>(
    _ sql: String, each keys: some Sequence<Key>, _ parameters: (Key) -> [any QueryValue],
    read: (Key, any ResultRow) -> Value?
  ) throws(DatabaseError) -> [Value] {
    try values(sql, Array(keys), isOwn: false, parameters, read)
  }

  /// The store is not known at compile time, so only inlining gives these functions concrete types.
  @inline(__always) private func values<Key, Value>(
    _ sql: String, _ keys: [Key], isOwn: Bool, _ parameters: (Key) -> [any QueryValue],
    _ read: (Key, any ResultRow) -> Value?
  ) throws(DatabaseError) -> [Value] {
    var values: [Value] = []
    try lookUp(sql, keys.map(parameters), isOwn: isOwn) { if let value = read(keys[$0], $1) { values.append(value) } }
    return values
  }

  /// Which of these have deleted their accounts. Others' follows of them are still there.
  func gone(among users: some Sequence<UserID>) throws(DatabaseError) -> Set<UserID> {
    Set(try own("SELECT 1 FROM gone WHERE user = ?1", each: users, { [$0] }) { user, _ in user })
  }
}

/// A parameter of a query.
package protocol QueryValue {
  var postgresType: PostgresType { get }
  /// Nil unless it is a user. A cast would take longer than many look-ups.
  var asUser: UserID? { get }
  func bind(to parameters: any SQLParameters, at number: Int32)
}

extension QueryValue {
  package var postgresType: PostgresType { .bytea }
  package var asUser: UserID? { nil }
}

extension Int64: QueryValue {
  package var postgresType: PostgresType { .bigint }
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

extension Int: QueryValue {
  package var postgresType: PostgresType { .bigint }
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, Int64(self)) }
}

extension String: QueryValue {
  package var postgresType: PostgresType { .text }
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

extension EventID: QueryValue {
  package var postgresType: PostgresType { .uuid }
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

extension UserID: QueryValue {
  package var asUser: UserID? { self }
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

extension PostID: QueryValue {
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

extension Bond.Target: QueryValue {
  package func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, self) }
}

/// A text that may have zero bytes, which PostgreSQL's type `text` cannot hold.
struct RawText: QueryValue {
  var text: String

  func bind(to parameters: any SQLParameters, at number: Int32) { parameters.bind(number, text) }
}
