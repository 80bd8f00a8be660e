import Database
import Primitives
import Social
import Visibility

/// The reactions to a post that no sanction hides, also those across blocks.
package struct Tally: Sendable {
  package var likes: Int64 = 0
  package var comments: Int64 = 0
  package var shares: Int64 = 0
  /// Whether it has any, also hidden ones.
  fileprivate var (isLiked, isShared) = (false, false)
  package var ownLikes: [Reaction] = []
  package var ownShares: [Reaction] = []
}

extension TimelineView {
  /// `+ 0` keeps the planners from using the index for queries that do not repeat this condition.
  private static let isReaction = "kind + 0 <> \(post: .post)"
  static let reactorIndex = "CREATE INDEX post_reactor ON post(user, about) WHERE \(isReaction);"

  private static let likeQuery = "SELECT stamp FROM bond WHERE user = ?1 AND kind = \(bond: .like) AND target = ?2"
  private static let shareQuery =
    "SELECT stamp FROM post INDEXED BY post_share WHERE user = ?1 AND kind = \(post: .share) AND about = ?2"

  /// The rows of each kind must be added. `tally` counts the people who shared, so only one share of each is subtracted.
  static let countsQuery = """
    SELECT kind, n FROM tally WHERE target = ?1
    UNION ALL SELECT kind, -count(*) FROM withheld w WHERE target = ?1 AND (kind <> \(tally: .shares) OR NOT EXISTS (
      SELECT 1 FROM withheld o WHERE o.target = ?1 AND o.kind = w.kind AND o.user = w.user AND o.id < w.id)) GROUP BY kind
    """

  package static let idOfBonds = ModerationTables.noID

  /// The reactions to a user and to some of the user's posts that sanctions hide. Likes and follows have `idOfBonds`.
  package func withheld(from targets: [Bond.Target]) throws(DatabaseError) -> [Bond.Target: Set<PostID>] {
    let posts = targets.compactMap(\.post).sorted()
    // The posts of an author stand together.
    var ranges = Set(targets.filter { $0.post == nil }).map { (first: $0, last: $0) }
    if let first = posts.first, let last = posts.last { ranges.append((.post(first), .post(last))) }
    var found: [Bond.Target: Set<PostID>] = [:]
    try rows.lookUp(
      "SELECT user, id, target FROM withheld WHERE target BETWEEN ?1 AND ?2", ranges.map { [$0.first, $0.last] },
      isOwn: false
    ) { place, row in
      let target = ranges[place].first.post == nil ? ranges[place].first : row.postID(2).map(Bond.Target.post)
      if let target, let reaction = row.entry(0) { found[target, default: []].insert(reaction) }
    }
    return found
  }

  /// In the order of the posts. The own reactions are those of `user`.
  package func tallies(of posts: [PostID], for user: UserID?) throws(DatabaseError) -> [Tally] {
    var tallies = [Tally](repeating: Tally(), count: posts.count)
    let counts = LookUp(Self.countsQuery, posts.map { [$0] }, isOwn: false) { place, row in
      if row.integer(1) < 0, flaw("counts include what sanctions hide") { return }
      switch TimelineTables.TallyKind(rawValue: row.integer(0)) {
      case .likes:
        tallies[place].likes += row.integer(1)
        tallies[place].isLiked = true
      case .comments: tallies[place].comments += row.integer(1)
      case .shares:
        tallies[place].shares += row.integer(1)
        tallies[place].isShared = true
      case .followers, nil: break
      }
    }
    let isOneTrip = rows.isRemote && user != nil
    if !isOneTrip { try rows.run([counts]) }
    guard let user else { return tallies }
    let liked = posts.indices.filter { isOneTrip || tallies[$0].isLiked }
    let shared = posts.indices.filter { isOneTrip || tallies[$0].isShared }
    let likes = LookUp(Self.likeQuery, liked.map { [user, posts[$0]] }, isOwn: true) {
      tallies[liked[$0]].ownLikes.append(Reaction(user, to: .post(posts[liked[$0]]), at: $1.integer(0)))
    }
    let shares = LookUp(Self.shareQuery, shared.map { [user, posts[$0]] }, isOwn: true) {
      tallies[shared[$0]].ownShares.append(Reaction(user, to: .post(posts[shared[$0]]), at: $1.integer(0)))
    }
    try rows.run(isOneTrip ? [counts, likes, shares] : [likes, shares])
    return tallies
  }

  /// The likes, comments and shares that these posts have from some people, who are listed for each author. Those that
  /// sanctions hide are left out. For the `restricted` posts, it has everybody's comments since the given time.
  package func reactions(to posts: [PostID], by people: [UserID: Set<UserID>], restricted: [PostID: Int64])
    throws(DatabaseError) -> (
      likes: [Reaction], posts: [PostFacts]
    )
  {
    let concerned = Set(posts.filter { people[$0.author] != nil || restricted[$0] != nil })
    if concerned.isEmpty { return ([], []) }
    // The posts of an author stand together among the reactions of a user.
    var ranges: [[any QueryValue]] = []
    for (author, own) in Dictionary(grouping: concerned, by: \.author) {
      guard let first = own.min(), let last = own.max() else { continue }
      for user in people[author] ?? [] { ranges.append([user, first, last]) }
    }
    var likes: [Reaction] = []
    var ids: [PostID] = []
    let liking = LookUp(
      """
      SELECT user, target, stamp FROM bond WHERE user = ?1 AND kind = \(bond: .like) AND target BETWEEN ?2 AND ?3
      AND NOT \(ModerationTables.isSuspended("?1"))
      """,
      ranges, isOwn: true
    ) { _, row in
      guard let post = row.postID(1), concerned.contains(post) else { return }
      likes.append(Reaction(row.user(0), to: .post(post), at: row.integer(2)))
    }
    let writing = LookUp(
      "SELECT user, id, about FROM post WHERE user = ?1 AND about BETWEEN ?2 AND ?3 AND \(Self.isReaction)",
      ranges, isOwn: true
    ) { _, row in
      if let post = row.postID(2), concerned.contains(post), let id = row.entry(0) { ids.append(id) }
    }
    // The stamp of a comment is never later than the time in its id.
    let starts: [[any QueryValue]] = restricted.map { [$0.key, EventID(atLeast: $0.value)] }
    let replying = LookUp(
      "SELECT user, id FROM post INDEXED BY post_comment WHERE about = ?1 AND id >= ?2 AND kind = \(post: .comment)",
      starts, isOwn: false
    ) { _, row in
      if let id = row.entry(0) { ids.append(id) }
    }
    try rows.run([liking, writing, replying])
    let written = try stored(ids)
    return (likes, written.values.filter { !$0.isSanctioned })
  }

  /// All likes, comments and shares of these posts that no sanction hides.
  package func allReactions(to posts: [PostID]) throws(DatabaseError) -> (likes: [Reaction], posts: [PostFacts]) {
    let keys: [[any QueryValue]] = posts.map { [$0] }
    var likes: [Reaction] = []
    var ids: [PostID] = []
    let liking = """
      SELECT user, stamp FROM bond b INDEXED BY bond_liker WHERE target = ?1 AND kind = \(bond: .like) AND id IS NOT NULL
      AND NOT \(ModerationTables.isSuspended("b.user"))
      """
    let writing = """
      SELECT user, id FROM post INDEXED BY post_comment WHERE about = ?1 AND kind = \(post: .comment)
      UNION ALL SELECT user, id FROM post INDEXED BY post_share WHERE about = ?1 AND kind = \(post: .share)
      """
    try rows.run([
      LookUp(liking, keys, isOwn: false) {
        likes.append(Reaction($1.user(0), to: .post(posts[$0]), at: $1.integer(1)))
      },
      LookUp(writing, keys, isOwn: false) { if let id = $1.entry(0) { ids.append(id) } },
    ])
    return (likes, try stored(ids).values.filter { !$0.isSanctioned })
  }

  /// The shares of these posts by these people, at or after an id, unless sanctions hide them.
  package func shares(of posts: [PostID], by people: Set<UserID>, from start: EventID) throws(DatabaseError)
    -> [Reaction]
  {
    let sharers = try rows.all(
      "SELECT n FROM tally WHERE target = ?1 AND kind = \(tally: .shares)", each: posts, { [$0] },
      read: { ($0, $1.integer(0)) })
    // Go through the shorter list: the shares or the people.
    var rarely = [[any QueryValue]]()
    var often = [[any QueryValue]]()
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
    let sql = """
      SELECT user, about, stamp FROM post p INDEXED BY post_share WHERE kind = \(post: .share)
      AND NOT EXISTS (SELECT 1 FROM withheld w WHERE w.user = p.user AND w.id = p.id)
      """
    try rows.run([
      LookUp(sql + " AND about = ?1 AND id >= ?2", rarely, isOwn: false, row: add),
      LookUp(sql + " AND user = ?1 AND about = ?2 AND id >= ?3", often, isOwn: true, row: add),
    ])
    return shares
  }
}
