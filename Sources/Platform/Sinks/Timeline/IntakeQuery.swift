import Database
import Social
import Visibility

/// What a gateway asks before it writes an event.
extension SocialReader {
  /// The newest posts, without comments and shares.
  package func newestPosts(count: Int) throws(DatabaseError) -> [PostID] {
    try view { view throws(DatabaseError) in try view.newestPosts(in: [0..<Int64.max], count: count) }
  }

  /// What a starting gateway loads: with `allGone`, `reduceBarriers`, `reduceSanctioned` and `reduceRestricting`.
  package enum Preload {
    case deletedAccounts, barriers, sanctions, restrictions

    fileprivate var sources: [String] {
      switch self {
      case .deletedAccounts: ["gone"]
      case .barriers: ["amend", "gone", "bond INDEXED BY bond_blocker WHERE kind = \(bond: .block)"]
      case .sanctions: ["sanction"]
      case .restrictions: ["barrier", "reply_limit", "bond INDEXED BY bond_lock WHERE kind = \(bond: .lock)"]
      }
    }
  }

  /// Whether loading it reads fewer than `limit` rows of each table.
  package func isSmall(_ preload: Preload, limit: Int) throws(DatabaseError) -> Bool {
    try view { view throws(DatabaseError) in
      for source in preload.sources {
        let counts = try view.rows.all("SELECT count(*) FROM (SELECT 1 FROM \(source) LIMIT ?1) r", limit) {
          Int($0.integer(0))
        }
        if counts.reduce(0, +) >= limit { return false }
      }
      return true
    }
  }

  /// Adds every deleted post or account and every blocked user to a summary, each with the user who did it.
  public func reduceBarriers<Summary: Sendable>(
    into initial: Summary, _ add: (inout Summary, UserID, Bond.Target) -> Void
  )
    throws(DatabaseError) -> Summary
  {
    try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan("SELECT user, id FROM amend WHERE text IS NULL") { row in
        if let post = row.entry(0) { add(&summary, post.author, .post(post)) }
      }
      try view.rows.scan("SELECT user FROM gone") { add(&summary, $0.user(0), .user($0.user(0))) }
      let blocks = "SELECT user, target FROM bond INDEXED BY bond_blocker WHERE kind = \(bond: .block)"
      try view.rows.scan(blocks) { row in
        add(&summary, row.user(0), .user(row.user(1)))
      }
      return summary
    }
  }

  /// Calls `take` with every post and comment that has an id of the app.
  package func eachImportedPost(_ take: (PostID) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in
      try view.rows.scan("SELECT user, id FROM post WHERE app_id IS NOT NULL") { $0.entry(0).map(take) }
    }
  }

  /// What references stand for.
  public struct Originals: Sendable {
    /// For a share it is the shared post. Ids of which the results know nothing are missing.
    public var posts: [PostReference: PostID]
    /// How far the partitions of their authors were before.
    public var progress: [UserID: Progress]
  }

  /// Like `originals`, but it tells which ids are unknown, and reads no texts for those that are no shares.
  public func originals(forWriting references: Set<PostReference>) throws(DatabaseError) -> Originals {
    let ids = references.compactMap { if case .id(let id) = $0 { id } else { nil } }
    let (progress, kinds) = try view { view throws(DatabaseError) in
      let progress = try view.rows.progress(around: Set(ids.map(\.author)))
      let kinds = try view.rows.own(
        """
        SELECT kind FROM post WHERE user = ?1 AND id = ?2
        UNION ALL SELECT \(post: .share) FROM unshared WHERE user = ?1 AND id = ?2
        UNION ALL SELECT 0 FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL UNION ALL SELECT 0 FROM gone WHERE user = ?1
        """, each: ids, { [$0.author, $0.id] },
        read: { id, row in (id: id, isShare: row.integer(0) == TimelineTables.PostKind.share.rawValue) })
      return (progress, kinds)
    }
    let rest = references.subtracting(ids.map(PostReference.id)).union(kinds.filter(\.isShare).map { .id($0.id) })
    var posts = rest.isEmpty ? [:] : try originals(rest)
    for (id, isShare) in kinds where !isShare && posts[.id(id)] == nil { posts[.id(id)] = id }
    return Originals(posts: posts, progress: progress)
  }

  package func eachDeletedAccount(_ take: (UserID) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in try view.rows.scan("SELECT user FROM gone") { take($0.user(0)) } }
  }
}
