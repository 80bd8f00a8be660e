import Database
import Social

extension SocialReader {
  /// Some authors that many people care about, the most popular first.
  package func popularAuthors(count: Int) throws(DatabaseError) -> [UserID] {
    let modelled = Array(try model(wanted: []).authors.prefix(count))
    guard modelled.count < count else { return modelled }
    // A young platform has no model, or one that lacks its newest authors.
    let sample = try store.read(.recommendations) { rows throws(DatabaseError) in
      try rows.all("SELECT author FROM taste LIMIT ?1", 2000) { $0.user(0) }
    }
    let counts = Dictionary(sample.map { ($0, 1) }, uniquingKeysWith: +)
    return counts.sorted { ($0.value, $1.key) > ($1.value, $0.key) }.prefix(count).map(\.key)
  }
}

extension TimelineView {
  /// Those whom a user has unfollowed or reported, also for a post.
  package func rejected(by user: UserID) throws(DatabaseError) -> [UserID] {
    let sql = """
      SELECT target, 0 FROM ended WHERE user = ?1 AND kind = \(bond: .follow)
      UNION ALL SELECT target, kind FROM report WHERE user = ?1 LIMIT 20000
      """
    return try rows.own(sql, user) { row in
      row.integer(1) == ModerationTables.TargetKind.post.rawValue ? row.postID(0)?.author : row.user(0)
    }
  }

  /// Those who have a post, in the same order.
  package func authors(among users: [UserID]) throws(DatabaseError) -> [UserID] {
    let sql = "SELECT 1 FROM post INDEXED BY post_shown WHERE user = ?1 AND kind <> \(post: .comment) LIMIT 1"
    let found = Set(try rows.own(sql, each: users, { [$0] }, read: { user, _ in user }))
    return users.filter(found.contains)
  }
}
