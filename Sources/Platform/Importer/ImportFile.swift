import Social

/// A file of an import, with what can be known only from all its rows.
final class ImportFile {
  let source: ImportSource
  let columns: FileColumns
  /// When its rows were exported, as far as the file's own time tells. Unix milliseconds.
  let exported: Int64
  /// The same, but a copy of files that were imported before has the time of its original.
  var firstExported: Int64
  private(set) var digest = FileDigest()
  /// The forms of the ids that its users and authors have.
  private(set) var idForms: Set<IDForm> = []
  private var layout: Layout
  private var times: TimeReader
  private(set) var isJSON = false
  private(set) var hasMarks = false
  private(set) var types: Set<EventType> = []
  private(set) var end = FileEnd.complete
  /// Whether one of its comments has a `post_id`. Otherwise their `parent_id` means a post.
  private(set) var namesPosts = false
  /// Whether one of them has no `parent_id`. Otherwise those on a post have the post there.
  private(set) var omitsParents = false
  /// Whether it has a column for that.
  private(set) var namesParents = false
  /// Whether a row without attachments means that its post has none. JSON leaves empty members out.
  private(set) var statesAttachments = false
  /// The keys of the columns by which earlier imports left out posts that this file would publish.
  private(set) var formerMarks: Set<String> = []
  private(set) var mayNameHandles = false
  /// The hidden lines that delete nothing, because the file may be an older export.
  var sparedLines: Set<Int> = []
  private var secondUserID: FileColumn?
  /// Whether it would publish a user whom a newer file has marked.
  private var isOutdated = false

  /// Nil if the file is empty.
  init?(_ source: ImportSource, _ options: ImportOptions, _ times: TimeReader) throws {
    guard let layout = try Layout(of: source, options) else { return nil }
    self.source = source
    self.layout = layout
    self.times = times
    columns = FileColumns(source.name, options)
    exported = min(source.modified ?? .max, options.now)
    firstExported = exported
  }

  func reader() -> RowReader { RowReader(source, columns, layout) }

  /// Reads the well-formed rows again.
  func eachRow(_ body: (Row, _ line: Int) throws -> Void) throws {
    let reader = reader()
    while let rows = try reader.next() {
      for (line, found) in rows {
        if var fields = try? found.get(), let row = try? columns.row(&fields) { try body(row, line) }
      }
    }
  }

  /// Reads the valid rows again, with ids in place of handles. Call it after all files were surveyed.
  func eachDraft(_ ledger: Ledger, _ body: (Draft, Row, _ line: Int) throws -> Void) throws {
    try eachRow { written, line in
      var row = written
      try ledger.handles.replace(in: &row)
      if let draft = try? Draft(row, in: self) { try body(draft, row, line) }
    }
  }

  /// Reads all rows. The ledger learns the handles, and the hidden users and posts.
  func survey(into plan: inout ImportPlan, _ ledger: Ledger, among others: [FileName]) throws {
    var (survey, reader) = try read(ledger)
    // An object that lacks a member has `NULL` there. That is known only once another object has had the member.
    if isJSON, !columns.ruled.isEmpty { (survey, reader) = try read(ledger) }
    statesAttachments = isJSON || columns.all.contains { $0.place?.column == .attachments }
    secondUserID = survey.secondUserID
    times.settleOrder()
    layout.nulls = reader.evidence.nulls.isEmpty ? reader.evidence.nullsInWords : reader.evidence.nulls
    var notes = survey.notes
    if isOutdated { notes.append("users whom a newer file has marked stay private or hidden. Export it again") }
    plan.files.append(survey.summary(format: isJSON ? "json" : layout.dialect.rawValue))
    plan.notes += notes.map { "\(source.name): \($0)" }
    plan.questions += survey.questions(among: others)
    guard !layout.rivals.isEmpty else { return }
    let answers = ([layout.dialect] + layout.rivals).map {
      ImportPlan.Answer(
        option: "format", value: "\(source.name)=\($0.rawValue)",
        meaning: isJSON ? $0.explanationForJSON : $0.explanation)
    }
    plan.questions.append(
      .init(file: source.name, text: "its quotes or backslashes can be read in several ways", answers: answers))
  }

  /// With the wrong one of two ids, another user would be hidden, and get the profile.
  func questionAboutUserID(among files: [ImportFile]) -> ImportPlan.Question? {
    guard let column = secondUserID else { return nil }
    let others = files.filter { $0.columns.usualType != .profile }.compactMap(\.columns.ofUser)
    // Other rows show which id counts, if they use the same name.
    if column.place(for: .profile) != nil, others.contains(where: { $0.key == column.key }) { return nil }
    return ImportPlan.Question(
      file: source.name, text: "its users have an id and another \(Mistake.quoted(column.name))",
      answers: [
        .init(option: "column", value: "\(column.name)=user_id", meaning: "other rows name users by \(column.name)"),
        .init(option: "column", value: "\(column.name)=ignore", meaning: "they name them by id"),
      ], column: column.name)
  }

  private func read(_ ledger: Ledger) throws -> (FileSurvey, RowReader) {
    var survey = FileSurvey(source.name, columns)
    let reader = reader()
    digest = FileDigest()
    var last: Result<[Field], Mistake>?
    while let rows = try reader.next() {
      isJSON = reader.evidence.isJSON
      last = rows.last?.fields ?? last
      for (line, found) in rows {
        do {
          var fields = try found.get()
          let row = try columns.row(&fields)
          survey.add(row, fields, line: line)
          digest.add(row, fields)
          try learn(from: row, fields, ledger)
        } catch let mistake as Mistake { survey.addBroken(line: line, mistake) }
      }
    }
    if reader.evidence.hasOpenArray {
      end = .open
    } else if !layout.endsWithLineBreak, let last {
      end = judgeEnd(unterminated: last)
    }
    return (survey, reader)
  }

  private func judgeEnd(unterminated line: Result<[Field], Mistake>) -> FileEnd {
    guard var fields = try? line.get(), let row = try? columns.row(&fields) else {
      // The line is rejected, but more may be missing.
      return columns.usualType?.protects == false ? .complete : .open
    }
    return isJSON ? .complete : FileEnd(unterminated: row, fields, columns)
  }

  /// Throws if a row that protects somebody would be rejected.
  private func checkProtection(_ row: Row) throws(Mistake) {
    guard let type = row.type, type.protects, type != .profile, row.mark == nil else { return }
    do throws(Mistake) {
      let draft = try Draft(row, in: self)
      if type.hasTarget { _ = try draft.event(EventID(atLeast: 0), about: nil) }
    } catch {
      var mistake = error
      mistake.typeName = type.rawValue
      throw mistake
    }
  }

  private func learn(from row: Row, _ fields: [Field], _ ledger: Ledger) throws {
    if let type = row.type { types.insert(type) }
    try checkProtection(row)
    if !mayNameHandles { mayNameHandles = !Handles.candidates(in: row).isEmpty }
    if row.type == .profile || row.type?.publishes == true && row[.user] != nil && !row.mayBeHandle(.user),
      let user = try? Draft.actor(of: row)
    {
      idForms.insert(IDForm(user.description))
    }
    // A time that begins with its year says nothing about the order of day and month.
    if let time = Draft.time(of: row), !time.utf8.prefix(4).allSatisfy({ (48...57).contains($0) }) {
      _ = try? times.milliseconds(time)
    }
    if row.type == .comment, row[.post] != nil {
      namesPosts = true
      omitsParents = omitsParents || row[.parent] == nil
      namesParents = namesParents || row.has(.parent)
    }
    try learnPrivacy(from: row, fields, ledger)
    if let mark = row.mark {
      hasMarks = true
      if let (id, kind) = try Draft.ownID(of: row) {
        try ledger.hide(id, kind)
        if mark.weight > .doubtful { try ledger.noteMark(of: id, kind, by: mark.column, exported: exported) }
      }
      if row.type == .profile { try hide(Draft.actor(of: row), by: mark, ledger) }
      if let user = row.user(describedBy: mark.column) { try hide(user, by: mark, ledger) }
    } else if row.type?.publishes == true {
      if let (id, kind) = try? Draft.ownID(of: row) {
        if try ledger.hasMark(of: id, kind, newerThan: exported) { try ledger.hide(id, kind) }
        if let key = try ledger.column(excluding: id, kind) { formerMarks.insert(key) }
      }
      for field in fields where field.column.person != nil && field.column.canMark {
        if let user = row.user(describedBy: field.column) {
          try show(user, by: [field], ledger)
        }
      }
    }
    guard row.type == .profile, let user = try? Draft.actor(of: row) else { return }
    if let handle = row[.handle] {
      try ledger.handles.add(handle, of: user, isDeleted: row.mark?.weight == .deleted || ledger.deletions.has(user))
    }
    try ledger.roster.add(user, fields, in: self)
    try ProfileParts.note(row, of: user, in: ledger.file)
    if row.mark == nil { try show(user, by: fields, ledger) }
  }

  private func hide(_ user: UserID, by mark: Mark, _ ledger: Ledger) throws {
    try ledger.hiddenUsers.hide(user, by: mark)
    try ledger.noteMark(of: user, exported: exported)
  }

  /// Ends what an earlier import has said, but only for a row that has the column that said it.
  private func show(_ user: UserID, by fields: [Field], _ ledger: Ledger) throws {
    guard let key = try ledger.hiddenUsers.earlierColumn(hiding: user),
      fields.contains(where: { $0.column.key == key }), try mayPublish(user, ledger)
    else { return }
    try ledger.hiddenUsers.show(user)
  }

  private func mayPublish(_ user: UserID, _ ledger: Ledger) throws -> Bool {
    if try ledger.hasMark(of: user, newerThan: exported) {
      isOutdated = true
      return false
    }
    // A file's time proves nothing: copying renews it, and the ledger may be lost.
    if !columns.options.allowsPublishing { try ledger.keepHidden(user) }
    return columns.options.allowsPublishing
  }

  private func learnPrivacy(from row: Row, _ fields: [Field], _ ledger: Ledger) throws {
    guard let type = row.type, type.publishes else { return }
    let users = ledger.privateUsers
    func user(of column: FileColumn) throws(Mistake) -> UserID? {
      type == .profile ? try Draft.actor(of: row) : row.user(describedBy: column)
    }
    for lock in row.locks {
      guard let user = try user(of: lock.column) else { continue }
      try users.lock(user, by: lock.column)
      try ledger.noteMark(of: user, exported: exported)
    }
    for field in fields where field.column.canMark || field.column.isIgnored {
      guard !field.isNested, let user = try? user(of: field.column), try users.wasLocked(user, by: field.column) else {
        continue
      }
      if Mark(field, of: type) == nil, try mayPublish(user, ledger) { try users.unlock(user) }
    }
  }

  /// Unix milliseconds. Nil if the row has no time.
  func time(of row: Row) throws(Mistake) -> Int64? {
    guard let text = Draft.time(of: row) else { return nil }
    do throws(TimeReader.Fault) { return max(0, try times.milliseconds(text)) } catch {
      let problem =
        error == .ambiguous
        ? "could have the day or the month first. Say which with --dates dmy or --dates mdy"
        : "is no time that can be read. Write it like 2021-03-05 15:04:05 or 2021-03-05T15:04:05+01:00"
      throw Mistake("created_at: \(Mistake.quoted(text)) \(problem)")
    }
  }

  /// Unix milliseconds. Nil unless the row has a time in a column such as `deleted_at`.
  func deletionTime(of row: Row) -> Int64? {
    guard let mark = row.mark, mark.weight == .deleted, Mark.isTime(mark.value) else { return nil }
    // A reader learns the order of day and month from what it reads.
    var reader = times
    return try? reader.milliseconds(mark.value)
  }

  /// Unix milliseconds. Nil unless the digest has a time in the past.
  var lastChange: Int64? {
    var reader = times
    guard !digest.lastChange.isEmpty, let time = try? reader.milliseconds(digest.lastChange) else { return nil }
    return time > 0 && time <= columns.options.now ? time : nil
  }

  func requirePast(_ time: Int64) throws(Mistake) {
    if time > columns.options.now + 5 * 60_000 { throw Mistake("created_at: is in the future. Is --time-zone right?") }
  }

  /// The post or comment that a row is about.
  func reference(of draft: Draft) -> Draft.Reference? {
    guard draft.type == .comment, let about = draft.about else { return draft.about }
    if let parent = draft.parent, parent != draft.own?.id, omitsParents || parent != about.id {
      return (parent, .comment, .parent)
    }
    return namesPosts ? about : (about.id, .post, about.column)
  }
}
