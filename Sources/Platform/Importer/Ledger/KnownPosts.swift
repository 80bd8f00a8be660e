import Social

/// The id that a post or a comment has in the app.
struct AppID: Equatable, CustomStringConvertible {
  /// Posts and comments often come from two tables, whose ids overlap.
  enum Kind: Int64 { case post, comment }

  let id: String
  let kind: Kind

  init(_ id: String, _ kind: Kind) {
    self.id = id
    self.kind = kind
  }

  /// `comment “7”`.
  var description: String { "\(kind == .post ? "post" : "comment") \(id.quoted)" }
}

/// Which post each of the app's ids stands for, and which posts are hidden, deleted or in a private thread.
final class KnownPosts {
  private let file: LedgerFile
  let unnamed: UnnamedPosts
  /// Most imports meet none of these, and then need no look-ups.
  private(set) var hasHidden = false
  private var hasGone = false
  private var hasDeleted: Bool

  init(_ file: LedgerFile) throws {
    self.file = file
    unnamed = try UnnamedPosts(file)
    hasDeleted = try file.has("SELECT 1 FROM deleted")
    try file.run("CREATE TEMP TABLE hidden_post(app_id TEXT, kind INTEGER, PRIMARY KEY (app_id, kind)) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE gone_post(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try hideDeletedRows()
  }

  func post(_ app: AppID) throws -> PostID? {
    try file.run("SELECT id FROM post WHERE app_id = ? AND kind = ?", app.id, number: app.kind.rawValue)
      .flatMap { PostID($0) }
  }

  /// Returns the post that the id stands for, which is another one if the id was taken.
  func add(_ app: AppID, as post: PostID) throws -> PostID {
    let sql: StaticString = "INSERT OR IGNORE INTO post(app_id, id, kind) VALUES (?, ?, ?)"
    try file.run(sql, app.id, post.description, number: app.kind.rawValue)
    return file.changes > 0 ? post : try self.post(app) ?? post
  }

  /// Holds for this import only, because a draft may be published later.
  func hide(_ app: AppID) throws {
    hasHidden = true
    try file.run("INSERT OR IGNORE INTO hidden_post VALUES (?, ?)", app.id, number: app.kind.rawValue)
  }

  /// Holds for all later imports too, whatever their rows say.
  func hideForever(_ app: AppID) throws {
    try hide(app)
    try file.run("INSERT OR IGNORE INTO deleted_row VALUES (?, ?)", app.id, number: app.kind.rawValue)
  }

  /// Release 0.6 recorded which column left a row out, but only a mapping says whether that column deletes.
  func settleRows(leftOutBy key: String, _ kind: AppID.Kind, areDeleted: Bool) throws {
    if areDeleted {
      let sql: StaticString =
        "INSERT OR IGNORE INTO deleted_row SELECT app_id, kind FROM left_out WHERE cause = ? AND kind = ?"
      try file.run(sql, key, number: kind.rawValue)
      if file.changes > 0 { try hideDeletedRows() }
    }
    try file.run("DELETE FROM left_out WHERE cause = ? AND kind = ?", key, number: kind.rawValue)
  }

  private func hideDeletedRows() throws {
    try file.run("INSERT OR IGNORE INTO hidden_post SELECT app_id, kind FROM deleted_row")
    if file.changes > 0 { hasHidden = true }
  }

  func isHidden(_ app: AppID) throws -> Bool {
    try hasHidden
      && file.has("SELECT 1 FROM hidden_post WHERE app_id = ? AND kind = ?", app.id, number: app.kind.rawValue)
  }

  // MARK: - Deletions

  /// An import deletes it.
  func noteDeleted(_ post: PostID) throws {
    hasDeleted = true
    try file.run("INSERT OR IGNORE INTO deleted VALUES (?)", post.description)
  }

  func isDeleted(_ post: PostID) throws -> Bool {
    try hasDeleted && file.has("SELECT 1 FROM deleted WHERE id = ?", post.description)
  }

  /// The platform has its deletion.
  func noteGone(_ post: PostID) throws {
    hasGone = true
    try file.run("INSERT OR IGNORE INTO gone_post VALUES (?)", post.description)
  }

  func isGone(_ post: PostID) throws -> Bool {
    try hasGone && file.has("SELECT 1 FROM gone_post WHERE id = ?", post.description)
  }

  // MARK: - Private threads

  func note(_ post: PostID, inThreadOf owner: UserID) throws {
    try file.run("INSERT OR IGNORE INTO private_post VALUES (?, ?)", post.description, owner.description)
  }

  /// Nil unless the thread was private when the post was imported.
  func owner(ofThreadWith post: PostID) throws -> UserID? {
    try file.run("SELECT owner FROM private_post WHERE id = ?", post.description).flatMap { UserID($0) }
  }
}
