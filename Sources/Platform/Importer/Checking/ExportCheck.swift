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
    return try aboutPrivacy + aboutLostColumns() + aboutOpenIDs()
  }

  private var aboutPrivacy: [Question] {
    let publishes = files.contains { $0.liveTypes.contains(where: \.publishes) }
    guard publishes, !options.mapping.isAllPublic, !ledger.accounts.ofAnybody.contains(.statesPrivacy) else {
      return []
    }
    let text = "no file says who is private. Add the users, with a column that is mapped to is_private"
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

  /// Without such a column, the rows that it has kept out so far would be published.
  private func aboutLostColumns() throws -> [Question] {
    let shapes = files.flatMap(\.mapper.shapes)
    var questions: [Question] = []
    for type in EventType.allCases where type.publishes {
      let marks = shapes.filter { $0.type == type }.flatMap(\.marks).filter { $0.rule.field.belongs(to: type) }
      let keys = Set(marks.map(\.column.name.columnKey))
      for key in try ledger.file.all("SELECT key FROM mark_column WHERE type = ?", type.rawValue) {
        guard !keys.contains(key), let file = files.first(where: { $0.liveTypes.contains(type) }) else { continue }
        if options.mapping.lines.contains(where: { $0.meaning == .ignore && $0.isAbout(column: key) }) {
          try ledger.file.run("DELETE FROM mark_column WHERE type = ? AND key = ?", type.rawValue, key)
          continue
        }
        let text =
          "the column could hide a \(type.rowName) in an earlier import, and is missing. Export the file with it"
        questions.append(Question(file.name, column: key, text, answers: [.ignoring(key, if: "it hides nothing now")]))
      }
      // Every import states privacy anew.
      for (column, rule) in marks where rule.field != .userIsPrivate && (rule.field != .isPrivate || type != .profile) {
        try ledger.file.run("INSERT OR IGNORE INTO mark_column VALUES (?, ?)", type.rawValue, column.name.columnKey)
      }
    }
    return questions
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
