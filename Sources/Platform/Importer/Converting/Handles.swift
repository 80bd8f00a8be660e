import Social

/// Finds the users that rows name by their handles. Apps reuse handles, so one may have had several owners.
final class Handles {
  private let file: LedgerFile
  /// Most apps have none, and then need no look-ups.
  private var hasReused: Bool
  private var reusedOwners: [String: (user: String, isCertain: Bool)] = [:]

  init(_ file: LedgerFile) throws {
    self.file = file
    hasReused = try file.has("SELECT 1 FROM reused_handle")
    try file.run("CREATE TEMP TABLE claim(pseudonym TEXT, id TEXT, PRIMARY KEY (pseudonym, id)) WITHOUT ROWID")
  }

  func add(_ handle: String, of user: UserID, isDeleted: Bool) throws {
    for name in Self.spellings(of: handle) {
      let pseudonym = Pseudonym.of(key: name)
      if let other = try storedOwner(of: name), other != user.description {
        hasReused = true
        try file.run("INSERT OR IGNORE INTO reused_handle VALUES (?)", pseudonym)
      }
      try file.run("INSERT OR IGNORE INTO claim VALUES (?, ?)", pseudonym, user.description)
      try file.run("INSERT OR IGNORE INTO user VALUES (?, ?)", isDeleted ? pseudonym : name, user.description)
    }
  }

  func replace(in row: inout Row) throws {
    for (column, name, mayBeID) in Self.candidates(in: row) where !mayBeID || UserID(name)?.isNumber != true {
      if let user = try owner(of: name)?.user { row.set((column, 0), to: user) }
    }
  }

  /// A name in the row that can mean several users. Call it after all users were added.
  func ambiguity(in row: Row) throws -> (column: Column, name: String, mayBeID: Bool)? {
    try Self.candidates(in: row).first { _, name, mayBeID in
      guard let (user, isCertain) = try owner(of: name) else { return false }
      guard isCertain, mayBeID, user != name else { return !isCertain }
      return try UserID(name)?.isNumber == true || file.has("SELECT 1 FROM newly_described WHERE user = ?", name)
    }
  }

  /// The user who has a supposed id as a handle, unless it is the id in a user's row. Call it after all were added.
  func owner(ofSupposedID id: UserID) throws -> UserID? {
    guard let user = try owner(of: id.description)?.user, user != id.description else { return nil }
    let sql: StaticString = """
      SELECT 1 FROM newly_described WHERE user = ?1
      UNION ALL SELECT 1 FROM profile_content WHERE row > ?1 || char(9) AND row < ?1 || char(10)
      UNION ALL SELECT 1 FROM user WHERE id = ?1
      """
    return try file.has(sql, id.description) ? nil : UserID(user)
  }

  /// The fields that may be handles.
  static func candidates(in row: Row) -> [(column: Column, name: String, mayBeID: Bool)] {
    guard row.type != .profile else { return [] }
    var found: [(column: Column, name: String, mayBeID: Bool)] = []
    if row[.user] == nil, row[.follower] == nil, let name = row[.handle] { found.append((.user, name, false)) }
    for column in [Column.user, .follower, .target] where row.mayBeHandle(column) {
      if let name = row[column] { found.append((column, name, true)) }
    }
    return found
  }

  /// Only the users of this import can say whom its rows mean by a reused handle.
  private func owner(of handle: String) throws -> (user: String, isCertain: Bool)? {
    for name in Self.spellings(of: handle) {
      if let known = reusedOwners[name] { return known }
      guard let stored = try storedOwner(of: name) else { continue }
      guard hasReused, case let pseudonym = Pseudonym.of(key: name),
        try file.has("SELECT 1 FROM reused_handle WHERE pseudonym = ?", pseudonym)
      else { return (stored, true) }
      // Deleted users may share a handle such as `[deleted]`. Their rows stay out, whoever is meant.
      let sql: StaticString = """
        SELECT min(id) FROM claim WHERE pseudonym = ? GROUP BY pseudonym
        HAVING count(*) = 1 OR min(id IN (SELECT id FROM hidden_user))
        """
      let claimant = try file.run(sql, pseudonym)
      reusedOwners[name] = (claimant ?? stored, claimant != nil)
      return reusedOwners[name]
    }
    return nil
  }

  private func storedOwner(of name: String) throws -> String? {
    let sql: StaticString = "SELECT id FROM user WHERE handle = ?"
    return try file.run(sql, name) ?? file.run(sql, Pseudonym.of(key: name))
  }

  /// The exact spelling comes first.
  private static func spellings(of handle: String) -> [String] {
    [handle, "@" + handle.lowercased().trimmingPrefix("@")]
  }
}
