import Database
import Social
import Visibility

/// The look-ups behind the posts for you. Each reads a limited number of rows for a key.
extension TimelineView {
  /// The condition on `stamp` keeps PostgreSQL from choosing these for other queries.
  static let recentIndexes = """
    CREATE INDEX post_recent ON post(stamp) WHERE kind = \(post: .post) AND stamp <> 0;
    CREATE INDEX bond_recent ON bond(stamp) WHERE kind = \(bond: .like) AND stamp <> 0;
    """

  /// The newest `count` posts of each period, without comments and shares.
  package func newestPosts(in periods: [Range<Int64>], count: Int) throws(DatabaseError) -> [PostID] {
    let source = "user, id FROM post INDEXED BY post_recent WHERE kind = \(post: .post)"
    return try newest(source, in: periods, count: count) { $0.entry(1) }
  }

  /// The post of each of the newest `count` likes of each period.
  package func newestLiked(in periods: [Range<Int64>], count: Int) throws(DatabaseError) -> [PostID] {
    let source = "target FROM bond INDEXED BY bond_recent WHERE kind = \(bond: .like)"
    return try newest(source, in: periods, count: count) { $0.postID(1) }
  }

  private func newest(_ source: String, in periods: [Range<Int64>], count: Int, read: (any ResultRow) -> PostID?)
    throws(DatabaseError) -> [PostID]
  {
    let sql = "SELECT stamp, \(source) AND stamp <> 0 AND stamp >= ?1 AND stamp < ?2 ORDER BY stamp DESC LIMIT ?3"
    var lists = [[(stamp: Int64, post: PostID)]](repeating: [], count: periods.count)
    try rows.lookUp(sql, periods.map { [$0.lowerBound, $0.upperBound, count] }, isOwn: false) { place, row in
      if let post = read(row) { lists[place].append((row.integer(0), post)) }
    }
    return lists.flatMap { list in list.sorted { $0 > $1 }.prefix(count).map(\.post) }
  }

  /// The posts among each author's newest `count` posts and shares of a period.
  package func newestPosts(of authors: [UserID], in period: Range<Int64>, count: Int) throws(DatabaseError) -> [PostID]
  {
    let sql = """
      SELECT id, kind FROM post INDEXED BY post_shown WHERE user = ?1 AND id >= ?2 AND id < ?3
      AND kind <> \(post: .comment) ORDER BY id DESC LIMIT ?4
      """
    let start = EventID(atLeast: period.lowerBound)
    let end = EventID(atLeast: period.upperBound)
    var posts: [PostID] = []
    try rows.lookUp(sql, authors.map { [$0, start, end, count] }, isOwn: true) { place, row in
      guard row.integer(1) == TimelineTables.PostKind.post.rawValue, let id = row.eventID(0) else { return }
      posts.append(PostID(author: authors[place], id: id))
    }
    return posts
  }

  /// For each post, about the first `count` people besides its author who liked it, commented on it or shared it.
  package func firstReactors(to posts: [PostID], count: Int) throws(DatabaseError) -> [[UserID]] {
    let sources = [
      "bond INDEXED BY bond_liker WHERE target = ?1 AND kind = \(bond: .like) AND id IS NOT NULL ORDER BY id",
      "post INDEXED BY post_comment WHERE about = ?1 AND kind = \(post: .comment) ORDER BY id",
      "post INDEXED BY post_share WHERE about = ?1 AND kind = \(post: .share) ORDER BY user",
    ]
    let keys: [[any QueryValue]] = posts.map { [$0, count] }
    var reactions = [[PostID]](repeating: [], count: posts.count)
    let lookUps = sources.map { source in
      LookUp("SELECT user, id FROM \(source) LIMIT ?2", keys, isOwn: false) { place, row in
        if let reaction = row.entry(0) { reactions[place].append(reaction) }
      }
    }
    try rows.run(lookUps)
    return zip(posts, reactions).map { post, found in
      var seen: Set = [post.author]
      return Array(found.sorted().map(\.author).filter { seen.insert($0).inserted }.prefix(count))
    }
  }

  /// The earliest stamp of each user's first post, profile and first few bonds. No event says when an account was made.
  /// Backdating gains at most the clocks' tolerance, unless the event is imported.
  package func firstStamps(of users: [UserID]) throws(DatabaseError) -> [UserID: Int64] {
    let sql = """
      SELECT (SELECT stamp FROM post WHERE user = ?1 ORDER BY id LIMIT 1),
        (SELECT min(stamp) FROM profile WHERE user = ?1),
        (SELECT min(stamp) FROM (SELECT stamp FROM bond WHERE user = ?1 ORDER BY kind, target LIMIT 20) AS few)
      """
    var stamps: [UserID: Int64] = [:]
    try rows.lookUp(sql, users.map { [$0] }, isOwn: true) { place, row in
      stamps[users[place]] = (0..<3).compactMap { row.optionalInteger($0) }.min()
    }
    let firstLate = "SELECT a.id, a.time FROM arrival a WHERE user = ?1 AND imported <> 1 ORDER BY id LIMIT 1"
    try rows.lookUp(firstLate, users.map { [$0] }, isOwn: true) { place, row in
      guard let id = row.eventID(0), let stamp = stamps[users[place]], id.milliseconds <= stamp else { return }
      stamps[users[place]] = max(stamp, row.integer(1) - RecordCheck.clockTolerance)
    }
    return stamps
  }
}
