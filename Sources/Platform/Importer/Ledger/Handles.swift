import Social

/// Finds the users that rows name by their handles. A handle belongs to its owner in the newest export that has it.
final class Handles {
  private let file: LedgerFile
  private let accounts: Accounts

  init(_ file: LedgerFile, _ accounts: Accounts) throws {
    self.file = file
    self.accounts = accounts
    try file.run("CREATE TEMP TABLE claim(pseudonym TEXT, id TEXT, PRIMARY KEY (pseudonym, id)) WITHOUT ROWID")
  }

  /// Of a deleted user's handle, the ledger keeps only a hash.
  func add(_ handle: String, of user: UserID) throws {
    let isDeleted = try !accounts.standing(of: user).isDisjoint(with: [.isDeleted, .isGone])
    for name in Self.spellings(of: handle) {
      let pseudonym = Pseudonym.of(key: name)
      try file.run("INSERT OR IGNORE INTO claim VALUES (?, ?)", pseudonym, user.description)
      try file.run("INSERT OR REPLACE INTO user VALUES (?, ?)", isDeleted ? pseudonym : name, user.description)
    }
  }

  /// Fills in the ids of the users that the row names only by their handles. Call it after all users were added.
  func resolve(_ row: inout Row) throws {
    for (handle, id) in [(Field.userHandle, Field.user), (.targetHandle, .target)] {
      guard row[id] == nil, let name = row[handle] else { continue }
      let owners = try owners(of: name)
      guard let owner = owners.first else { throw Mistake("\(handle.title): no user has the handle \(name.quoted)") }
      // Deleted users may share a handle such as `[deleted]`. Their rows stay out, whoever is meant.
      guard try owners.count == 1 || owners.allSatisfy({ try accounts.standing(of: $0).isHidden }) else {
        throw Mistake("\(handle.title): several users have the handle \(name.quoted). Export their ids as \(id.title)")
      }
      row.set(id, to: owner.description)
    }
  }

  func owners(of handle: String) throws -> [UserID] {
    let names = Self.spellings(of: handle)
    for name in names {
      let claims = try file.all("SELECT id FROM claim WHERE pseudonym = ?", Pseudonym.of(key: name))
      if !claims.isEmpty { return claims.compactMap { UserID($0) } }
    }
    for name in names {
      let sql: StaticString = "SELECT id FROM user WHERE handle = ?"
      let stored = try file.run(sql, name) ?? file.run(sql, Pseudonym.of(key: name))
      if let user = stored.flatMap({ UserID($0) }) { return [user] }
    }
    return []
  }

  /// The exact spelling comes first.
  private static func spellings(of handle: String) -> [String] {
    [handle, "@" + handle.lowercased().trimmingPrefix("@")]
  }
}
