import Social

/// Compares the files with what earlier imports had, and with what the platform has.
struct HistoryCheck {
  let files: [ImportFile]
  let ledger: Ledger
  let options: ImportOptions
  /// Whether earlier imports have locked or suspended anybody.
  let hadHiddenUsers: Bool

  /// Also records these files' columns and blocks for the next import. Any question rolls that back.
  func run() throws -> [ImportPlan.Question] {
    try [checkUserColumns(), checkBlocks(), checkSimulatedUsers()].compactMap(\.self)
  }

  /// The first user whom the files would show, and whom no import has published or hidden.
  private func firstNewUser() throws -> UserID? {
    try firstUser { user in
      try ledger.isNew(user) && !ledger.privateUsers.has(user) && !ledger.hiddenUsers.has(user)
    }
  }

  private func firstUser(where matches: (UserID) throws -> Bool) throws -> UserID? {
    var found: UserID?
    for file in files where found == nil {
      try file.eachDraft(ledger) { draft, row, _ in
        guard found == nil, draft.type.publishes, row.mark == nil || draft.type == .profile else { return }
        found = try [draft.user, draft.followed].compactMap(\.self).first(where: matches)
      }
    }
    return found
  }

  // MARK: - Columns that hide users

  private func checkUserColumns() throws -> ImportPlan.Question? {
    let nested = files.flatMap(\.columns.all).filter { $0.person != nil && $0.canMark }
    let keys = ledger.roster.markKeys.union(nested.map(\.key))
    if !keys.isEmpty {
      try ledger.file.run("INSERT OR IGNORE INTO user_columns VALUES (?)", keys.sorted().joined(separator: ","))
    }
    guard !options.allowsPartial, let missing = try missingUserColumn(beside: keys), let user = try firstNewUser()
    else { return nil }
    return ImportPlan.Question(
      file: "users",
      text: "the new user \(Mistake.quoted(user.description)) may be private or banned: an earlier import had "
        + "\(missing), and this one does not. Add the file of users with that column",
      answers: [.allowPartial(if: "all new users are public, unless these files hide them")])
  }

  /// Describes a column that the export has lost. One that was replaced by another is not lost.
  private func missingUserColumn(beside keys: Set<String>) throws -> String? {
    let present = keys.union(files.flatMap(\.columns.all).filter(\.isIgnored).map(\.key))
    var last = ""
    while let list = try ledger.file.run("SELECT keys FROM user_columns WHERE keys > ? ORDER BY keys", last) {
      last = list
      let earlier = Set(list.split(separator: ",").map(String.init))
      if keys.isSubset(of: earlier), let key = earlier.subtracting(present).min() {
        return "the column \(Mistake.quoted(key))"
      }
    }
    // A new ledger, or one of release 0.5, knows only the users that are hidden.
    guard hadHiddenUsers else { return nil }
    if keys.isEmpty { return "a column that hides users" }
    let unexplained = try firstUser { user in
      try ledger.privateUsers.isLocked(user, byNoneOf: present)
        || ledger.hiddenUsers.earlierColumn(hiding: user).map(present.contains) == false
    }
    return unexplained.map { "a column that hides \(Mistake.quoted($0.description))" }
  }

  // MARK: - Blocks

  /// An imported block stays without its row. But a file that has lost old blocks may also have lost new ones.
  private func checkBlocks() throws -> ImportPlan.Question? {
    let store = ledger.file
    try store.run("CREATE TEMP TABLE missing_block(user TEXT, target TEXT, PRIMARY KEY (user, target)) WITHOUT ROWID")
    try store.run("INSERT INTO missing_block SELECT * FROM block WHERE user NOT IN gone AND target NOT IN gone")
    let repeatsBlocks = try recordBlocks()
    if !repeatsBlocks {
      guard files.contains(where: { !$0.types.isDisjoint(with: [.post, .comment, .block]) }) else { return nil }
      // The files say nothing about an account that they do not list.
      try store.run("DELETE FROM missing_block WHERE user NOT IN (SELECT user FROM newly_described)")
    }
    if options.allowsMissingBlocks {
      try store.run("DELETE FROM block WHERE (user, target) IN (SELECT user, target FROM missing_block)")
      return nil
    }
    let summary: StaticString = """
      SELECT (SELECT count(*) FROM missing_block) || ', such as “' || target || '” by “' || user || '”'
      FROM missing_block LIMIT 1
      """
    guard !options.allowsPartial, let missing = try store.run(summary) else { return nil }
    return ImportPlan.Question(
      file: "blocks",
      text: "the file may be truncated or left out. Blocks of earlier imports that are missing: \(missing)",
      answers: [.init(option: "allow-missing-blocks", value: "", meaning: "the files have all of your app's blocks")])
  }

  /// Returns whether the files repeat a block of an earlier import.
  private func recordBlocks() throws -> Bool {
    var repeatsBlocks = false
    for file in files where !file.types.isDisjoint(with: [.block, .unblock]) {
      try file.eachDraft(ledger) { draft, row, _ in
        guard draft.type == .block || draft.type == .unblock, let target = draft.targetUser?.description else { return }
        let user = draft.user.description
        try ledger.file.run("DELETE FROM missing_block WHERE user = ? AND target = ?", user, target)
        if ledger.file.changes > 0, draft.type == .block { repeatsBlocks = true }
        if draft.type == .block, row.mark == nil {
          try ledger.file.run("INSERT OR IGNORE INTO block VALUES (?, ?)", user, target)
        } else {
          try ledger.file.run("DELETE FROM block WHERE user = ? AND target = ?", user, target)
        }
      }
    }
    return repeatsBlocks
  }

  // MARK: - Simulated users

  /// The whole range counts, because `traffic` may still be running.
  private func checkSimulatedUsers() throws -> ImportPlan.Question? {
    guard !options.allowsSimulatedUsers, options.platform.hasSimulatedUsers() else { return nil }
    let shared = try firstUser { user in
      try user.isNumber && user.number <= Traffic.userCount && !ledger.isMember(user)
    }
    guard let shared else { return nil }
    return ImportPlan.Question(
      file: "users",
      text: "`traffic` or `demo` has created simulated users with ids up to \(Traffic.userCount) on this platform. "
        + "Your users, such as \(Mistake.quoted(shared.description)), would get their names, posts and followers. "
        + "Import into a new platform: stop this one, and run `up` and `import` with another --data-dir",
      answers: [.init(option: "allow-simulated-users", value: "", meaning: "real and simulated users may be merged")])
  }
}
