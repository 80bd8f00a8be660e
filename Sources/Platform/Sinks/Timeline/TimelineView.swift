import Database
import Social

/// The timeline's tables, as one user may see them. Every answer passes through it, so blocks, mutes, edits and
/// deletions hold everywhere.
struct TimelineView {
  let rows: any SinkRows
  /// Nil for a reader who is nobody in particular.
  let viewer: UserID?
  /// Users whom the viewer has muted or blocked, and those who have blocked the viewer.
  private(set) var hidden: Set<UserID> = []

  /// The longest chain of shares of shares that leads to a post.
  private static let longestChain = 32

  init(_ rows: any SinkRows, viewer: UserID? = nil) throws(DatabaseError) {
    self.rows = rows
    self.viewer = viewer
    if let viewer { hidden = try blocked(around: viewer, orMuted: true) }
  }

  // MARK: - Users

  /// The users that a user follows, has muted or has blocked, in the order of their ids.
  func targets(of user: UserID, _ kind: Bond.Kind, limit: Int = .max) throws(DatabaseError) -> [UserID] {
    try targets(ofEach: [user], kind, limit: limit).map(\.target)
  }

  func targets(ofEach users: [UserID], _ kind: Bond.Kind, limit: Int) throws(DatabaseError)
    -> [(user: UserID, target: UserID)]
  {
    try rows.own(Self.targets, each: users, { [$0, kind.rawValue, limit] }, read: { ($0, $1.user(0)) })
  }

  static let targets = "SELECT target FROM bond WHERE user = ?1 AND kind = ?2 ORDER BY target LIMIT ?3"

  /// Those whom a user has blocked, and those who have blocked the user.
  func blocked(around user: UserID, orMuted: Bool = false) throws(DatabaseError) -> Set<UserID> {
    Set(try rows.all(Self.blocked(orMuted: orMuted), user) { $0.user(0) })
  }

  /// The query for them.
  static func blocked(orMuted: Bool) -> String {
    """
    SELECT user FROM bond INDEXED BY bond_blocker WHERE kind = 6 AND target = ?1
    UNION ALL SELECT target FROM bond WHERE user = ?1 AND kind IN (\(orMuted ? "3, 6" : "6"))
    """
  }

  /// Those of the bonds that hold.
  func held(_ bonds: [Bond]) throws(DatabaseError) -> Set<Bond> {
    let found = try rows.own(
      """
      SELECT 1 FROM bond WHERE ?2 <> 5 AND user = ?1 AND kind = ?2 AND target = ?3
      UNION ALL SELECT 1 FROM post INDEXED BY post_share WHERE ?2 = 5 AND user = ?1 AND kind = 3 AND about = ?3 LIMIT 1
      """, each: bonds, { [$0.user, $0.kind.rawValue, $0.target] }, read: { bond, _ in bond })
    return Set(found)
  }

  // MARK: - Posts

  /// Posts, comments and shares, without counts. Those that were deleted or have not arrived yet are missing.
  func stored(_ ids: some Sequence<PostID>) throws(DatabaseError) -> [PostID: ShownPost] {
    let found = try rows.own(
      "SELECT kind, about, text, edited, attachments, app_id FROM post WHERE user = ?1 AND id = ?2", each: Set(ids),
      { [$0.author, $0.id] },
      read: { id, row in
        ShownPost(
          post: id, text: row.text(2), about: row.postID(1), edited: row.optionalInteger(3),
          attachments: row.optionalText(4), appID: row.optionalText(5),
          isShare: row.integer(0) == TimelineTables.PostKind.share.rawValue)
      })
    return Dictionary(found.map { ($0.post, $0) }) { $1 }
  }

  /// The same, and for the author of each missing post, an offset that the timeline had reached without it.
  func storedWithProgress(_ ids: [PostID]) throws(DatabaseError) -> (
    posts: [PostID: ShownPost], progress: [UserID: SocialReader.Progress]
  ) {
    let posts = try stored(ids)
    let missing = ids.filter { posts[$0] == nil }
    if missing.isEmpty { return (posts, [:]) }
    let progress = try rows.progress(around: Set(missing.map(\.author)))
    // They may have arrived between the two queries.
    return (posts.merging(try stored(missing)) { $1 }, progress)
  }

  /// Like `stored`, but for a share it is the shared post.
  func originals(_ ids: some Sequence<PostID>) throws(DatabaseError) -> [PostID: ShownPost] {
    var found = try stored(ids)
    for _ in 0..<Self.longestChain {
      let shares = found.filter(\.value.isShare)
      if shares.isEmpty { return found }
      let shared = try stored(shares.values.compactMap(\.about))
      for (id, share) in shares {
        found[id] = share.about.flatMap { shared[$0] }
        found[id]?.sharedBy = id.author
      }
    }
    return found.filter { !$0.value.isShare }
  }

  /// A comment is hidden together with the post that it is about, unless it is the viewer's own.
  func hides(_ post: ShownPost) -> Bool {
    if hidden.isEmpty { return false }
    let answered = post.post.author == viewer ? nil : post.about?.author
    return [post.post.author, post.sharedBy, answered].contains { $0.map(hidden.contains) ?? false }
  }

  /// The posts without counts. Nil for those that are missing or hidden.
  func visible(_ ids: [PostID]) throws(DatabaseError) -> [ShownPost?] {
    let posts = try originals(ids)
    return ids.map { id in posts[id].flatMap { hides($0) ? nil : $0 } }
  }

  /// Adds the counts and the viewer's marks.
  func counted(_ posts: [ShownPost]) throws(DatabaseError) -> [ShownPost] {
    var posts = posts
    let keys = posts.map { [$0.post as any QueryValue] }
    let areCounted = try rows.lookUpWithNext("SELECT kind, n FROM tally WHERE target = ?1", keys, isOwn: false) {
      switch TimelineTables.TallyKind(rawValue: $1.integer(0)) {
      case .likes: posts[$0].likes += $1.integer(1)
      case .comments: posts[$0].comments += $1.integer(1)
      case .shares: posts[$0].shares += $1.integer(1)
      case .followers, nil: break
      }
    }
    let (like, share) = ({ Bond(viewer ?? .nobody, .like, .post($0)) }, { Bond(viewer ?? .nobody, .share, .post($0)) })
    let own = viewer == nil ? [] : posts
    let marks = try held(
      own.filter { !areCounted || $0.likes > 0 }.map { like($0.post) }
        + own.filter { !areCounted || $0.shares > 0 }.map { share($0.post) })
    guard viewer != nil else { return posts }
    for place in posts.indices {
      let id = posts[place].post
      posts[place].marks = ShownPost.Marks(isLiked: marks.contains(like(id)), isShared: marks.contains(share(id)))
    }
    return posts
  }

  func counted<Position>(_ page: Page<ShownPost, Position>) throws(DatabaseError) -> Page<ShownPost, Position> {
    Page(items: try counted(page.items), next: page.next)
  }

  /// What references stand for. An app's id means the imported post with this id, even a deleted one, or else the comment.
  func find(_ references: Set<PostReference>) throws(DatabaseError) -> [PostReference: PostID] {
    var found: [PostReference: PostID] = [:]
    var texts: [(text: String, author: UserID?)] = []
    for reference in references {
      switch reference {
      case .id(let id): found[reference] = id
      case .app(let text, let author): texts.append((text, author))
      }
    }
    let imported = try rows.all(
      "SELECT kind, user, id FROM post WHERE app_id = ?1 UNION ALL SELECT kind, user, id FROM erased WHERE app_id = ?1",
      each: texts, { [RawText(text: $0.text)] },
      read: { key, row in
        row.entry(1).map { (key: key, rank: ($0.author == key.author ? 0 : 1, row.integer(0), $0)) }
      })
    for (key, rank) in imported.sorted(by: { $0.rank > $1.rank }) { found[.app(key.text, author: key.author)] = rank.2 }
    return found
  }
}

extension SocialReader {
  /// Other sinks may be read around this call, but not inside it. So locks are always taken in the same order.
  func view<Result: Sendable>(
    as viewer: UserID? = nil, _ body: (TimelineView) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    try store.read(.timeline) { rows throws(DatabaseError) in try body(TimelineView(rows, viewer: viewer)) }
  }
}
