import Social

/// Finds the rows that would publish something by going to the wrong user, or by being rejected. It needs the survey of
/// all files.
struct RowCheck {
  let files: [ImportFile]
  let ledger: Ledger

  func questions() throws -> [ImportPlan.Question] {
    let aboutHandles = try HandleCheck(files, ledger).questions()
    guard aboutHandles.isEmpty else { return aboutHandles }
    if has(.delete) { try collectAuthors() }
    // A block with a wrong time gets the time 0, so any `unblock` would end it.
    let types: Set<EventType> = has(.unblock) ? [.delete, .edit, .unfollow, .block] : [.delete, .edit, .unfollow]
    return try files.filter { !$0.types.isDisjoint(with: types) }.compactMap { file -> ImportPlan.Question? in
      var question: ImportPlan.Question?
      try file.eachDraft(ledger) { draft, row, line in
        guard question == nil, types.contains(draft.type), let reason = try fault(of: draft, row, in: file) else {
          return
        }
        question = .brokenProtection(in: file.source.name, line: line, reason)
      }
      return question
    }
  }

  private func has(_ type: EventType) -> Bool { files.contains { $0.types.contains(type) } }

  private func collectAuthors() throws {
    try ledger.file.run("CREATE TEMP TABLE author(id TEXT, user TEXT, kind INTEGER, PRIMARY KEY (id, kind))")
    for file in files where !file.types.isDisjoint(with: [.post, .comment]) {
      try file.eachDraft(ledger) { draft, _, _ in
        guard let (id, kind) = draft.own, try !ledger.isHidden(id, kind) else { return }
        try ledger.file.run(
          "INSERT OR IGNORE INTO author VALUES (?, ?, ?)", id, draft.user.description, number: kind.rawValue)
      }
    }
  }

  private func fault(of draft: Draft, _ row: Row, in file: ImportFile) throws -> String? {
    switch draft.type {
    case .delete:
      let sql: StaticString = "SELECT user FROM author WHERE id = ? ORDER BY kind = ? DESC"
      guard let about = draft.about, try !ledger.isHidden(about.id, about.kind),
        let author = try ledger.post(about.id, about.kind)?.author.description
          ?? ledger.file.run(sql, about.id, number: about.kind.rawValue), author != draft.user.description
      else { return nil }
      return "user_id: must be the author, \(Mistake.quoted(author))"
    case .edit:
      guard let mark = row.mark, [.visibility, .privacy, .isPrivate].contains(mark.column.place?.column),
        let about = draft.about, try !ledger.isHidden(about.id, about.kind)
      else { return nil }
      return "\(mark.column.name): an edit cannot hide its post. Mark the post's own row"
    default:
      guard row.mark == nil else { return nil }
      do throws(Mistake) { try file.requirePast(file.time(of: row) ?? 0) } catch { return error.reason }
      return nil
    }
  }
}
