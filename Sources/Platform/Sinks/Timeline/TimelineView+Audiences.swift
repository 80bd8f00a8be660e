import Database
import Social
import Visibility

/// The look-ups for private accounts and limits on replies.
extension RelationRows {
  private static let lockQuery = """
    SELECT stamp, 1 FROM bond INDEXED BY bond_lock WHERE user = ?1 AND kind = \(bond: .lock)
    UNION ALL SELECT \(Int64.max), 1 FROM barrier WHERE user = ?1 AND kind = \(barrier: .lock)
    UNION ALL SELECT stamp, 0 FROM ended WHERE user = ?1 AND kind = \(bond: .lock)
    """
  private static let stateQuery = """
    SELECT stamp, 1 FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3
    UNION ALL SELECT stamp, 0 FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
    """

  /// Run it only after the posts were read that these locks may cover.
  func locks(of users: some Sequence<UserID>) -> LookUp {
    let all = Array(Set(users))
    for user in all { relations.learn(lockOf: user, Relations.State(stamp: .min, holds: false)) }
    return LookUp(Self.lockQuery, all.map { [$0] }, isOwn: true) { place, row in
      guard self.relations.locks[all[place]]?.holds != true else { return }
      self.relations.locks[all[place]] = Relations.State(stamp: row.integer(0), holds: row.integer(1) == 1)
    }
  }

  /// The locks and limits of the threads that begin with these posts.
  func restrictions(of tops: [PostID]) -> [LookUp] {
    let all = Array(Set(tops))
    let sql = "SELECT repliers, stamp FROM reply_limit WHERE user = ?1 AND id = ?2"
    let limits = LookUp(sql, all.map { [$0.author, $0.id] }, isOwn: true) { place, row in
      self.relations.limits[all[place]] = ReplyLimit(Repliers(rawValue: row.text(0)) ?? .nobody, stamp: row.integer(1))
    }
    return [locks(of: all.map(\.author)), limits]
  }

  /// Whether these bonds hold, and when they last ended.
  func states(of bonds: [Bond]) -> LookUp {
    let all = Array(Set(bonds))
    return LookUp(Self.stateQuery, all.map { [$0.user, $0.kind.rawValue, $0.target] }, isOwn: true) {
      self.add(all[$0], state: $1)
    }
  }

  /// The ties between the authors of these replies and the owners of their threads.
  func ties(around replies: [PostFacts]) -> LookUp {
    let bonds = replies.flatMap { reply in
      Bond.ties(of: relations.threads.top(of: reply.about ?? reply.post).author, with: reply.post.author)
    }
    return states(of: bonds)
  }

  /// All acceptances and removals of a user by others.
  func acceptances(of user: UserID) -> LookUp {
    let sql = """
      SELECT stamp, 1, user FROM bond INDEXED BY bond_accepted WHERE target = ?1 AND kind = \(bond: .acceptance)
      UNION ALL SELECT stamp, 0, user FROM ended INDEXED BY ended_accepted WHERE target = ?1 AND kind = \(bond: .acceptance)
      """
    return LookUp(sql, [[user]], isOwn: false) { self.add(Bond($1.user(2), .acceptance, .user(user)), state: $1) }
  }

  private func add(_ bond: Bond, state row: any ResultRow) {
    guard row.integer(1) == 1 else { return relations.addEnd(of: bond, at: row.integer(0)) }
    relations.bonds[bond] = Relations.State(stamp: row.integer(0), holds: true)
  }
}

extension TimelineView {
  fileprivate static let lockedQuery = "SELECT user FROM bond INDEXED BY bond_lock WHERE kind = \(bond: .lock)"

  /// The locks of these users, also those of deleted accounts.
  package func locks(of users: [UserID]) throws(DatabaseError) -> [UserID: Relations.State] {
    if users.isEmpty { return [:] }
    let found = RelationRows()
    try rows.run([found.locks(of: users)])
    return found.relations.locks
  }

  /// The private accounts among living users.
  package func locked(among users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    if users.count > 8, try rows.all(Self.lockedQuery + " LIMIT ?1", 1, read: { $0.user(0) }).isEmpty { return [] }
    return Set(try rows.own(Self.lockedQuery + " AND user = ?1", each: Set(users), { [$0] }, read: { $1.user(0) }))
  }

  /// The ties and blocks between each of these followers and the followed user.
  package func ties(for follows: [Reaction]) throws(DatabaseError) -> Relations {
    let found = RelationRows()
    let bonds = follows.flatMap { Bond.ties(of: $0.recipient, with: $0.user) }
    try rows.run([found.states(of: bonds), found.blocks(Set(follows.flatMap(\.blocks)))])
    return found.relations
  }

  /// Adds the ties that decide about those of the replies which are in restricted threads.
  package func addTies(around replies: [PostFacts], to relations: inout Relations) throws(DatabaseError) {
    let restricted = replies.filter { relations.restricts(relations.threads.top(of: $0.about ?? $0.post)) }
    if restricted.isEmpty { return }
    let found = RelationRows()
    found.relations = relations
    try rows.run([found.ties(around: restricted)])
    relations = found.relations
  }

  /// All whom a user has accepted, with their follows of the user, and the blocks around the user.
  package func guests(of owner: UserID) throws(DatabaseError) -> (users: [UserID], ties: Relations) {
    let found = RelationRows()
    try rows.run(found.around([owner], kinds: [.block, .acceptance]))
    let users = found.relations.bonds.keys.filter { $0.kind == .acceptance }.map(\.target.user)
    try rows.run([found.states(of: users.map { Bond($0, .follow, .user(owner)) })])
    return (users, found.relations)
  }

  /// Adds what the owners of these events' threads allow their users.
  func addAudiences(forWriting events: [Event], to relations: inout Relations) throws(DatabaseError) {
    let visits = events.filter(\.isPublishing).compactMap { event in
      event.about.map { Reaction(event.user, to: .post(relations.threads.top(of: $0)), at: 0) }
    }
    let found = RelationRows()
    found.relations = relations
    let ties = found.states(of: visits.flatMap { Bond.ties(of: $0.recipient, with: $0.user) })
    try rows.run(
      found.restrictions(of: visits.compactMap(\.post)) + [ties, found.blocks(Set(visits.flatMap(\.blocks)))])
    relations = found.relations
  }
}

extension SocialReader {
  /// Adds every user who has a lock or a limit on replies to a summary.
  public func reduceRestricting<Summary: Sendable>(into initial: Summary, _ add: (inout Summary, UserID) -> Void)
    throws(DatabaseError) -> Summary
  {
    let sql = """
      \(TimelineView.lockedQuery) UNION ALL SELECT user FROM reply_limit
      UNION ALL SELECT user FROM barrier WHERE kind = \(barrier: .lock)
      """
    return try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan(sql) { add(&summary, $0.user(0)) }
      return summary
    }
  }
}
