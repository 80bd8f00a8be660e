import Libc
import Social

/// Notices that an export does not say who is private, or has lost a column that hid rows in an earlier import.
///
/// One platform may get exports from several sources. Two imports have the same source if they share a trait: a user,
/// a folder apart from its digits, or the other columns of their users.
struct LostColumnCheck {
  let files: [ImportFile]
  let ledger: Ledger
  let options: ImportOptions
  /// Whether earlier imports have locked or suspended anybody.
  let hadHiddenUsers: Bool

  private static let types: [EventType] = [.profile, .post, .comment, .follow]

  /// Also records these files' columns for the next import. Any question rolls that back.
  func run(into plan: inout ImportPlan) throws {
    let hasHistory = try hadHiddenUsers || ledger.file.has("SELECT 1 FROM source_columns")
    let hiding = Self.types.filter { type in
      !keys(hiding: type).isEmpty && (type == .profile || files.contains { $0.types.contains(type) && $0.hasMarks })
    }
    let needsStatement = !statesPrivacy && !options.isAllPublic && !options.allowsPartial
    guard hasHistory || !hiding.isEmpty || needsStatement else { return }
    try collectTraits()
    if !options.allowsPartial {
      if let question = try questionAboutNewUsers(needsStatement: needsStatement) { plan.questions.append(question) }
      if hasHistory, !options.allowsPublishing {
        plan.questions += try Self.types.dropFirst().compactMap(question(about:))
      }
    }
    for type in hiding {
      try ledger.file.run(
        "INSERT OR IGNORE INTO source_columns SELECT name, ?, ? FROM trait", type.rawValue,
        keys(hiding: type).sorted().joined(separator: ","))
    }
  }

  private func keys(hiding type: EventType) -> Set<String> {
    let columns = files.filter { type == .profile || $0.types.contains(type) }.flatMap(\.columns.all).filter(\.canMark)
    guard type == .profile else { return Set(columns.filter { !$0.isInner }.map(\.key)) }
    return ledger.roster.markKeys.union(columns.filter { $0.person != nil }.map(\.key))
  }

  /// A column about deletions or bans does not say who is private.
  private var statesPrivacy: Bool { keys(hiding: .profile).contains { !Self.means($0, .deleted, .withdrawn) } }

  private var ignoredKeys: [String] { files.flatMap(\.columns.all).filter(\.isIgnored).map(\.key) }

  private func collectTraits() throws {
    try ledger.file.run("CREATE TEMP TABLE trait(name TEXT PRIMARY KEY) WITHOUT ROWID")
    try ledger.file.run("CREATE TEMP TABLE shown_user(id TEXT PRIMARY KEY) WITHOUT ROWID")
    func add(_ trait: String) throws { try ledger.file.run("INSERT OR IGNORE INTO trait VALUES (?)", trait) }
    let isRepeated = try ledger.knows("imported")
    for file in files {
      if let folder = Self.folder(of: file.source.name) { try add("folder " + folder.filter { !$0.isNumber }) }
      let others = file.columns.all.filter { !$0.canMark }.map(\.key).sorted()
      if file.types == [.profile], others.count > 1 { try add("columns " + others.joined(separator: ",")) }
      try file.eachDraft(ledger) { draft, _, _ in
        guard draft.type.publishes else { return }
        for case let user? in [draft.user, draft.followed] {
          try ledger.file.run("INSERT OR IGNORE INTO shown_user VALUES (?)", user.description)
        }
        if isRepeated, let about = draft.about, let post = try ledger.post(about.id, about.kind) {
          try add("user \(post.author)")
        }
      }
    }
    try ledger.file.run("INSERT OR IGNORE INTO trait SELECT 'user ' || id FROM shown_user")
  }

  /// Nil for a pipe.
  private static func folder(of name: String) -> String? {
    guard let path = realpath(name, nil) else { return nil }
    defer { free(path) }
    return String(cString: path).split(separator: "/").dropLast().joined(separator: "/")
  }

  /// A column that was replaced by another is not lost. But one about deletions or bans does not say what is private.
  private func lostColumn(of type: EventType) throws -> String? {
    let present = keys(hiding: type)
    let sql: StaticString = """
      SELECT coalesce(group_concat(list, ' '), '')
      FROM (SELECT DISTINCT list FROM source_columns WHERE name IN trait AND type = ?)
      """
    let lists = try ledger.file.run(sql, type.rawValue) ?? ""
    for list in lists.split(separator: " ").sorted() {
      let earlier = Set(list.split(separator: ",").map(String.init))
      let added = present.subtracting(earlier)
      let lost = earlier.subtracting(present).subtracting(ignoredKeys).filter { key in
        added.isEmpty
          || Self.means(key, .isPrivate, .visibility, .privacy)
            && added.allSatisfy { Self.means($0, .deleted, .withdrawn) }
      }
      if let key = lost.min() { return "the column \(Mistake.quoted(key))" }
    }
    return nil
  }

  private static func means(_ key: String, _ meanings: Column...) -> Bool {
    meanings.contains { $0 == ColumnNames.usual[key]?.column }
  }

  /// A ledger without `source_columns` knows only the users that are hidden.
  private func lostColumnOfHiddenUser() throws -> String? {
    let present = keys(hiding: .profile).union(ignoredKeys)
    var last = ""
    while hadHiddenUsers, let name = try ledger.file.run("SELECT id FROM shown_user WHERE id > ? ORDER BY id", last) {
      last = name
      guard let user = UserID(name) else { continue }
      let lacksBan = try ledger.hiddenUsers.earlierColumn(hiding: user).map { !present.contains($0) } ?? false
      if try lacksBan || ledger.privateUsers.isLocked(user, byNoneOf: present) {
        return "a column that hides \(Mistake.quoted(name))"
      }
    }
    return nil
  }

  private func questionAboutNewUsers(needsStatement: Bool) throws -> ImportPlan.Question? {
    let sql: StaticString = """
      SELECT n || ', such as “' || example || '”' FROM (
        SELECT count(*) AS n, min(id) AS example FROM shown_user WHERE id NOT IN member AND id NOT IN gone
        AND id NOT IN (SELECT id FROM private_user UNION SELECT id FROM stored_lock UNION SELECT id FROM hidden_user)
      ) WHERE n > 0
      """
    guard let newUsers = try ledger.file.run(sql) else { return nil }
    if let column = try lostColumn(of: .profile) ?? lostColumnOfHiddenUser() {
      return ImportPlan.Question(
        file: "users",
        text: "an earlier import had \(column), and this one does not. New users who may be private or banned: "
          + "\(newUsers). Add the file of users with that column",
        answers: [.allowPartial(if: "all new users are public, unless these files hide them")])
    }
    guard needsStatement else { return nil }
    return ImportPlan.Question(
      file: "users",
      text: "no file says who is private. New accounts that everybody could read: \(newUsers). "
        + "Add the file of users, with a column such as is_private",
      answers: [.init(option: "all-public", value: "", meaning: "none of these accounts is private")])
  }

  /// JSON is exempt, because it may omit the members that hide nothing.
  private func question(about type: EventType) throws -> ImportPlan.Question? {
    guard let file = files.first(where: { $0.types.contains(type) && !$0.isJSON }),
      let column = try lostColumn(of: type)
    else { return nil }
    return ImportPlan.Question(
      file: file.source.name,
      text: "it lacks \(column), which could hide \(type.rowName)s in an earlier import. Export it with that column",
      answers: [.allowPartial(if: "the file has only public rows")])
  }
}
