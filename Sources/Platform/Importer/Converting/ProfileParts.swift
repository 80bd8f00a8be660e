import Primitives
import Social

/// Decides what an empty field in a user's row means.
///
/// It removes what an earlier import has stored from the same row with the same columns,
/// unless another file of this import has a value. Otherwise it changes nothing.
struct ProfileParts {
  /// The ledger has a bit for each of them, in this order.
  private static let removable: [(field: ProfileField, column: Column)] = [
    (.name, .name), (.picture, .picture), (.bio, .bio),
  ]

  private let file: LedgerFile
  private let age: ExportAge
  private let isRepeated: Bool
  /// Whether imports have stored names that the ledger does not know.
  private let lacksNames: Bool

  init(_ ledger: Ledger, _ age: ExportAge) throws {
    self.age = age
    file = ledger.file
    isRepeated = try ledger.knows("imported")
    lacksNames = try ledger.file.lacksUnnamedPosts || ledger.knows("inherited")
  }

  /// Call it for all users' rows before the first becomes an event.
  static func note(_ row: Row, of user: UserID, in file: LedgerFile) throws {
    try file.run(
      "INSERT INTO newly_described VALUES (?1, ?2) ON CONFLICT DO UPDATE SET parts = parts | ?2", user.description,
      number: bits { row[$0.column] != nil })
  }

  /// The parts for the row's event. Nil if it needs none.
  func parts(_ given: [ProfileField: String], of event: Event, _ row: Row, in source: ImportFile) throws
    -> [ProfileField: String]?
  {
    let user = event.user.description
    let filled = Self.bits { given[$0.field] != nil }
    let key = "\(user)\t\(event.id)\t\(Self.bits { row.has($0.column) })\(row.has(.handle) ? "h" : "")"
    try recordVersion(given, key: key, in: source)
    var parts = given
    if isRepeated {
      let living = try file.run("SELECT parts FROM newly_described WHERE user = ?", user).flatMap { Int64($0) } ?? 0
      let earlier = try file.run("SELECT parts FROM described WHERE row = ?", key).flatMap { Int64($0) } ?? 0
      for (bit, part) in Self.removable.enumerated() where earlier & ~living & 1 << bit != 0 { parts[part.field] = "" }
    }
    if filled != 0 {
      try file.run(
        "INSERT INTO described VALUES (?1, ?2) ON CONFLICT DO UPDATE SET parts = parts | ?2", key, number: filled)
    }
    guard parts.isEmpty else { return parts }
    // An event needs a part. An empty name would replace the name that another file has given.
    let named: StaticString = "SELECT 1 FROM described WHERE row > ?1 || char(9) AND row < ?1 || char(10) AND parts & 1"
    return try lacksNames || file.has(named, user) ? nil : [.name: ""]
  }

  /// Throws if a newer file had other values in the same row. The user may have removed the older ones.
  private func recordVersion(_ given: [ProfileField: String], key: String, in source: ImportFile) throws {
    var hash = ContentHash()
    for field in ProfileField.allCases {
      hash.add((given[field] ?? "").utf8)
      hash.add(0xff)
    }
    let version = String(hash.value, radix: 36)
    let differing: StaticString = "SELECT exported FROM profile_content WHERE row = ? AND hash <> ?"
    if let other = try file.run(differing, key, version).flatMap({ Int64($0) }), try age.isOlder(source, than: other) {
      throw Mistake("a newer file has given the user another profile, which stays. " + ExportAge.advice)
    }
    let sql: StaticString = """
      INSERT INTO profile_content VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET hash = ?2, exported = max(exported, ?3)
      """
    try file.run(sql, key, version, number: source.firstExported)
  }

  private static func bits(_ isSet: ((field: ProfileField, column: Column)) -> Bool) -> Int64 {
    removable.enumerated().reduce(0) { isSet($1.element) ? $0 | 1 << $1.offset : $0 }
  }
}
