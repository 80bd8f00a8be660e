import Database
import Social

/// One consistent state of the timeline's files, as one user may see it. Every answer passes through it, so blocks,
/// mutes, edits and deletions hold everywhere.
struct TimelineView {
  let files: [ResultFile]
  /// Nil for a reader who is nobody in particular.
  let viewer: UserID?
  /// Users whom the viewer has muted or blocked, and those who have blocked the viewer.
  private(set) var hidden: Set<UserID> = []

  /// The longest chain of shares of shares that leads to a post.
  private static let longestChain = 32

  init(_ files: [ResultFile], viewer: UserID? = nil) throws(DatabaseError) {
    self.files = files
    self.viewer = viewer
    if let viewer { hidden = try blocked(around: viewer).union(targets(of: viewer, .mute)) }
  }

  // MARK: - Users

  /// The users that a user follows, has muted or has blocked, in the order of their ids.
  func targets(of user: UserID, _ kind: Bond.Kind, limit: Int = .max) throws(DatabaseError) -> [UserID] {
    guard
      let rows = try files.file(ofUser: user)?.statement("SELECT target FROM bond WHERE user = ? AND kind = ? LIMIT ?")
    else { return [] }
    rows.bind(1, user)
    rows.bind(2, kind.rawValue)
    rows.bind(3, Int64(limit))
    return try rows.all { $0.user(0) }
  }

  /// Those whom a user has blocked, and those who have blocked the user.
  func blocked(around user: UserID) throws(DatabaseError) -> Set<UserID> {
    var users = Set(try targets(of: user, .block))
    for file in files {
      let rows = try file.statement("SELECT user FROM bond INDEXED BY bond_blocker WHERE kind = 6 AND target = ?")
      rows.bind(1, user)
      users.formUnion(try rows.all { $0.user(0) })
    }
    return users
  }

  func has(_ bond: Bond) throws(DatabaseError) -> Bool {
    let sql =
      bond.kind == .share
      ? "SELECT 1 FROM post INDEXED BY post_share WHERE user = ?1 AND kind = 3 AND about = ?3"
      : "SELECT 1 FROM bond WHERE user = ? AND kind = ? AND target = ?"
    guard let row = try files.file(ofUser: bond.user)?.statement(sql) else { return false }
    row.bind(bond)
    return try row.hasRow()
  }

  /// The sum over all files, because reactions are in the partitions of the users who made them.
  func tallies(of target: Bond.Target) throws(DatabaseError) -> [TimelineTables.TallyKind: Int64] {
    var sums: [TimelineTables.TallyKind: Int64] = [:]
    for file in files {
      let rows = try file.statement("SELECT kind, n FROM tally WHERE target = ?")
      rows.bind(1, target)
      try rows.eachRow {
        if let kind = TimelineTables.TallyKind(rawValue: rows.integer(0)) { sums[kind, default: 0] += rows.integer(1) }
      }
    }
    return sums
  }

  // MARK: - Posts

  /// A post, comment or share, without counts. Nil if it was deleted or has not arrived yet.
  func stored(_ id: PostID) throws(DatabaseError) -> ShownPost? {
    guard let file = files.file(ofUser: id.author) else { return nil }
    let row = try file.statement(
      "SELECT kind, about, text, edited, attachments, app_id FROM post WHERE user = ? AND id = ?")
    row.bind(keyOf: id)
    return try row.all { row in
      ShownPost(
        post: id, text: row.text(2), about: row.postID(1), edited: row.isNull(3) ? nil : row.integer(3),
        attachments: row.optionalText(4), appID: row.optionalText(5),
        isShare: row.integer(0) == TimelineTables.PostKind.share.rawValue)
    }.first
  }

  /// The same, but for a share it is the shared post.
  func original(_ id: PostID) throws(DatabaseError) -> ShownPost? {
    var found = try stored(id)
    for _ in 0..<Self.longestChain {
      guard found?.isShare == true, let about = found?.about else { return found }
      found = try stored(about)
      found?.sharedBy = id.author
    }
    return nil
  }

  /// A comment is hidden together with the post that it is about, unless it is the viewer's own.
  func hides(_ post: ShownPost) -> Bool {
    if hidden.isEmpty { return false }
    let answered = post.post.author == viewer ? nil : post.about?.author
    return [post.post.author, post.sharedBy, answered].contains { $0.map(hidden.contains) ?? false }
  }

  /// The post with its counts and the viewer's marks. Nil if it is missing or hidden.
  func shown(_ id: PostID) throws(DatabaseError) -> ShownPost? {
    guard let post = try original(id), !hides(post) else { return nil }
    return try counted(post)
  }

  func counted(_ post: ShownPost) throws(DatabaseError) -> ShownPost {
    var post = post
    let sums = try tallies(of: .post(post.post))
    (post.likes, post.comments, post.shares) = (sums[.likes] ?? 0, sums[.comments] ?? 0, sums[.shares] ?? 0)
    guard let viewer else { return post }
    post.marks = ShownPost.Marks(
      isLiked: post.likes > 0 ? try has(Bond(viewer, .like, .post(post.post))) : false,
      isShared: post.shares > 0 ? try has(Bond(viewer, .share, .post(post.post))) : false)
    return post
  }

  /// The imported post with this id of its app, or else the comment.
  func post(withAppID text: String) throws(DatabaseError) -> PostID? {
    var found: [(kind: Int64, post: PostID)] = []
    for file in files {
      let rows = try file.statement("SELECT kind, user, id FROM post WHERE app_id = ?")
      rows.bind(1, text)
      found += try rows.all { row in row.eventID(2).map { (row.integer(0), PostID(author: row.user(1), id: $0)) } }
    }
    return found.min { $0 < $1 }?.post
  }
}

extension [ResultFile] {
  /// Whether the account was deleted. Others' follows of it are in their own files, so they are still there.
  func isGone(_ user: UserID) throws(DatabaseError) -> Bool {
    guard let row = try file(ofUser: user)?.statement("SELECT 1 FROM gone WHERE user = ?") else { return false }
    row.bind(1, user)
    return try row.hasRow()
  }
}

extension SocialReader {
  /// Other sinks may be read around this call, but not inside it. So locks are always taken in the same order.
  func view<Result: Sendable>(
    as viewer: UserID? = nil, _ body: (TimelineView) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    try read(.timeline) { files throws(DatabaseError) in try body(TimelineView(files, viewer: viewer)) }
  }
}
