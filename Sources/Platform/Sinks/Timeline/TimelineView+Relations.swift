import Database
import Social
import Visibility

/// Collects the rows of several look-ups in one `Relations`.
final class RelationRows {
  var relations = Relations()
  /// The users whose rows have reached their limit in `around`, and so may be incomplete.
  private(set) var truncated: Set<UserID> = []

  /// With constant kinds, PostgreSQL may choose the partial indexes, and read all blocks of the target to find one.
  private static let ofPair = """
    SELECT user, kind, target, stamp, -1 FROM bond WHERE user = ?1 AND target = ?2 AND kind = ?3
    UNION ALL SELECT user, \(bond: .block), target, since, until FROM barrier
    WHERE user = ?1 AND target = ?2 AND kind = ?4
    """

  /// At most `?2` rows of each table. An ended block moves from one to the other, so one statement must read both.
  private static func firstBlocks(bonds: String, barriers: String) -> String {
    """
    SELECT * FROM (SELECT user, kind, target, stamp, -1 AS until FROM \(bonds) LIMIT ?2) b
    UNION ALL SELECT * FROM (SELECT user, \(bond: .block) AS bond_kind, target, since, until
      FROM \(barriers) AND kind = \(barrier: .block) LIMIT ?2) f
    """
  }

  private static let firstOfTarget = firstBlocks(
    bonds: "bond INDEXED BY bond_blocker WHERE target = ?1 AND kind = \(bond: .block)",
    barriers: "barrier WHERE target = ?1")
  private static let ofMute = """
    SELECT user, kind, target, stamp, -1 FROM bond WHERE user = ?1 AND kind = \(bond: .mute) AND target = ?2
    """

  private static let lastingHides = """
    SELECT user, \(bond: .hide) AS bond_kind, target, since, -1 AS until FROM barrier
    WHERE user = ?1 AND kind = \(barrier: .hide)
    """
  private static let ofHide = """
    SELECT user, kind, target, stamp, -1 FROM bond WHERE user = ?1 AND kind = \(bond: .hide) AND target = ?2
    UNION ALL \(lastingHides) AND target = ?2
    """

  private static func target(of kind: Bond.Kind, _ row: any ResultRow, column: Int32) -> Bond.Target {
    let post = kind == .hide || kind == .threadMute ? row.postID(column) : nil
    return post.map(Bond.Target.post) ?? .user(row.user(column))
  }

  private func add(_ row: any ResultRow) {
    guard let kind = Bond.Kind(rawValue: row.integer(1)) else { return }
    let bond = Bond(row.user(0), kind, Self.target(of: kind, row, column: 2))
    if row.integer(4) < 0 {
      relations.bonds[bond] = Relations.State(stamp: row.integer(3), holds: true)
    } else {
      relations.addFormerBlock(bond, since: row.integer(3), until: row.integer(4))
    }
  }

  private static func list(_ kinds: [Bond.Kind]) -> String { kinds.map { String($0.rawValue) }.joined(separator: ", ") }

  /// The users' own bonds of these kinds, and the blocks by them and of them, up to a limit for each user.
  func around(_ users: [UserID], kinds: [Bond.Kind], limit: (UserID) -> Int) -> [LookUp] {
    var remaining: [Int] = users.map(limit)
    let keys: [[any QueryValue]] = zip(users, remaining).map { [$0, $1] }
    for (user, count) in zip(users, remaining) where count == 0 { truncated.insert(user) }
    var own = Self.firstBlocks(
      bonds: "bond WHERE user = ?1 AND kind IN (\(Self.list(kinds)))", barriers: "barrier WHERE user = ?1")
    if kinds.contains(.hide) { own += " UNION ALL SELECT * FROM (\(Self.lastingHides) LIMIT ?2) h" }
    let addRow: (Int, any ResultRow) -> Void = { place, row in
      self.add(row)
      remaining[place] -= 1
      if remaining[place] == 0 { self.truncated.insert(users[place]) }
    }
    return [LookUp(own, keys, isOwn: true, row: addRow), LookUp(Self.firstOfTarget, keys, isOwn: false, row: addRow)]
  }

  /// The user's mutes, and the blocks by and of the user.
  func blocksAndMutes(of user: UserID, limit: Int) -> [LookUp] {
    around([user], kinds: [.mute, .block]) { _ in limit }
  }

  func bonds(by user: UserID, kinds: [Bond.Kind]) -> LookUp {
    let sql = "SELECT user, kind, target, stamp, -1 FROM bond WHERE user = ?1 AND kind IN (\(Self.list(kinds)))"
    return LookUp(sql, [[user]], isOwn: true) { self.add($1) }
  }

  func mutes(by user: UserID, of others: Set<UserID>) -> LookUp {
    LookUp(Self.ofMute, others.map { [user, $0] }, isOwn: true) { self.add($1) }
  }

  func blocks(_ bonds: Set<Bond>) -> LookUp {
    let keys = bonds.map { bond -> [any QueryValue] in
      [bond.user, bond.target, Bond.Kind.block.rawValue, TimelineTables.BarrierKind.block.rawValue]
    }
    return LookUp(Self.ofPair, keys, isOwn: true) { self.add($1) }
  }

  private func possibleHides(of comments: [PostFacts]) -> [Bond] {
    comments.flatMap { comment in
      Set(comment.about.map(relations.keepers) ?? []).map { Bond($0, .hide, .post(comment.post)) }
    }
  }

  /// Whether their keepers have hidden these comments.
  func hides(of comments: [PostFacts]) -> LookUp {
    LookUp(Self.ofHide, possibleHides(of: comments).map { [$0.user, $0.target] }, isOwn: true) { self.add($1) }
  }

  /// When the keepers of these comments last showed them again. A hide that arrives later may be older.
  func unhides(of comments: [PostFacts]) -> LookUp {
    let bonds = possibleHides(of: comments)
    let sql = "SELECT stamp FROM ended WHERE user = ?1 AND kind = \(bond: .hide) AND target = ?2"
    return LookUp(sql, bonds.map { [$0.user, $0.target] }, isOwn: true) {
      self.relations.addEnd(of: bonds[$0], at: $1.integer(0))
    }
  }

  func sanctions(of targets: some Sequence<Bond.Target>) -> LookUp {
    let all = Array(Set(targets))
    let keys = all.map { target -> [any QueryValue] in
      let ids = ModerationTables.ids(of: target)
      return [target.user, ModerationTables.TargetKind(target).rawValue, ids.lowerBound, ids.upperBound]
    }
    let sql = """
      SELECT stamp, holds, id, (SELECT e.until FROM expiry e WHERE e.user = ?1)
      FROM sanction WHERE user = ?1 AND kind = ?2 AND id BETWEEN ?3 AND ?4
      """
    return LookUp(sql, keys, isOwn: true) { place, row in
      for sanction in Sanction.all(of: all[place]) where ModerationTables.id(of: sanction) == row.eventID(2) {
        var state = Relations.State(stamp: row.integer(0), holds: row.integer(1) == 1)
        if sanction.target.post == nil, sanction.source == .moderators { state.expiry = row.optionalInteger(3) }
        self.relations.learn(sanction, state)
      }
    }
  }

  /// Earlier releases stored no time for a deletion. It then counts as later than all reactions.
  func deletions(of posts: [PostID]) -> LookUp {
    let sql = """
      SELECT since FROM barrier WHERE user = ?1 AND kind = \(barrier: .post) AND target = ?2
      UNION ALL SELECT since FROM barrier WHERE user = ?1 AND kind = \(barrier: .account)
      UNION ALL SELECT \(Int64.max) FROM amend WHERE user = ?1 AND id = ?3 AND text IS NULL
      UNION ALL SELECT \(Int64.max) FROM gone WHERE user = ?1
      """
    return LookUp(sql, posts.map { [$0.author, $0, $0.id] }, isOwn: true) {
      self.relations.addDeletion(of: .post(posts[$0]), at: $1.integer(0))
    }
  }

  func ends(of user: UserID) -> LookUp {
    let kinds = "\(bond: .follow), \(bond: .mute), \(bond: .block), \(bond: .threadMute)"
    return LookUp("SELECT kind, target, stamp FROM ended WHERE user = ?1 AND kind IN (\(kinds))", [[user]], isOwn: true)
    { _, row in
      guard let kind = Bond.Kind(rawValue: row.integer(0)) else { return }
      self.relations.addEnd(of: Bond(user, kind, Self.target(of: kind, row, column: 1)), at: row.integer(2))
    }
  }
}

extension TimelineView {
  package static let preloadedBlocks = 100

  /// With at most so many of the user's follows, in the order of their targets. A viewer whose blocks and mutes reach
  /// `blockLimit` is partial.
  package func viewer(_ user: UserID?, follows limit: Int = 0, blockLimit: Int = preloadedBlocks)
    throws(DatabaseError) -> (viewer: Viewer, follows: [Reaction])
  {
    guard let user else { return (Viewer(), []) }
    let found = RelationRows()
    var follows: [Reaction] = []
    let key: [any QueryValue] = [user, Bond.Kind.follow.rawValue, limit]
    let followed = LookUp(Self.bondsQuery, limit > 0 ? [key] : [], isOwn: true) {
      follows.append(Reaction(user, to: .user($1.user(0)), at: $1.integer(1)))
    }
    let answers = limit > 0 ? [found.acceptances(of: user)] : []
    let blocks = RelationRows()
    let own = [found.bonds(by: user, kinds: [.lock, .threadMute]), followed]
    try rows.run(blocks.blocksAndMutes(of: user, limit: blockLimit) + own + answers)
    var viewer = Viewer(partial: user, found.relations)
    if blocks.truncated.isEmpty { viewer.learn(blocksAndMutes: blocks.relations, with: nil) }
    return (viewer, follows.filter { !found.relations.isRemoved($0) })
  }

  /// A user's mutes, and the blocks in both directions. Nil if they are too many.
  package func blocksAndMutes(of user: UserID, ifFewerThan limit: Int) throws(DatabaseError) -> Relations? {
    let found = RelationRows()
    try rows.run(found.blocksAndMutes(of: user, limit: limit))
    return found.truncated.isEmpty ? found.relations : nil
  }

  package func blocksAndMutes(of user: UserID, with others: Set<UserID>) throws(DatabaseError) -> Relations {
    let found = RelationRows()
    let blocks = Set(others.flatMap { Reaction(user, to: .user($0), at: 0).blocks })
    try rows.run([found.blocks(blocks), found.mutes(by: user, of: others)])
    return found.relations
  }

  /// With all follows and ended bonds, so that later events can keep it up to date. If the user's blocks reach the
  /// limit, it has none of them.
  package func listeningViewer(_ user: UserID, blockLimit: Int) throws(DatabaseError)
    -> (viewer: Viewer, hasBlocks: Bool)
  {
    let found = RelationRows()
    try rows.run(found.around([user], kinds: [.block]) { _ in blockLimit })
    if !found.truncated.isEmpty { found.relations = Relations() }
    let own = [found.bonds(by: user, kinds: [.mute, .threadMute]), found.follows(by: user)]
    try rows.run(own + [found.ends(of: user), found.acceptances(of: user)])
    return (Viewer(user, found.relations), found.truncated.isEmpty)
  }

  /// The blocks and removals by a user and of the user. Nil if the blocks are too many.
  package func followBarriers(around user: UserID, ifFewerThan limit: Int) throws(DatabaseError) -> Relations? {
    let found = RelationRows()
    let blocks = found.around([user], kinds: [.block]) { _ in limit }
    try rows.run(blocks + [found.removals(by: user), found.acceptances(of: user)])
    return found.truncated.isEmpty ? found.relations : nil
  }

  /// What the keepers below these posts have blocked and hidden, and the restrictions of the threads of `answered`.
  /// The `truncated` keepers have reached their limits.
  package func defences(below posts: [PostID], answered: [PostID], in threads: Threads, limit: (UserID) -> Int)
    throws(DatabaseError) -> (relations: Relations, truncated: Set<UserID>)
  {
    let found = RelationRows()
    found.relations.threads = threads
    let tops = answered.map(threads.top)
    let keepers = Set((posts + tops).map(\.author))
    try rows.run(found.around(Array(keepers), kinds: [.block, .hide], limit: limit) + found.restrictions(of: tops))
    return (found.relations, found.truncated)
  }

  /// The blocks between the people of these reactions, the deletions of these posts, and the sanctions of these targets.
  /// For `comments`, also their threads, and what the keepers of these have blocked, hidden and restricted.
  package func relations(
    for reactions: [Reaction], deletionsOf posts: [PostID], comments: [PostFacts] = [],
    sanctionsOf targets: [Bond.Target] = [], in known: Threads? = nil
  ) throws(DatabaseError) -> Relations {
    if reactions.isEmpty, posts.isEmpty, comments.isEmpty, targets.isEmpty { return Relations() }
    let found = RelationRows()
    let parents = comments.compactMap(\.about)
    found.relations.threads = if let known { known } else { try threads(above: parents) }
    var blocks = Set(reactions.filter { $0.user != $0.recipient }.flatMap(\.blocks))
    for comment in comments {
      for keeper in comment.about.map(found.relations.keepers) ?? [] where keeper != comment.post.author {
        blocks.formUnion(Reaction(comment.post.author, to: .user(keeper), at: 0).blocks)
      }
    }
    let lookUps = [
      found.blocks(blocks), found.deletions(of: Array(Set(posts))), found.hides(of: comments),
      found.sanctions(of: targets),
    ]
    try rows.run(lookUps + found.restrictions(of: parents.map(found.relations.threads.top)))
    try addTies(around: comments, to: &found.relations)
    return found.relations
  }

  private static let bondsQuery =
    "SELECT target, stamp FROM bond WHERE user = ?1 AND kind = ?2 ORDER BY target LIMIT ?3"

  /// The follows, mutes or blocks of each user, in the order of their targets.
  package func bonds(of users: [UserID], _ kind: Bond.Kind, limit: Int = .max) throws(DatabaseError) -> [Reaction] {
    try rows.own(
      Self.bondsQuery, each: users, { [$0, kind.rawValue, limit] },
      read: { Reaction($0, to: .user($1.user(0)), at: $1.integer(1)) })
  }

  /// Those of these people's follows of a user that exist.
  package func follows(of user: UserID, by people: Set<UserID>) throws(DatabaseError) -> [Reaction] {
    // With a constant kind, PostgreSQL may choose `bond_follower`, and read all followers to find one.
    try rows.own(
      "SELECT stamp FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3", each: people,
      { [$0, Bond.Kind.follow.rawValue, user] },
      read: { Reaction($0, to: .user(user), at: $1.integer(0)) })
  }

  /// SQLite uses the partial index `bond_liker` only if the query repeats its condition on `id`.
  private static func fansQuery(_ kind: Bond.Kind) -> String {
    """
    SELECT user, id, stamp, CASE WHEN \(ModerationTables.isSuspended("b.user")) THEN 1 ELSE 0 END
    FROM bond b INDEXED BY \(kind == .like ? "bond_liker" : "bond_follower")
    WHERE target = ?1 AND id < ?2 AND kind = \(bond: kind) AND id IS NOT NULL ORDER BY id DESC LIMIT ?3
    """
  }
  private static let fansQueries = (followers: fansQuery(.follow), likers: fansQuery(.like))

  /// At least the newest `count` followers of a user, or likers of a post.
  package func fans(of target: Bond.Target, before: EventID, count: Int) throws(DatabaseError) -> [Fan] {
    let sql = target.post == nil ? Self.fansQueries.followers : Self.fansQueries.likers
    return try rows.all(sql, target, before, count) { row in
      row.eventID(1).map {
        Fan(id: $0, reaction: Reaction(row.user(0), to: target, at: row.integer(2)), isSuspended: row.integer(3) == 1)
      }
    }
  }

  /// All replies that a user has hidden.
  package func hidden(by user: UserID) throws(DatabaseError) -> [PostID] {
    try rows.own("SELECT target FROM bond WHERE user = ?1 AND kind = \(bond: .hide)", user) { $0.postID(0) }
  }
}

/// A follow or a like, with the id of its event.
package struct Fan: Comparable {
  package var id: EventID
  package var reaction: Reaction
  package var isSuspended: Bool

  package static func < (a: Fan, b: Fan) -> Bool { a.id < b.id }
}
