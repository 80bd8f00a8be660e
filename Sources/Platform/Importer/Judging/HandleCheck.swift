import Social

/// Finds the handles that would go to the wrong user. Any text is a valid id, so an unknown handle would become a new,
/// public user: a block would protect nobody, and a private user's posts would be published.
struct HandleCheck {
  private let files: [ImportFile]
  private let ledger: Ledger
  /// Those of this import's users and authors. If it has none, those of earlier imports.
  private var idForms: Set<IDForm>

  init(_ files: [ImportFile], _ ledger: Ledger) throws {
    self.files = files
    self.ledger = ledger
    idForms = Set(files.flatMap(\.idForms))
    guard idForms.isEmpty else { return }
    let users = try ledger.file.statement("SELECT id FROM member UNION ALL SELECT id FROM hidden_user")
    defer { users.reset() }
    while try users.step() { idForms.insert(IDForm(users.text(0))) }
  }

  func questions() throws -> [ImportPlan.Question] {
    let ambiguous = try files.filter(\.mayNameHandles).compactMap(questionAboutHandle)
    guard ambiguous.isEmpty else { return ambiguous }
    return try files.compactMap { try questionAboutProtection(in: $0) ?? questionAboutAuthor(in: $0) }
  }

  private func questionAboutHandle(in file: ImportFile) throws -> ImportPlan.Question? {
    var question: ImportPlan.Question?
    try file.eachRow { row, line in
      guard question == nil, let (meaning, name, mayBeID) = try ledger.handles.ambiguity(in: row) else { return }
      question = ImportPlan.Question(
        file: file.source.name,
        text: "line \(line): \(Mistake.quoted(name)) can mean more than one user. "
          + "Export the users' ids in a column \(meaning.names[0])")
      let column = file.columns.all.first { $0.place?.column == meaning && $0.place.map(row.hasValue) == true }
      guard mayBeID, let column else { return }
      question?.answers = [
        .init(option: "column", value: "\(column.name)=\(meaning.names[0])", meaning: "the column has only ids")
      ]
    }
    return question
  }

  private func questionAboutProtection(in file: ImportFile) throws -> ImportPlan.Question? {
    let types: Set<EventType> = [.block, .mute, .unfollow, .accountDeleted]
    guard !file.types.isDisjoint(with: types) else { return nil }
    var text: String?
    try file.eachDraft(ledger) { draft, row, line in
      guard types.contains(draft.type), row.mark == nil else { return }
      for user in [draft.user, draft.targetUser].compactMap(\.self) where text == nil {
        var start: String { "line \(line): \(Mistake.quoted(user.description))" }
        if try ledger.handles.owner(ofSupposedID: user) != nil {
          text =
            "\(start) is a handle in a column of ids, so this row would have no effect. Export ids, or name "
            + "the columns with handles “user” and “target”. "
        } else if try mayBeUnknownHandle(user, in: file) {
          text = "\(start) may be a handle, because it is unlike the users' ids. This row would then have no effect. "
        }
      }
    }
    return text.map { .init(file: file.source.name, text: $0 + Self.advice) }
  }

  private func questionAboutAuthor(in file: ImportFile) throws -> ImportPlan.Question? {
    // With a roster, every author needs a row anyway.
    guard ledger.roster.isEmpty, !ledger.privateUsers.isEmpty || !ledger.hiddenUsers.isEmpty,
      file.types != [.profile], file.mayNameHandles || file.idForms != [.number]
    else { return nil }
    // If the hidden users' handles are known, another name is a guest's.
    let unnamed: StaticString = """
      SELECT 1 FROM private_user WHERE id NOT IN (SELECT id FROM user)
      UNION ALL SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM user)
      """
    let lacksHandles = try ledger.file.has(unnamed)
    var text: String?
    try file.eachDraft(ledger) { draft, row, line in
      guard text == nil, draft.type.publishes, row.mark == nil, !draft.user.isNumber else { return }
      if let owner = try ledger.handles.owner(ofSupposedID: draft.user) {
        guard try ledger.privateUsers.has(owner) || ledger.hiddenUsers.has(owner) else { return }
      } else {
        guard lacksHandles, try mayBeUnknownHandle(draft.user, in: file) else { return }
      }
      text = "line \(line): \(Mistake.quoted(draft.user.description)) may be a handle of a private or banned user. "
    }
    return text.map { .init(file: file.source.name, text: $0 + "Export ids. " + Self.advice) }
  }

  private static let advice: String = "If it is an id, add its row to the users"

  private func mayBeUnknownHandle(_ user: UserID, in file: ImportFile) throws -> Bool {
    let form = IDForm(user.description)
    guard form != .number, !idForms.isEmpty, idForms.isDisjoint(with: [form, .word]) else { return false }
    return try !ledger.isKnown(user) && !ledger.hiddenUsers.has(user) && !file.columns.options.platform.isActive(user)
  }
}
