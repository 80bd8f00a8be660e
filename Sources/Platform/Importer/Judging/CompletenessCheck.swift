import Social

/// Looks for signs that the export has lost something that hides rows: a file, a column, or a file's last lines.
struct CompletenessCheck {
  let files: [ImportFile]
  let emptyFiles: [String]
  let ledger: Ledger
  let options: ImportOptions

  /// For files that were read without a question.
  func questions() throws -> [ImportPlan.Question] {
    var questions = options.meanings.questions(about: files, allowsPartial: options.allowsPartial)
    if questions.isEmpty { questions = options.meanings.questionsAboutUnlistedColumns(files) }
    if !options.allowsPartial { questions += try aboutUnusedOptions + aboutEmptyFiles + aboutTruncation() }
    if !options.allowsPublishing { questions += aboutDroppedColumns }
    return try questions + aboutForgottenRules() + aboutMissingRows()
  }

  /// The ledger's note that an option has given the column a meaning such as `hidden`.
  static func fact(thatHidesRows column: FileColumn, of file: ImportFile) -> String {
    "hides \(file.columns.usualType?.rowName ?? "row")\t\(column.key)"
  }

  private func rowType(of file: String) -> EventType? { options.types[file] ?? FileName(file).type }

  private var aboutUnusedOptions: [ImportPlan.Question] {
    let columns = files.flatMap(\.columns.all)
    let unusedRules = (options.publicValues + files.flatMap(\.columns.ruled).flatMap(\.rules)).filter { rule in
      !columns.contains { column in
        column.key == rule.column && (column.ruledTypes.isEmpty || rule.type.map(column.ruledTypes.contains) != false)
      }
    }
    let unusedNames = options.names.addedMarks.filter { name in
      !columns.contains { $0.key == name || $0.isInner && $0.key.hasSuffix(name) }
    }
    func question(_ option: String, _ text: String) -> ImportPlan.Question {
      .init(file: option, text: text, answers: [.allowPartial(if: "it is about another part of the export")])
    }
    let texts = Set(unusedRules.map { "no \($0.type?.rowName ?? "file") has a column \(Mistake.quoted($0.column))" })
    return texts.sorted().map { question("--public", $0) }
      + unusedNames.map { question("--column", "no file has a column \(Mistake.quoted($0))") }
  }

  /// A column such as `category_id` raises no question by itself, although an earlier import has filtered by it.
  private func aboutForgottenRules() throws -> [ImportPlan.Question] {
    let ruled = Set(files.flatMap(\.columns.ruled).map(\.key))
    var questions: [ImportPlan.Question] = []
    for file in files {
      for column in file.columns.all where column.place == nil && !column.isIgnored && !ruled.contains(column.key) {
        let prefix = Withdrawal.fact(thatIsPublic: "", in: column.key)
        let hadRule = try ledger.file.has("SELECT 1 FROM fact WHERE instr(text, ?) = 1", prefix)
        guard try hadRule || ledger.knows(Self.fact(thatHidesRows: column, of: file)) else { continue }
        questions.append(
          ImportPlan.Question(
            file: file.source.name,
            text:
              "an earlier import filtered by \(Mistake.quoted(column.name)). Repeat its --public, --column or --columns",
            answers: [.init(option: "column", value: "\(column.name)=ignore", meaning: "the column hides nothing")]))
      }
    }
    return questions
  }

  /// JSON is exempt, because it may omit the members that hide nothing.
  private var aboutDroppedColumns: [ImportPlan.Question] {
    files.compactMap { file -> ImportPlan.Question? in
      let present = files.filter { !$0.types.isDisjoint(with: file.types) }.flatMap(\.columns.all).map(\.key)
      guard !file.isJSON, let key = file.formerMarks.subtracting(present).min() else { return nil }
      return ImportPlan.Question(
        file: file.source.name,
        text: "it lacks the column \(Mistake.quoted(key)), which hid some of its rows in an earlier import. "
          + "Export it with that column",
        answers: [.init(option: "allow-publish", value: "", meaning: "all that these files show as public is public")])
    }
  }

  private var aboutEmptyFiles: [ImportPlan.Question] {
    let names = emptyFiles + files.filter(\.types.isEmpty).map(\.source.name)
    return names.filter { rowType(of: $0)?.protects != false || FileName($0).hidingWord != nil }.map {
      ImportPlan.Question(
        file: $0,
        text: "it has no rows, but may be the file that says what is hidden. "
          + "Export it again, or leave it out if its table is empty")
    }
  }

  private func aboutTruncation() throws -> [ImportPlan.Question] {
    let hidesAnything = !ledger.privateUsers.isEmpty || files.contains { $0.hasMarks || $0.types.contains(.block) }
    let suspects = try files.filter { file in
      guard file.end == .openID else { return file.end == .open }
      return try hidesAnything && !endsHarmlessly(file)
    }
    return suspects.map { file in
      let advice = file.isJSON ? "" : ", or end its last line with a line break if that line is complete"
      return ImportPlan.Question(file: file.source.name, text: "it may be truncated. Export it again" + advice)
    }
  }

  /// A shortened id in a like, or in a follow of a public account, lets nobody read more.
  private func endsHarmlessly(_ file: ImportFile) throws -> Bool {
    guard file.types == [.follow] else { return file.types == [.like] }
    var followed: UserID?
    try file.eachDraft(ledger) { draft, _, _ in followed = draft.followed }
    return try followed.map(ledger.privateUsers.has) == false
  }

  /// Reads the files again, because a row may name its user by a handle that a later file explains.
  private func aboutMissingRows() throws -> [ImportPlan.Question] {
    let followers = ledger.missingFollowers
    let names = emptyFiles + files.map(\.source.name)
    let hasFollows = files.contains { $0.types.contains(.follow) } || names.contains { rowType(of: $0) == .follow }
    if hasFollows, !ledger.privateUsers.isEmpty, !options.allowsPartial || options.removesMissingFollowers {
      try followers.load(from: options.platform, ledger.privateUsers)
    }
    var questions: [ImportPlan.Question] = []
    for file in files {
      let checksAuthors = !ledger.roster.isEmpty && !file.types.isDisjoint(with: [.post, .comment])
      guard checksAuthors || !followers.isEmpty && file.types.contains(.follow) else { continue }
      if let question = try crossCheck(file) { questions.append(question) }
    }
    guard let missing = try followers.finish(), !options.removesMissingFollowers else { return questions }
    let question = ImportPlan.Question(
      file: "follows", text: "imported followers of private accounts are no longer in the files: \(missing)",
      answers: [
        .init(option: "remove-missing-followers", value: "", meaning: "your app has removed them"),
        .allowPartial(if: "the files have only some follows, and these followers may keep reading"),
      ])
    return questions + [question]
  }

  private func crossCheck(_ file: ImportFile) throws -> ImportPlan.Question? {
    var question: ImportPlan.Question?
    try file.eachDraft(ledger) { draft, row, line in
      if let owner = draft.followed, row.mark?.weight != .doubtful {
        try ledger.missingFollowers.noteRow(of: draft.user, following: owner)
      }
      guard question == nil, row.mark == nil, draft.type == .post || draft.type == .comment,
        let source = try ledger.roster.source(lacking: draft.user), try !ledger.hiddenUsers.has(draft.user)
      else { return }
      question = ImportPlan.Question(
        file: source,
        text: "it has no row for \(Mistake.quoted(draft.user.description)), the author in line \(line) of "
          + "\(file.source.name), who may be private or banned. Export all users",
        answers: [.allowPartial(if: "users without a row are public")])
    }
    return question
  }
}
