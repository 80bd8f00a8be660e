import Social

/// The followers of private accounts whom an earlier import has accepted, and who have no row in this one. Many apps
/// delete the row when a follower is removed.
final class MissingFollowers {
  private let file: LedgerFile
  private(set) var isEmpty = true

  init(_ file: LedgerFile) throws {
    self.file = file
    try file.run(
      "CREATE TEMP TABLE missing_follower(owner TEXT, guest TEXT, unfollow TEXT, PRIMARY KEY (owner, guest)) WITHOUT ROWID"
    )
    try file.run("CREATE TEMP TABLE followed(owner TEXT PRIMARY KEY) WITHOUT ROWID")
  }

  /// Begins with all imported followers. Those whom the owner has accepted on the platform are in no export.
  func load(from platform: PlatformState, _ users: PrivateUsers) throws {
    try PlatformState.forAll(platform.eachAcceptance) { acceptance in
      guard let guest = acceptance.other, try users.has(acceptance.user) else { return }
      let time = acceptance.id.milliseconds
      let follow = Draft.id(ofFollowBy: guest, of: acceptance.user, at: time)
      guard time == 0 || follow.bits.low == acceptance.id.bits.low else { return }
      isEmpty = false
      let id = EventID(milliseconds: time, random: (follow.bits.high, ~follow.bits.low))
      let insert = try file.statement("INSERT OR IGNORE INTO missing_follower VALUES (?, ?, ?)")
      insert.bind(1, acceptance.user.description)
      insert.bind(2, guest.description)
      insert.bind(3, String(decoding: Event.imported(id, guest, .unfollow(acceptance.user)).json, as: UTF8.self))
      try insert.run()
    }
  }

  func noteRow(of guest: UserID, following owner: UserID) throws {
    guard !isEmpty else { return }
    try file.run("DELETE FROM missing_follower WHERE owner = ? AND guest = ?", owner.description, guest.description)
    try file.run("INSERT OR IGNORE INTO followed VALUES (?)", owner.description)
  }

  /// Call it after the last row. Returns their number and an example, or nil if none is missing.
  func finish() throws -> String? {
    // The files say nothing about an account that they never name.
    try file.run(
      "DELETE FROM missing_follower WHERE guest IN gone OR owner NOT IN followed AND owner NOT IN newly_private")
    return try file.run(
      """
      SELECT (SELECT count(*) FROM missing_follower) || ', such as “' || guest || '” of “' || owner || '”'
      FROM missing_follower LIMIT 1
      """)
  }

  func remove(through undone: UndoneBonds) throws {
    let unfollows = try file.statement("SELECT unfollow FROM missing_follower")
    defer { unfollows.reset() }
    while try unfollows.step() { _ = try undone.add(Event(json: Array(unfollows.text(0).utf8))) }
  }
}
