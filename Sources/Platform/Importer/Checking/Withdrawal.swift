import Social

/// Takes back what an earlier import has published, if a column that is mapped as a deletion says so. If another column
/// hides it now, the import stops.
final class Withdrawal {
  let undone: UndoneBonds
  private let ledger: Ledger
  private let options: ImportOptions
  private let followers: MissingFollowers
  /// The place of the first published post that a filter hides.
  private var firstFiltered: Question?
  /// Likewise for a user.
  private var firstFilteredUser: Question?

  init(_ files: [ImportFile], _ ledger: Ledger, _ options: ImportOptions) throws {
    self.ledger = ledger
    self.options = options
    undone = try UndoneBonds(ledger.file)
    followers = try MissingFollowers(ledger)
    try ledger.file.run("CREATE TEMP TABLE leaving_post(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try ledger.file.run("CREATE TEMP TABLE filtered_post(id TEXT PRIMARY KEY) WITHOUT ROWID")
    let hasFollows = files.contains { $0.has(EventType.follow) || $0.settings.type == .follow }
    if ledger.isRepeated, hasFollows { try followers.load(from: options.platform) }
  }

  func isConcerned(with file: ImportFile) -> Bool {
    guard ledger.isRepeated else { return false }
    let filtersUsers = ledger.accounts.ofAnybody.contains(.isFiltered) && file.has(EventType.profile)
    return file.hasMarkedRows || filtersUsers || !followers.isEmpty && file.has(EventType.follow)
  }

  func examine(_ row: Row, in file: ImportFile) throws {
    guard ledger.isRepeated else { return }
    switch row.type {
    case .profile where firstFilteredUser == nil && row.account.contains(.isFiltered):
      guard try ledger.accounts.standing(of: Draft.actor(of: row)).isWithdrawnByFilter else { return }
      firstFilteredUser = Question(file.name, line: row.line, column: row.suspendedBy?.name, "")
    case .follow:
      let draft = try file.draft(row)
      guard let owner = draft.followed, owner != draft.user else { return }
      try followers.note(row, of: draft.user, following: owner, in: file)
      if Self.endsBond(row) { try undone.add(.unfollow(owner), by: draft.user, undoing: file.id(of: draft)) }
    case .like where Self.endsBond(row):
      let draft = try file.draft(row)
      guard let post = try draft.about.flatMap(ledger.posts.post) else { return }
      try undone.add(.unlike(post), by: draft.user, undoing: file.id(of: draft))
    case .post, .comment, .share:
      if row.isMarked, let post = try earlierPost(row, in: file) { try withdraw(post, row, in: file) }
    default: break
    }
  }

  /// A row that a filter leaves out may be about another table, whose ids mean other posts.
  private static func endsBond(_ row: Row) -> Bool { row.deletedBy != nil && row.hiddenBy == nil }

  private func withdraw(_ post: PostID, _ row: Row, in file: ImportFile) throws {
    if row.deletedBy != nil {
      try ledger.file.run("INSERT OR IGNORE INTO leaving_post VALUES (?)", post.description)
      return
    }
    guard try !ledger.posts.isDeleted(post), try !ledger.posts.isGone(post),
      try ledger.accounts.standing(of: post.author).isDisjoint(with: [.isGone, .isDeleted])
    else { return }
    try ledger.file.run("INSERT OR IGNORE INTO filtered_post VALUES (?)", post.description)
    firstFiltered = firstFiltered ?? Question(file.name, line: row.line, column: row.hiddenBy?.name, "")
  }

  /// The post, comment or share that an earlier import has made of this row.
  private func earlierPost(_ row: Row, in file: ImportFile) throws -> PostID? {
    let draft = try? file.draft(row)
    let time = try? file.time(of: row)
    // The id of a share stands for the shared post.
    let own = try row[.shared] != nil && draft?.own == nil ? nil : Draft.ownID(of: row)
    if let own, let post = try ledger.posts.post(own) {
      guard draft?.user == post.author || time == post.id.milliseconds || row.deletedBy == nil else {
        throw Mistake("neither user_id nor created_at is that of the imported \(own)")
      }
      return post
    }
    guard let draft else { return nil }
    let post = PostID(author: draft.user, id: draft.id(at: time))
    if draft.isUnnamed, let known = try ledger.posts.unnamed.find(post.id, row) { return known }
    // The ledger may be lost or old.
    return try options.platform.contents([post]).isEmpty ? nil : post
  }

  /// Call it after the last row.
  func questions() throws -> [Question] {
    var questions = try followers.finish(removing: options.removesMissingFollowers ? undone : nil)
    let count = try ledger.file.integer("SELECT count(*) FROM filtered_post WHERE id NOT IN leaving_post") ?? 0
    if count > 0, var question = firstFiltered {
      question.text =
        "it hides what an earlier import has published. Such posts, comments and shares: \(count). "
        + "If the export is right, map a column to deleted, which deletes them permanently, "
        + "or leave out their rows, which keeps them"
      questions.append(question)
    }
    if var question = firstFilteredUser {
      var users = 0
      try ledger.accounts.forEach(withAnyOf: .isFiltered) { if $1.isWithdrawnByFilter { users += 1 } }
      question.text =
        "it hides users whom an earlier import has published: \(users). "
        + "If the export is right, map the column to banned, which suspends them"
      questions.append(question)
    }
    return questions
  }

  var notes: [String] { followers.notes }

  /// Call it until it returns none.
  func nextDeletions() throws -> [Event] {
    let next: StaticString =
      "DELETE FROM leaving_post WHERE id IN (SELECT id FROM leaving_post LIMIT 2000) RETURNING id"
    return try ledger.file.all(next).compactMap { PostID($0) }.map { post in
      try ledger.posts.noteDeleted(post)
      return .imported(post.id.opposite(at: options.now), post.author, .delete(post))
    }
  }
}
