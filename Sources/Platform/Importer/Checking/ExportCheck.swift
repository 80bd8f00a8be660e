import Primitives
import Social

/// Compares the surveyed files with what the user has stated, now and in earlier imports.
struct ExportCheck {
  let files: [ImportFile]
  let ledger: Ledger
  let options: ImportOptions

  /// Also records the columns that can hide rows. Any question rolls that back.
  func questions() throws -> [Question] {
    let missing = aboutMissingColumns
    guard missing.isEmpty else { return missing }
    var questions = aboutPrivacy
    for type in EventType.allCases where type.publishes {
      questions += try aboutUnevenColumns(of: type) + aboutLostColumns(of: type)
      try recordMarks(of: type)
    }
    return try questions + aboutOpenIDs()
  }

  private var aboutPrivacy: [Question] {
    let publishes = files.contains { $0.liveTypes.contains(where: \.publishes) }
    guard publishes, !ledger.accounts.ofAnybody.contains(.statesPrivacy) else { return [] }
    let text = "no file says who is private. Add the users, with a column that is mapped to is_private"
    if ledger.accounts.ofAnybody.contains(.wasLocked) {
      return [Question(nil, text + ". An earlier import has private accounts, so --all-public does not apply")]
    }
    guard !options.mapping.isAllPublic else { return [] }
    return [Question(nil, text, answers: [.init("all-public", if: "your app has no private accounts")])]
  }

  private var aboutMissingColumns: [Question] {
    options.mapping.lines.filter(\.needsColumn).flatMap { line -> [Question] in
      let named = files.filter { line.isAbout(file: $0.name) }
      let lacking = named.filter { file in !file.mapper.columns.all.contains { line.isAbout(column: $0.name) } }
      let origin = line.number.map { "line \($0) of \(options.mapping.name)" } ?? "an option"
      if line.file.isEmpty ? lacking.count == named.count : named.isEmpty {
        let text = "\(origin) maps this column, but no file\(line.file.isEmpty ? "" : " named \(line.file)") has it"
        return [Question(nil, column: line.column, text + ". Add that file, or correct the mapping")]
      }
      // A file without rows publishes nothing, and in JSON it has no columns either.
      return lacking.filter { !line.file.isEmpty && !$0.counts.isEmpty }.map { file in
        let text = "the column is missing, but \(origin) maps it. Export the file with it"
        return Question(file.name, line: file.mapper.columns.all.first?.line, column: line.column, text)
      }
    }
  }

  /// The columns that can hide rows of a type. Those that lock accounts are checked for each user instead.
  private func marks(of type: EventType) -> [(column: Column, rule: MarkRule)] {
    files.flatMap(\.mapper.shapes).filter { $0.type == type }.flatMap(\.marks).filter { _, rule in
      rule.field.belongs(to: type) && rule.field != .userIsPrivate && (rule.field != .isPrivate || type != .profile)
    }
  }

  /// A file without a column that its siblings have would publish all its rows.
  private func aboutUnevenColumns(of type: EventType) -> [Question] {
    let columns = Dictionary(marks(of: type).map { ($0.column.name.columnKey, $0.column.name) }) { first, _ in first }
    return files.filter { $0.liveTypes.contains(type) }.flatMap { file in
      let ignored = options.mapping.lines.filter { $0.meaning == .ignore && $0.isAbout(file: file.name) }
      let known = Set(file.mapper.columns.all.map(\.name.columnKey) + ignored.map(\.column.columnKey))
      let text =
        "the column can hide a \(type.rowName) in another file, and is missing. Export the file with it. "
        + "If it hides nothing here, map it to ignore for this file in the mapping of --columns"
      return columns.filter { !known.contains($0.key) }.values.sorted().map { name in
        Question(file.name, line: file.mapper.columns.all.first?.line, column: name, text)
      }
    }
  }

  /// Without such a column, the rows that it has kept out so far would be published.
  private func aboutLostColumns(of type: EventType) throws -> [Question] {
    guard let file = files.first(where: { $0.liveTypes.contains(type) }) else { return [] }
    let present = files.flatMap(\.mapper.shapes).filter { $0.type == type }.flatMap(\.marks)
    let keys = Set(present.filter { $0.rule.field.belongs(to: type) }.map(\.column.name.columnKey))
    var questions: [Question] = []
    for recorded in try ledger.file.all("SELECT name FROM mark_column WHERE type = ?", type.rawValue) {
      guard !keys.contains(recorded.columnKey) else { continue }
      if options.mapping.lines.contains(where: { $0.meaning == .ignore && $0.isAbout(column: recorded) }) {
        try ledger.file.run("DELETE FROM mark_column WHERE type = ? AND key = ?", type.rawValue, recorded.columnKey)
        continue
      }
      // Release 0.6 recorded names without their punctuation.
      let name = Field(documented: recorded)?.title ?? recorded
      let text = "the column could hide a \(type.rowName) in an earlier import, and is missing. Export the file with it"
      questions.append(Question(file.name, column: name, text, answers: [.ignoring(name, if: "it hides nothing now")]))
    }
    return questions
  }

  private func recordMarks(of type: EventType) throws {
    for (key, marks) in Dictionary(grouping: marks(of: type), by: \.column.name.columnKey) {
      let insert = try ledger.file.statement("INSERT OR REPLACE INTO mark_column VALUES (?, ?, ?)")
      insert.bind(1, type.rawValue)
      insert.bind(2, key)
      insert.bind(3, marks[0].column.name)
      try insert.run()
      guard type == .post || type == .comment else { continue }
      let deletes = marks.allSatisfy(\.rule.field.deletes)
      try ledger.posts.settleRows(leftOutBy: key, type == .post ? .post : .comment, areDeleted: deletes)
    }
  }

  /// A shortened id names another user or post. In a like, or a follow of a public account, that publishes nothing.
  private func aboutOpenIDs() throws -> [Question] {
    let hidesUsers = !ledger.accounts.ofAnybody.isDisjoint(with: Standing.locked.union(.hidden))
    let hidesAnything = hidesUsers || ledger.posts.hasHidden || files.contains { $0.has(EventType.block) }
    return try files.compactMap { file -> Question? in
      guard let row = file.rowWithOpenID, row.type != .like else { return nil }
      guard hidesAnything || file.mapper.shapes.contains(where: { !$0.marks.isEmpty }) else { return nil }
      if let followed = (try? file.draft(row))?.followed, try !ledger.accounts.standing(of: followed).isLocked {
        return nil
      }
      return .truncation(of: file, row)
    }
  }

  /// A hash of the files and of all that the user has stated about them.
  var digest: String {
    var hash = ContentHash()
    let parts = files.map { "\($0.name.lastPathStep) \($0.digest) \($0.settings)" }.sorted()
    let mapping = Mapping.table(of: options.mapping.lines.map { ($0, "") })
    hash.add("\(parts) \(mapping) \(options.times) \(options.removesMissingFollowers)".utf8)
    return String(hash.value, radix: 16)
  }
}
