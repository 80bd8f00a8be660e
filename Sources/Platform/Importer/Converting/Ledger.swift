import Database
import Social

/// Remembers from one import to the next which post each of the app's ids stands for, and which user each handle. All
/// is on disk, so the memory does not grow with the import.
final class Ledger {
  /// Posts and comments often come from two tables, whose ids overlap.
  enum Kind: Int64 { case post, comment }

  let file: LedgerFile
  let deletions: PlatformDeletions
  let hiddenUsers: HiddenUsers
  let privateUsers: PrivateUsers
  let roster: UserRoster
  let handles: Handles
  let missingFollowers: MissingFollowers
  /// Most imports hide nothing, and then need no look-ups.
  private var hasHiddenPosts = false
  private var hasDeletedPosts: Bool
  private let hasMarkedPosts: Bool
  /// They spare most events a write.
  private var recentMembers: Set<UserID> = []

  init(_ file: LedgerFile, _ options: ImportOptions) throws {
    self.file = file
    deletions = try PlatformDeletions(file, each: options.platform.eachDeletion)
    hiddenUsers = try HiddenUsers(file, options)
    privateUsers = try PrivateUsers(file, options.platform)
    roster = try UserRoster(file)
    handles = try Handles(file)
    missingFollowers = try MissingFollowers(file)
    hasMarkedPosts = try file.has("SELECT 1 FROM marked_post")
    hasDeletedPosts = try file.has("SELECT 1 FROM deleted")
  }

  func knows(_ fact: String) throws -> Bool { try file.has("SELECT 1 FROM fact WHERE text = ?", fact) }
  func note(_ fact: String) throws { try file.run("INSERT OR IGNORE INTO fact VALUES (?)", fact) }

  /// Remembers the time of the newest file that marks a user as private or hidden.
  func noteMark(of user: UserID, exported: Int64) throws {
    try file.run(
      "INSERT INTO marked_user VALUES (?1, ?2) ON CONFLICT DO UPDATE SET exported = max(exported, ?2)",
      user.description, number: exported)
  }

  func hasMark(of user: UserID, newerThan exported: Int64) throws -> Bool {
    try file.has("SELECT 1 FROM marked_user WHERE id = ? AND exported > ?", user.description, number: exported)
  }

  func keepHidden(_ user: UserID) throws {
    try file.run("INSERT OR IGNORE INTO kept_hidden VALUES (?)", user.description)
  }
  func keptHiddenCount() throws -> Int { try file.run("SELECT count(*) FROM kept_hidden").flatMap { Int($0) } ?? 0 }

  // MARK: - Posts

  /// Remembers the column that hides a post, and the time of the newest file that does.
  func noteMark(of appID: String, _ kind: Kind, by column: FileColumn, exported: Int64) throws {
    try file.run(
      "INSERT INTO marked_post VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET cause = ?2, exported = max(exported, ?3)",
      "\(kind.rawValue) \(appID)", column.key, number: exported)
  }

  /// The key of the column that has kept a post out of all imports so far.
  func column(excluding appID: String, _ kind: Kind) throws -> String? {
    let sql: StaticString = "SELECT cause FROM marked_post WHERE key = ?"
    guard hasMarkedPosts, let key = try file.run(sql, "\(kind.rawValue) \(appID)") else { return nil }
    return try post(appID, kind) == nil && !isHidden(appID, kind) ? key : nil
  }

  /// The time of the newest file that hides a post which no import has published.
  func markTime(excluding appID: String, _ kind: Kind) throws -> Int64? {
    guard try column(excluding: appID, kind) != nil else { return nil }
    let sql: StaticString = "SELECT exported FROM marked_post WHERE key = ?"
    return try file.run(sql, "\(kind.rawValue) \(appID)").flatMap { Int64($0) }
  }

  func hasMark(of appID: String, _ kind: Kind, newerThan exported: Int64) throws -> Bool {
    let sql: StaticString = "SELECT 1 FROM marked_post WHERE key = ? AND exported > ?"
    return try hasMarkedPosts && file.has(sql, "\(kind.rawValue) \(appID)", number: exported)
  }

  func post(_ appID: String, _ kind: Kind) throws -> PostID? {
    try file.run("SELECT id FROM post WHERE app_id = ? AND kind = ?", appID, number: kind.rawValue).flatMap {
      PostID($0)
    }
  }

  /// Returns the post that the id stands for, which is another one if the id was taken.
  func add(_ appID: String, _ kind: Kind, as post: PostID) throws -> PostID {
    try file.run(
      "INSERT OR IGNORE INTO post(app_id, id, kind) VALUES (?, ?, ?)", appID, post.description, number: kind.rawValue)
    return file.changes > 0 ? post : try self.post(appID, kind) ?? post
  }

  /// The fact that an import has used the ledger which tells the log about all hidden users. Those up to release 0.4
  /// did not.
  static let tellsLog = "tells the log"

  /// Takes over the posts and users that earlier imports have stored with another ledger. Returns whether there are any.
  func inherit(from platform: PlatformState) throws -> Bool {
    var stored = 0
    platform.eachImportedPost { _ in stored += 1 }
    let known = try file.run("SELECT count(*) FROM post").flatMap { Int($0) } ?? 0
    var hasMissedUsers = false
    try PlatformState.forAll(platform.eachImportedUser) { user in
      try file.run("INSERT OR IGNORE INTO member VALUES (?)", user.description)
      // Release 0.3 kept no list of authors.
      if file.changes > 0, !file.lacksUnnamedPosts { hasMissedUsers = true }
    }
    // Release 0.4 wrote no locks. So a later one has imported here, and has told the log about the hidden users.
    if try file.has("SELECT 1 FROM stored_lock") { hasMissedUsers = false }
    guard stored > known || hasMissedUsers else { return false }
    try PlatformState.forAll(platform.eachImportedPost) { post in
      try UnnamedPosts(file: file).add(post)
      try noteMember(post.author)
    }
    try note("imported")
    try note("inherited")
    return true
  }

  /// Notes an id that the app has, although its row was not imported, or not yet.
  func reject(_ appID: String, _ kind: Kind) throws {
    try file.run("INSERT OR IGNORE INTO rejected VALUES (?, ?)", appID, number: kind.rawValue)
  }

  func wasRejected(_ appID: String, _ kind: Kind) throws -> Bool {
    try file.has("SELECT 1 FROM rejected WHERE app_id = ? AND kind = ?", appID, number: kind.rawValue)
  }

  /// Whether a post and a comment have the same id, even if one was rejected. It may read all ids.
  func idsOverlap() throws -> Bool {
    try file.has(
      """
      SELECT 1 FROM (SELECT app_id, kind FROM post UNION ALL SELECT app_id, kind FROM rejected) a
      JOIN post b ON a.app_id = b.app_id AND b.kind = 1 - a.kind
      """)
  }

  /// Holds for this import only, because a draft may be published later.
  func hide(_ appID: String, _ kind: Kind) throws {
    hasHiddenPosts = true
    try file.run("INSERT OR IGNORE INTO hidden_post VALUES (?, ?)", appID, number: kind.rawValue)
  }

  func isHidden(_ appID: String, _ kind: Kind) throws -> Bool {
    try hasHiddenPosts
      && file.has("SELECT 1 FROM hidden_post WHERE app_id = ? AND kind = ?", appID, number: kind.rawValue)
  }

  func noteDeletion(of post: PostID) throws {
    hasDeletedPosts = true
    try file.run("INSERT OR IGNORE INTO deleted VALUES (?)", post.description)
  }

  func isDeleted(_ post: PostID) throws -> Bool {
    try hasDeletedPosts && file.has("SELECT 1 FROM deleted WHERE id = ?", post.description)
  }

  // MARK: - Users

  /// Something of this user is published, so a later export may have to take it back.
  func noteMember(_ user: UserID) throws {
    if recentMembers.count >= 200_000 { recentMembers.removeAll(keepingCapacity: true) }
    if recentMembers.insert(user).inserted { try file.run("INSERT OR IGNORE INTO member VALUES (?)", user.description) }
  }

  func isMember(_ user: UserID) throws -> Bool { try file.has("SELECT 1 FROM member WHERE id = ?", user.description) }

  /// Whether something of the user is published, this import has the user's row, or the account is private.
  func isKnown(_ user: UserID) throws -> Bool {
    let sql: StaticString = "SELECT 1 FROM member WHERE id = ?1 UNION ALL SELECT 1 FROM newly_described WHERE user = ?1"
    return try file.has(sql, user.description) || privateUsers.has(user)
  }
}
