import Social

/// A table of results. Its definition in both stores, its text for `verify`, and its part in the deletion of an account
/// all come from this.
package struct ResultTable: Sendable {
  package enum Content: Sendable {
    case user, id, post, kind, number, text
    /// A user in rows of these kinds, and otherwise a post.
    case target(userKinds: Set<Int64>)
    /// A text that is ordered by its bytes.
    case key
    /// A text that may have zero bytes.
    case rawText

    /// Users have no type in SQLite, so that it converts neither numbers nor names.
    fileprivate var types: (sqlite: String, postgres: String) {
      switch self {
      case .user, .target: ("", "bytea")
      case .id: ("BLOB", "uuid")
      case .post: ("BLOB", "bytea")
      case .kind: ("INTEGER", "smallint")
      case .number: ("INTEGER", "bigint")
      case .text: ("TEXT", "text")
      case .key: ("TEXT", "text COLLATE \"C\"")
      case .rawText: ("TEXT", "bytea")
      }
    }
  }

  package enum Owner: Sendable {
    /// The user in the column `user`. The rows go with the account.
    case account
    /// The same, but the rows outlast the account.
    case userForGood
    case partition
    /// They are counts, to which all partitions add.
    case everybody
  }

  package let name: String
  package let columns: [(name: String, content: Content)]
  package let owner: Owner
  /// Deletes the rows of the users in the table `given`.
  package let postgresRemoval: String
  package let sqliteSchema: String
  package let postgresSchema: String

  /// - Parameters:
  ///   - key: nil if the stores define the table themselves.
  ///   - postgresRemoval: needed if counts depend on the rows. In SQLite, triggers keep them.
  init(
    _ name: String, _ columns: KeyValuePairs<String, Content>, optional: Set<String> = [], key: String?,
    postgresKey: String? = nil, owner: Owner = .account, fillFactor: Int = 100, postgresRemoval: String? = nil
  ) {
    var sqlite = ""
    var postgres = ""
    for (column, content) in columns {
      let constraint = optional.contains(column) ? "" : " NOT NULL"
      sqlite += "\(column) \(content.types.sqlite)\(constraint), "
      postgres += "\(column) \(content.types.postgres)\(constraint), "
    }
    if let key {
      sqliteSchema = "CREATE TABLE \(name)(\(sqlite)PRIMARY KEY (\(key))) WITHOUT ROWID;"
      postgresSchema =
        "CREATE TABLE \(name)(\(postgres)PRIMARY KEY (\(postgresKey ?? key))) WITH (fillfactor = \(fillFactor));"
    } else {
      sqliteSchema = ""
      postgresSchema = ""
    }
    self.name = name
    self.columns = columns.map { (name: $0.key, content: $0.value) }
    self.owner = owner
    self.postgresRemoval = postgresRemoval ?? "DELETE FROM \(name) t USING given g WHERE t.user = g.user"
  }

  /// The target of a bond.
  static let bondTarget = Content.target(
    userKinds: Set([Bond.Kind.follow, .mute, .block, .lock, .acceptance, .dismissal].map(\.rawValue)))

  /// The tables that all sinks have. `ended` and `amend` are for `Precedence`.
  static let common: [ResultTable] = [
    ResultTable("gone", ["user": .user], key: "user", owner: .userForGood),
    ResultTable(
      "ended", ["user": .user, "kind": .kind, "target": bondTarget, "stamp": .number], key: "user, kind, target"),
    ResultTable(
      "amend", ["user": .user, "id": .id, "stamp": .number, "text": .text, "attachments": .text],
      optional: ["text", "attachments"], key: "user, id"),
    ResultTable("aside", ["slot": .number, "offset": .number], key: nil, owner: .partition),
    ResultTable("unknown", ["type": .text, "first": .number, "n": .number], key: nil, owner: .partition),
    ResultTable("skip", ["offset": .number], key: nil, owner: .partition),
  ]

  /// The search index. Its first column is the expression that gives SQLite's `place` in PostgreSQL.
  package static let documents = ResultTable(
    "doc",
    ["time<<20": .number, "offset": .number, "user": .user, "id": .id, "about": .post, "text": .text, "terms": .key],
    key: nil)
}

/// Kinds in SQL, such as `kind = \(post: .share)`. A partial index needs the number in the statement itself.
extension DefaultStringInterpolation {
  mutating func appendInterpolation(post kind: TimelineTables.PostKind) { appendInterpolation(kind.rawValue) }
  mutating func appendInterpolation(tally kind: TimelineTables.TallyKind) { appendInterpolation(kind.rawValue) }
  mutating func appendInterpolation(barrier kind: TimelineTables.BarrierKind) { appendInterpolation(kind.rawValue) }
  mutating func appendInterpolation(target kind: ModerationTables.TargetKind) { appendInterpolation(kind.rawValue) }
  mutating func appendInterpolation(bond kind: Bond.Kind) { appendInterpolation(kind.rawValue) }
  mutating func appendInterpolation(told kind: NotificationTables.Kind) { appendInterpolation(kind.rawValue) }
}
