import Social

/// What the columns of an import's files mean. A dry run writes them to a table, which the user corrects and gives back.
///
/// A line does for one file what `--column` and `--public` do for all.
package struct ColumnMeanings: Sendable {
  struct Entry: Sendable {
    /// Empty for all files.
    var file: String
    var column: String
    /// One of the usual names, `ignore`, `?`, or nothing.
    var meaning: String
    /// The values of the rows to import. None if the column selects no rows.
    var publicValues: [String] = []
    /// The rows for which these values hold. Nil for all.
    var type: EventType?
    var remark = ""

    /// Whether the meaning is another than the name has by itself.
    var renames: Bool { !["", "?"].contains(meaning) && ColumnNames.plain(meaning) != ColumnNames.plain(column) }
    var isCorrection: Bool { renames && meaning != "ignore" || !publicValues.isEmpty }
    var hidesRows: Bool { ColumnNames.usual[meaning]?.column.isMark == true }
  }

  var entries: [Entry] = []

  package init() {}

  // MARK: - Using them

  func applied(to general: ImportOptions, for file: String) -> ImportOptions {
    var options = general
    for entry in places(for: file).map({ entries[$0] }) {
      if entry.renames { _ = options.names.add(entry.column, meaning: entry.meaning) }
      guard !entry.publicValues.isEmpty else { continue }
      options.takeOnly(entry.publicValues, of: (entry.type.map { $0.rowName + ":" } ?? "") + entry.column)
    }
    return options
  }

  /// Asks about lines that miss their file or column, as after a rename. Their rows would be published unfiltered.
  func questions(about files: [ImportFile], allowsPartial: Bool) -> [ImportPlan.Question] {
    entries.indices.filter { entries[$0].isCorrection || entries[$0].hidesRows }.compactMap { index in
      let entry = entries[index]
      let column = Mistake.quoted(entry.column)
      let key = ColumnNames.plain(entry.column)
      let holders = files.filter { file in file.columns.all.contains { $0.key == key } }
      let siblings = holders.filter { $0.columns.usualType == FileName(entry.file).type }
      let unexplained = siblings.first { file in
        !places(for: file.source.name).contains { ColumnNames.plain(entries[$0].column) == key }
      }
      if entry.isCorrection, let file = unexplained {
        return ImportPlan.Question(
          file: file.source.name,
          text: "--columns explains \(column) for \(entry.file), but not for this file. "
            + "Add a line for it, or leave “file” empty so that the line applies to all files")
      }
      let isUsed = holders.contains { places(for: $0.source.name).contains(index) }
      guard !isUsed, !allowsPartial, entry.isCorrection || siblings.isEmpty else { return nil }
      return ImportPlan.Question(
        file: "--columns",
        text: "this import has no \(entry.file.isEmpty ? "file" : entry.file) with a column \(column). "
          + "Correct or remove that line",
        answers: [.allowPartial(if: "it is about another part of the export")])
    }
  }

  /// A table that was cut off may have lost the rule that hides rows, so it needs a line for each unknown column.
  func questionsAboutUnlistedColumns(_ files: [ImportFile]) -> [ImportPlan.Question] {
    if entries.isEmpty { return [] }
    return files.flatMap { file -> [ImportPlan.Question] in
      let listed = Set(places(for: file.source.name).map { ColumnNames.plain(entries[$0].column) })
      let unlisted = file.columns.all.filter { !listed.contains($0.key) && !$0.isInner }
      return unlisted.filter { $0.place == nil && !$0.isIgnored && $0.rules.isEmpty }.map { column in
        ImportPlan.Question(
          file: "--columns",
          text: "it has no line for \(Mistake.quoted(column.name)) of \(file.source.name). Add that line",
          answers: [.init(option: "column", value: "\(column.name)=ignore", meaning: "the column hides nothing")])
      }
    }
  }

  /// The entries for a file, the general ones first. The next export may be in another folder.
  private func places(for file: String) -> [Int] {
    func base(_ path: String) -> String? { path.split(separator: "/").last?.lowercased() }
    var own = entries.indices.filter { entries[$0].file == file }
    if own.isEmpty { own = entries.indices.filter { base(entries[$0].file) == base(file) } }
    return entries.indices.filter { entries[$0].file.isEmpty } + own
  }

  // MARK: - Collecting them

  mutating func add(_ columns: FileColumns, _ summary: ImportPlan.File, _ questions: [ImportPlan.Question]) {
    let uses = Dictionary(summary.columns.map { ($0.name, $0.use) }) { first, _ in first }
    for column in columns.all {
      let question = questions.first { $0.file == summary.name && $0.column == column.name }
      var entry = Entry(
        file: summary.name, column: column.name, meaning: columns.options.names.meaning(of: column.name))
      guard !column.isInner || entry.renames || question != nil || !column.rules.isEmpty else { continue }
      entry.remark = question?.text ?? uses[column.name].flatMap(\.self) ?? "not imported"
      if question != nil { entry.meaning = "?" }
      if column.rules.isEmpty { entries.append(entry) }
      for rule in column.rules {
        entry.publicValues = rule.values
        entry.type = rule.type
        entries.append(entry)
      }
    }
  }

  /// Adds the columns of a file that cannot be read before they are explained.
  mutating func add(header: [String], of file: String, _ options: ImportOptions) {
    let names = options.meanings.applied(to: options, for: file).names
    for column in header where !column.isEmpty {
      let meaning = names.meaning(of: column)
      entries.append(Entry(file: file, column: column, meaning: meaning.isEmpty ? "?" : meaning))
    }
  }
}

extension ColumnNames {
  /// The usual name for a column, or `ignore`. Empty if it is unknown.
  fileprivate func meaning(of name: String) -> String {
    isIgnored(name) ? "ignore" : self[name].map { $0.column.names[$0.rank] } ?? ""
  }
}
