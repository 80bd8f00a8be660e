import Social

/// The second reading, of the files that need it. It finds the rows whose rejection would leave something visible, and
/// what the export takes back. It needs the survey of all files.
struct RowCheck {
  let files: [ImportFile]
  let ledger: Ledger
  let withdrawal: Withdrawal
  let options: ImportOptions

  func questions() throws -> [Question] {
    if has(.delete) { try collectAuthors() }
    let refusesNewcomers = !options.allowsSimulatedUsers && options.platform.hasSimulatedUsers()
    var questions: [Question] = []
    for file in files {
      let protects = file.counts.contains { Self.mustNotFail($0.type) }
      let editsMayHide = file.hasMarkedRows && file.has(EventType.edit)
      guard protects || editsMayHide || refusesNewcomers || withdrawal.isConcerned(with: file) else { continue }
      do {
        try file.eachRow { row in
          try check(row, in: file)
          if refusesNewcomers { try refuseNewcomer(row) }
        }
      } catch let question as Question {
        if question.file == nil { return [question] }
        questions.append(question)
      }
    }
    return questions.isEmpty ? try withdrawal.questions() : questions
  }

  private func has(_ type: EventType) -> Bool { files.contains { $0.has(type) } }

  /// The survey has checked the users' rows.
  private static func mustNotFail(_ type: EventType) -> Bool { type.protects && type != .profile || type == .mute }

  private func check(_ written: Row, in file: ImportFile) throws {
    var row = written
    let isProtection = !row.isMarked && Self.mustNotFail(row.type)
    do {
      // Apps often remove the author from a deleted post.
      do { try ledger.handles.resolve(&row) } catch is Mistake where row.isMarked {}
      if isProtection { try checkProtection(file.draft(row), in: file) }
      try withdrawal.examine(row, in: file)
    } catch let mistake as Mistake {
      guard isProtection || row.deletedBy != nil && (row.type == .post || row.type == .comment) else { return }
      throw Question(file.name, line: row.line, "\(mistake.reason). The line hides something, so correct or remove it")
    }
    if row.type == .edit, let column = row.hiddenBy {
      throw Question(
        file.name, line: row.line, column: column.name, "an edit cannot hide its post. Mark the post's row")
    }
  }

  private func checkProtection(_ draft: Draft, in file: ImportFile) throws {
    // Otherwise a wrong time becomes 0, which any later `unblock` or `follow` would overrule.
    if draft.type == .unfollow || draft.type == .block && has(.unblock) { _ = try file.id(of: draft) }
    if draft.type.hasTarget { _ = try draft.event(EventID(atLeast: 0), about: nil) }
    for user in [draft.user, draft.target].compactMap(\.self) {
      guard try ledger.accounts.standing(of: user).isEmpty,
        try ledger.handles.owners(of: user.description).contains(where: { $0 != user })
      else { continue }
      throw Mistake("\(user.description.quoted) is a handle in a column of ids. Map it to user_handle or target_handle")
    }
    if draft.type == .delete, let about = draft.about { try checkDeletion(of: about, by: draft.user) }
  }

  // MARK: - Rows of the type `delete`

  private func collectAuthors() throws {
    try ledger.file.run("CREATE TEMP TABLE author(id TEXT, user TEXT, kind INTEGER, PRIMARY KEY (id, kind))")
    for file in files where file.has(EventType.post) || file.has(EventType.comment) {
      try file.eachRow { written in
        var row = written
        do { try ledger.handles.resolve(&row) } catch is Mistake { return }
        guard !row.isMarked, let draft = try? file.draft(row), let own = draft.own else { return }
        let sql: StaticString = "INSERT OR IGNORE INTO author VALUES (?, ?, ?)"
        try ledger.file.run(sql, own.id, draft.user.description, number: own.kind.rawValue)
      }
    }
  }

  private func checkDeletion(of app: AppID, by user: UserID) throws {
    guard try !ledger.posts.isHidden(app) else { return }
    if let author = try author(of: app) {
      if author != user.description { throw Mistake("user_id: must be the author, \(author.quoted)") }
    } else if app.kind == .post, try author(of: AppID(app.id, .comment)) != nil {
      throw Mistake("post_id: only a comment has this id. Name it in comment_id")
    }
  }

  private func author(of app: AppID) throws -> String? {
    try ledger.posts.post(app)?.author.description
      ?? ledger.file.run("SELECT user FROM author WHERE id = ? AND kind = ?", app.id, number: app.kind.rawValue)
  }

  // MARK: - Simulated users

  private func refuseNewcomer(_ written: Row) throws {
    var row = written
    do { try ledger.handles.resolve(&row) } catch is Mistake { return }
    guard row.type.publishes, !row.isMarked, let user = try? Draft.actor(of: row),
      try ledger.accounts.standing(of: user).isDisjoint(with: [.isMember, .wasSuspended])
    else { return }
    throw Question(
      nil,
      "`traffic` or `demo` has created simulated users on this platform. "
        + "Your users, such as \(user.description.quoted), would see their posts, or share their ids. "
        + "Import into a new platform: stop this one, and run `up` and `import` with another --data-dir",
      answers: [.init("allow-simulated-users", if: "real and simulated users may be mixed")])
  }
}
