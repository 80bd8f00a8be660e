import Social

/// The `Standing` of every account that the ledger, the platform or the files name.
final class Accounts {
  /// Just below the size at which the dictionary would double.
  private static let maximumCached = 98_000

  private let file: LedgerFile
  private var cache: [UserID: Standing] = [:]
  /// The facts that hold for at least one account, or did.
  private(set) var ofAnybody: Standing = []

  init(_ file: LedgerFile) throws {
    self.file = file
    try file.run("CREATE TEMP TABLE account(id TEXT PRIMARY KEY, standing INTEGER NOT NULL) WITHOUT ROWID")
    let sources: [(sql: StaticString, fact: Standing)] = [
      ("INSERT INTO account SELECT id, ? FROM member", .isMember),
      (
        "REPLACE INTO account SELECT id, ? | ifnull(standing, 0) FROM private_user LEFT JOIN account USING (id)",
        .wasLocked
      ),
      (
        "REPLACE INTO account SELECT id, ? | ifnull(standing, 0) FROM hidden_user LEFT JOIN account USING (id)",
        .wasSuspended
      ),
      (
        """
        REPLACE INTO account SELECT id, ? | ifnull(standing, 0) FROM suspension LEFT JOIN account USING (id)
        WHERE json_extract(event, '$.type') = 'suspend'
        """, .hasSuspension
      ),
    ]
    for (sql, fact) in sources {
      try file.run(sql, number: fact.rawValue)
      if file.changes > 0 { ofAnybody.insert(fact) }
    }
  }

  func standing(of user: UserID) throws -> Standing {
    if let known = cache[user] { return known }
    if cache.count >= Self.maximumCached { cache.removeAll(keepingCapacity: true) }
    let stored = try file.integer("SELECT standing FROM account WHERE id = ?", user.description)
    let standing = Standing(rawValue: stored ?? 0)
    cache[user] = standing
    return standing
  }

  func isHidden(_ user: UserID) throws -> Bool {
    try !ofAnybody.isDisjoint(with: .hidden) && standing(of: user).isHidden
  }

  func add(_ facts: Standing, to user: UserID) throws {
    ofAnybody.formUnion(facts)
    try change(user) { $0.union(facts) }
  }

  func remove(_ facts: Standing, from user: UserID) throws { try change(user) { $0.subtracting(facts) } }

  private func change(_ user: UserID, _ transform: (Standing) -> Standing) throws {
    let old = try standing(of: user)
    guard case let new = transform(old), new != old else { return }
    cache[user] = new
    try file.run("INSERT OR REPLACE INTO account VALUES (?, ?)", user.description, number: new.rawValue)
  }

  /// Something of this user is published, so a later export may delete the account.
  func noteMember(_ user: UserID) throws {
    guard try !standing(of: user).contains(.isMember) else { return }
    try add(.isMember, to: user)
    try file.run("INSERT OR IGNORE INTO member VALUES (?)", user.description)
  }

  /// Returns a function that gives the next page of the accounts with any of these facts, and none at the end.
  func pages(withAnyOf facts: Standing) -> () throws -> [UserID] {
    var last = ""
    return { [file] in
      let sql: StaticString = "SELECT id FROM account WHERE id > ? AND standing & ? ORDER BY id LIMIT 2000"
      let names = try file.all(sql, last, number: facts.rawValue)
      last = names.last ?? last
      return names.compactMap { UserID($0) }
    }
  }

  func forEach(withAnyOf facts: Standing, _ body: (UserID, Standing) throws -> Void) throws {
    let next = pages(withAnyOf: facts)
    while case let users = try next(), !users.isEmpty {
      for user in users { try body(user, standing(of: user)) }
    }
  }
}
