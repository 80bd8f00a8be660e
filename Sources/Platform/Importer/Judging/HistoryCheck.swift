import Social

/// Compares the files with the blocks of earlier imports, and with the platform's simulated users.
struct HistoryCheck {
  let files: [ImportFile]
  let ledger: Ledger
  let options: ImportOptions

  /// Also records these files' blocks for the next import. Any question rolls that back.
  func run() throws -> [ImportPlan.Question] {
    try [checkBlocks(), checkSimulatedUsers()].compactMap(\.self)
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

  private func checkSimulatedUsers() throws -> ImportPlan.Question? {
    guard !options.allowsSimulatedUsers, options.platform.hasSimulatedUsers() else { return nil }
    guard let newcomer = try firstUser(where: { try !ledger.isMember($0) }) else { return nil }
    return ImportPlan.Question(
      file: "users",
      text: "`traffic` or `demo` has created simulated users on this platform. "
        + "Your users, such as \(Mistake.quoted(newcomer.description)), would see their posts, or share their ids. "
        + "Import into a new platform: stop this one, and run `up` and `import` with another --data-dir",
      answers: [.init(option: "allow-simulated-users", value: "", meaning: "real and simulated users may be mixed")])
  }
}
