import Database
import Social
import Visibility

/// All stored reactions to a post, also those that do not count.
package struct Tally: Sendable {
  package var likes: Int64 = 0
  package var comments: Int64 = 0
  package var shares: Int64 = 0
  package var ownLikes: [Reaction] = []
  package var ownShares: [Reaction] = []
}

extension TimelineView {
  private static let likeQuery = "SELECT stamp FROM bond WHERE user = ?1 AND kind = \(bond: .like) AND target = ?2"
  private static let shareQuery =
    "SELECT stamp FROM post INDEXED BY post_share WHERE user = ?1 AND kind = \(post: .share) AND about = ?2"

  /// In the order of the posts. The own reactions are those of `user`.
  package func tallies(of posts: [PostID], for user: UserID?) throws(DatabaseError) -> [Tally] {
    var tallies = [Tally](repeating: Tally(), count: posts.count)
    let counts = LookUp("SELECT kind, n FROM tally WHERE target = ?1", posts.map { [$0] }, isOwn: false) { place, row in
      switch TimelineTables.TallyKind(rawValue: row.integer(0)) {
      case .likes: tallies[place].likes += row.integer(1)
      case .comments: tallies[place].comments += row.integer(1)
      case .shares: tallies[place].shares += row.integer(1)
      case .followers, nil: break
      }
    }
    let isOneTrip = rows.isRemote && user != nil
    if !isOneTrip { try rows.run([counts]) }
    guard let user else { return tallies }
    let liked = posts.indices.filter { isOneTrip || tallies[$0].likes > 0 }
    let shared = posts.indices.filter { isOneTrip || tallies[$0].shares > 0 }
    let likes = LookUp(Self.likeQuery, liked.map { [user, posts[$0]] }, isOwn: true) {
      tallies[liked[$0]].ownLikes.append(Reaction(user, to: .post(posts[liked[$0]]), at: $1.integer(0)))
    }
    let shares = LookUp(Self.shareQuery, shared.map { [user, posts[$0]] }, isOwn: true) {
      tallies[shared[$0]].ownShares.append(Reaction(user, to: .post(posts[shared[$0]]), at: $1.integer(0)))
    }
    try rows.run(isOneTrip ? [counts, likes, shares] : [likes, shares])
    return tallies
  }

  /// The likes, comments and shares that these posts have from some people, who are listed for each author.
  package func reactions(to posts: [PostID], by people: [UserID: Set<UserID>]) throws(DatabaseError) -> (
    likes: [Reaction], posts: [PostFacts]
  ) {
    let concerned = posts.filter { people[$0.author] != nil }
    if concerned.isEmpty { return ([], []) }
    // The posts of an author stand together among the likes of a user.
    var ranges: [[any QueryValue]] = []
    for (author, own) in Dictionary(grouping: concerned, by: \.author) {
      guard let first = own.min(), let last = own.max() else { continue }
      for user in people[author] ?? [] { ranges.append([user, first, last]) }
    }
    var likes: [Reaction] = []
    var ids: [PostID] = []
    let liking = LookUp(
      "SELECT user, target, stamp FROM bond WHERE user = ?1 AND kind = \(bond: .like) AND target BETWEEN ?2 AND ?3",
      ranges, isOwn: true
    ) { _, row in
      guard let post = row.postID(1), concerned.contains(post) else { return }
      likes.append(Reaction(row.user(0), to: .post(post), at: row.integer(2)))
    }
    let writing = LookUp(
      """
      SELECT user, id FROM post INDEXED BY post_comment WHERE about = ?1 AND kind = \(post: .comment)
      UNION ALL SELECT user, id FROM post INDEXED BY post_share WHERE about = ?1 AND kind = \(post: .share)
      """, concerned.map { [$0] }, isOwn: false
    ) { place, row in
      if people[concerned[place].author]?.contains(row.user(0)) == true, let id = row.entry(0) { ids.append(id) }
    }
    try rows.run([liking, writing])
    let written = try stored(ids)
    return (likes, Array(written.values))
  }

  /// The shares of these posts by these people, at or after an id.
  package func shares(of posts: [PostID], by people: Set<UserID>, from start: EventID) throws(DatabaseError)
    -> [Reaction]
  {
    let sharers = try rows.all(
      "SELECT n FROM tally WHERE target = ?1 AND kind = \(tally: .shares)", each: posts, { [$0] },
      read: { ($0, $1.integer(0)) })
    // Go through the shorter list: the shares or the people.
    var (rarely, often) = ([[any QueryValue]](), [[any QueryValue]]())
    for (post, count) in Dictionary(sharers, uniquingKeysWith: +) {
      if count <= people.count {
        rarely.append([post, start])
      } else {
        for user in people { often.append([user, post, start]) }
      }
    }
    var shares: [Reaction] = []
    let add: (Int, any ResultRow) -> Void = { _, row in
      guard people.contains(row.user(0)), let post = row.postID(1) else { return }
      shares.append(Reaction(row.user(0), to: .post(post), at: row.integer(2)))
    }
    let sql = "SELECT user, about, stamp FROM post INDEXED BY post_share WHERE kind = \(post: .share)"
    try rows.run([
      LookUp(sql + " AND about = ?1 AND id >= ?2", rarely, isOwn: false, row: add),
      LookUp(sql + " AND user = ?1 AND about = ?2 AND id >= ?3", often, isOwn: true, row: add),
    ])
    return shares
  }
}
