import Social

/// Decides what an empty field in a user's row means.
///
/// It removes what an earlier import has stored from the same row, unless another file of this import has a value.
/// Otherwise it changes nothing.
struct ProfileParts {
  /// The ledger has a bit for each of them, in this order.
  private static let removable: [(field: ProfileField, column: Column)] = [
    (.name, .name), (.picture, .picture), (.bio, .bio),
  ]

  private let file: LedgerFile
  private let isRepeated: Bool

  init(_ ledger: Ledger) throws {
    (file, isRepeated) = (ledger.file, try ledger.knows("imported"))
    try file.run("CREATE TEMP TABLE newly_described(event TEXT PRIMARY KEY, parts INTEGER NOT NULL) WITHOUT ROWID")
  }

  /// The parts for the row's event. Nil if it needs none.
  func parts(_ given: [ProfileField: String], of event: Event, _ row: Row) throws -> [ProfileField: String]? {
    let key = "\(event.user)\t\(event.id)"
    var parts = given
    let bits = Self.removable.indices.reduce(Int64(0)) { given[Self.removable[$1].field] == nil ? $0 : $0 | 1 << $1 }
    if isRepeated {
      try file.run(
        "INSERT INTO newly_described VALUES (?1, ?2) ON CONFLICT DO UPDATE SET parts = parts | ?2", key, number: bits)
      let sql: StaticString =
        "SELECT d.parts & ~n.parts FROM described d JOIN newly_described n USING (event) WHERE event = ?"
      let earlier = try file.run(sql, key).flatMap { Int64($0) } ?? 0
      for (bit, part) in Self.removable.enumerated() where earlier & 1 << bit != 0 && row.isBlank(part.column) {
        parts[part.field] = ""
      }
    }
    if bits != 0 {
      try file.run(
        "INSERT INTO described VALUES (?1, ?2) ON CONFLICT DO UPDATE SET parts = parts | ?2", key, number: bits)
    }
    guard parts.isEmpty else { return parts }
    // An event needs a part. An empty name would replace the name that another file has given.
    return try mayHaveName(event.user) ? nil : [.name: ""]
  }

  private func mayHaveName(_ user: UserID) throws -> Bool {
    let named: StaticString =
      "SELECT 1 FROM described WHERE event > ?1 || char(9) AND event < ?1 || char(10) AND parts & 1"
    // Release 0.3 did not note the parts.
    return try file.has(named, user.description)
      || file.lacksUnnamedPosts && file.has("SELECT 1 FROM member WHERE id = ?", user.description)
  }
}
