import Database
import Primitives
import Social

/// Takes back what an earlier import has published, and the app has hidden since.
final class Withdrawal {
  private let ledger: Ledger
  private let now: Int64
  private let platform: PlatformState
  private let age: ExportAge
  private var hasCollected = false

  init(_ files: [ImportFile], _ ledger: Ledger, _ age: ExportAge, _ options: ImportOptions) throws {
    self.ledger = ledger
    now = options.now
    platform = options.platform
    self.age = age
    try ledger.file.run("CREATE TEMP TABLE leaving_user(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try ledger.file.run("CREATE TEMP TABLE leaving_post(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try ledger.file.run("CREATE TEMP TABLE admitted(guest TEXT, owner TEXT, PRIMARY KEY (guest, owner)) WITHOUT ROWID")
    guard !ledger.privateUsers.isEmpty, files.contains(where: { $0.hasMarks && $0.types.contains(.follow) }) else {
      return
    }
    try PlatformState.forAll(platform.eachAcceptance) { event in
      guard let guest = event.other else { return }
      try ledger.file.run("INSERT OR IGNORE INTO admitted VALUES (?, ?)", guest.description, event.user.description)
    }
  }

  /// What the ledger remembers of `--public`.
  static func fact(thatIsPublic value: String, in column: String) -> String { "public \(column)=\(value)" }

  /// Counts what the files would delete for the first time, and changes nothing. Nil if that is nothing.
  func questionAboutDeletions(in files: [ImportFile]) throws -> ImportPlan.Question? {
    try ledger.file.run("SAVEPOINT rehearsal")
    for file in files where file.hasMarks {
      try file.eachRow { row, line in
        // The conversion reports such a row.
        do { _ = try undo(row, line: line, in: file) } catch is Mistake {}
      }
    }
    let posts = try ledger.file.run("SELECT count(*) FROM leaving_post WHERE id NOT IN deleted AND id NOT IN gone_post")
    let users = try ledger.file.run("SELECT count(*) FROM leaving_user WHERE id IN member AND id NOT IN gone")
    try ledger.file.run("ROLLBACK TO rehearsal")
    guard let posts, let users, posts != "0" || users != "0" else { return nil }
    return ImportPlan.Question(
      file: "deletions",
      text: "the files hide what an earlier import has published, and no later import can bring it back. "
        + "Posts and comments to delete: \(posts). Accounts to delete: \(users)",
      answers: [.init(option: "allow-deletions", value: "", meaning: "your app has deleted or hidden that many")])
  }

  /// The event that undoes a hidden row. Posts are only noted, for `nextDeletions`.
  func undo(_ written: Row, line: Int, in file: ImportFile) throws -> Event? {
    guard let mark = written.mark, let type = written.type, try isCertain(mark, type) else { return nil }
    // Its id is one of another table.
    if file.columns.reference(describedBy: mark.column, type) != nil { return nil }
    if mark.column.person != nil {
      // It says something about an account, and nothing about this row.
      if let user = written.user(describedBy: mark.column) { try ledger.hiddenUsers.confirm(user) }
      return nil
    }
    var row = written
    try ledger.handles.replace(in: &row)
    let draft = try? Draft(row, in: file)
    if row[.shared] == nil || draft?.own != nil, let (id, kind) = try Draft.ownID(of: row) {
      guard let post = try ledger.post(id, kind) ?? inherited(draft, row, in: file) else { return nil }
      // Apps often remove the author from a deleted post. With another author and time, it is another table's row.
      if try post.author == (try? Draft.actor(of: row)) || post.id.milliseconds == file.time(of: row) {
        try delete(post, by: mark, line: line, in: file)
      }
      return nil
    }
    guard let draft else { return nil }
    // With an id of its own, the row is something that the user has. Its deletion is not that of the user.
    if type == .profile, mark.weight == .deleted, let own = row[.id], row[.user] ?? own != own { return nil }
    // A wrong time must not keep an account alive.
    let id = draft.id(at: type == .profile ? try? file.time(of: row) : try file.time(of: row))
    if draft.isUnnamed {
      let guess = ledger.file.lacksUnnamedPosts ? PostID(author: draft.user, id: id) : nil
      if let post = try UnnamedPosts(file: ledger.file).find(id, row) ?? guess {
        try delete(post, isShare: draft.type == .share, by: mark, line: line, in: file)
      }
      return nil
    }
    if type == .profile, mark.weight == .deleted, try ledger.isMember(draft.user),
      try age.mayBeOutdated(file, deleting: draft.user)
    {
      // A suspension hides as much, and can be undone.
      try ledger.hiddenUsers.confirm(draft.user)
      file.sparedLines.insert(line)
      return nil
    }
    if let owner = draft.followed, try isRequest(mark, of: draft.user, to: owner) {
      try ledger.privateUsers.noteRequest(of: draft.user, to: owner)
    }
    // With the row's own time, it undoes nothing that the user has done since.
    return try opposite(of: draft, mark).map { event($0, by: draft.user, undoing: id, at: min(now, id.milliseconds)) }
  }

  /// A code may mean pending or removed. For an accepted follower, it counts as removed.
  private func isRequest(_ mark: Mark, of guest: UserID, to owner: UserID) throws -> Bool {
    let sql: StaticString = "SELECT 1 FROM admitted WHERE guest = ? AND owner = ?"
    return try mark.isPending || mark.isCode && ledger.file.run(sql, guest.description, owner.description) == nil
  }

  /// The row's post, if an import with another ledger has stored it.
  private func inherited(_ draft: Draft?, _ row: Row, in file: ImportFile) throws -> PostID? {
    guard let draft, let (id, kind) = draft.own else { return nil }
    let post = PostID(author: draft.user, id: draft.id(at: try file.time(of: row)))
    let isStored = try UnnamedPosts(file: ledger.file).has(post) || !platform.contents([post]).isEmpty
    return try isStored ? ledger.add(id, kind, as: post) : nil
  }

  /// A deletion is for ever. So a mistyped `--public`, or one that selects another part of a file, must cause none.
  private func isCertain(_ mark: Mark, _ type: EventType) throws -> Bool {
    guard mark.weight == .unlisted else { return mark.weight != .doubtful }
    if mark.isUsuallyPublic(in: type) || mark.column.isPlaceholderTime(mark.value) { return false }
    let value = Vocabulary.isEmpty(mark.value) ? "NULL" : mark.value
    if try ledger.knows(Self.fact(thatIsPublic: value, in: mark.column.key)) { return false }
    let values = mark.column.publicValues(for: type)?.values ?? []
    let isOfFlag = { (text: String) in text == "NULL" || Vocabulary.isFalse(text) || Vocabulary.isTrue(text) }
    return mark.column.hadPublicValue || values.allSatisfy(isOfFlag) && (isOfFlag(value) || Mark.isTime(value))
  }

  private func opposite(of draft: Draft, _ mark: Mark) throws -> Event.Action? {
    switch draft.type {
    case .like: return try draft.about.flatMap { try ledger.post($0.id, $0.kind) }.map { .unlike($0) }
    case .follow: return draft.followed.flatMap { $0 == draft.user ? nil : .unfollow($0) }
    case .profile:
      guard mark.weight == .deleted else {
        try ledger.hiddenUsers.confirm(draft.user)
        return nil
      }
      try ledger.file.run("INSERT OR IGNORE INTO leaving_user VALUES (?)", draft.user.description)
      if try ledger.file.has("SELECT 1 FROM member WHERE id = ?", draft.user.description) { return .deleteAccount }
      try ledger.hiddenUsers.confirm(draft.user)
      return nil
    default: return nil
    }
  }

  private func delete(_ post: PostID, isShare: Bool = false, by mark: Mark, line: Int, in file: ImportFile) throws {
    if try age.mayBeOutdated(file, hiding: post, isShare: isShare, by: mark) {
      file.sparedLines.insert(line)
    } else {
      try ledger.file.run("INSERT OR IGNORE INTO leaving_post VALUES (?)", post.description)
    }
  }

  /// Call it after the last row, until it returns none.
  func nextDeletions() throws -> [Event] {
    if !hasCollected, try ledger.file.has("SELECT 1 FROM leaving_user") {
      // A post's id is its author, a dash and 36 characters.
      try ledger.file.run(
        """
        INSERT OR IGNORE INTO leaving_post SELECT id FROM (SELECT id FROM post UNION ALL SELECT id FROM unnamed)
        WHERE substr(id, 1, length(id) - 37) IN leaving_user
        """)
    }
    hasCollected = true
    var events: [Event] = []
    while events.count < 2000, let text = try ledger.file.run("SELECT id FROM leaving_post") {
      try ledger.file.run("DELETE FROM leaving_post WHERE id = ?", text)
      guard let post = PostID(text) else { continue }
      try ledger.noteDeletion(of: post)
      events.append(event(.delete(post), by: post.author, undoing: post.id, at: now))
    }
    return events
  }

  private func event(_ action: Event.Action, by user: UserID, undoing id: EventID, at time: Int64) -> Event {
    .imported(EventID(milliseconds: time, random: (id.bits.high, ~id.bits.low)), user, action)
  }
}
