import Database
import Social
import Visibility

/// The look-ups for private accounts and limits on replies.
extension RelationRows {
  private static let lockStart = "FROM barrier s WHERE s.user = ?1 AND s.kind = \(barrier: .lockStart)"
  /// The second column is 1 for a lock, 0 for the last unlock, and 2 for a private period.
  private static let lockQuery = """
    SELECT stamp, 1, (SELECT s.since \(lockStart) AND s.until = 0), (SELECT s.since \(lockStart) AND s.until = 1)
    FROM bond INDEXED BY bond_lock WHERE user = ?1 AND kind = \(bond: .lock)
    UNION ALL SELECT \(Int64.max), 1, NULL, NULL FROM barrier WHERE user = ?1 AND kind = \(barrier: .lock)
    UNION ALL SELECT stamp, 0, NULL, (SELECT s.since \(lockStart) AND s.until = 1)
    FROM ended WHERE user = ?1 AND kind = \(bond: .lock)
    UNION ALL SELECT since, 2, until, NULL FROM barrier WHERE user = ?1 AND kind = \(barrier: .privatePeriod)
    """
  private static let stateQuery = """
    SELECT stamp, 1, \(ArrivalTables.ofBond) FROM bond b WHERE user = ?1 AND kind = ?2 AND target = ?3
    UNION ALL SELECT stamp, 0, NULL FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
    """

  /// Run it only after the posts were read that these locks may cover.
  func locks(of users: some Sequence<UserID>) -> LookUp {
    let all = Array(Set(users))
    for user in all { relations.learn(lockOf: user, Relations.State(stamp: .min, holds: false)) }
    return LookUp(Self.lockQuery, all.map { [$0] }, isOwn: true) { place, row in
      self.add(lockRow: row, of: all[place])
    }
  }

  private func add(lockRow row: any ResultRow, of user: UserID) {
    if row.integer(1) == 2 {
      let period = PrivatePast.Period(since: row.integer(0), until: row.integer(2))
      return relations.privatePasts[user, default: PrivatePast()].periods.append(period)
    }
    guard relations.locks[user]?.holds != true else { return }
    var lock = Relations.State(stamp: row.integer(0), holds: row.integer(1) == 1)
    if lock.holds {
      lock.arrival = row.optionalInteger(2)
      lock.keptUntil = row.optionalInteger(3)
    } else if let keptUntil = row.optionalInteger(3) {
      relations.privatePasts[user, default: PrivatePast()].keptUntil = keptUntil
    }
    relations.locks[user] = lock
  }

  /// The locks and limits of the threads that begin with these posts.
  func restrictions(of tops: [PostID]) -> [LookUp] {
    let all = Array(Set(tops))
    // A first post may have been deleted, and its account unlocked, since the thread was read.
    let sql = """
      SELECT repliers, stamp FROM reply_limit WHERE user = ?1 AND id = ?2
      UNION ALL SELECT NULL, 0 FROM barrier WHERE user = ?1 AND kind = \(barrier: .privateDeletion) AND target = ?3
      """
    let limits = LookUp(sql, all.map { [$0.author, $0.id, $0] }, isOwn: true) { place, row in
      if let name = row.optionalText(0) {
        self.relations.limits[all[place]] = ReplyLimit(Repliers(rawValue: name) ?? .nobody, stamp: row.integer(1))
      } else {
        self.relations.threads.wasPrivateAtDeletion[all[place]] = true
      }
    }
    return [locks(of: all.map(\.author)), limits, takedowns(of: all)]
  }

  /// The takedowns of these first posts. A deleted account has no sanctions, so nothing restores its posts.
  func takedowns(of tops: [PostID]) -> LookUp {
    let sql = """
      SELECT stamp, holds FROM sanction WHERE user = ?1 AND kind = \(target: .post) AND id = ?2
      UNION ALL SELECT NULL, 1 FROM barrier WHERE user = ?1 AND kind = \(barrier: .privateTakedown) AND target = ?3
      """
    return LookUp(sql, tops.map { [$0.author, $0.id, $0] }, isOwn: true) { place, row in
      var takedown = self.relations.threads.takedowns[tops[place]] ?? .init(stamp: .max, holds: true, wasPrivate: false)
      if let stamp = row.optionalInteger(0) {
        takedown.stamp = stamp
        takedown.holds = row.integer(1) == 1
      } else {
        takedown.wasPrivate = true
      }
      self.relations.threads.takedowns[tops[place]] = takedown
    }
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

  /// All follows by a user, with their arrival times.
  func follows(by user: UserID) -> LookUp {
    let sql = "SELECT stamp, 1, \(ArrivalTables.ofBond), target FROM bond b WHERE user = ?1 AND kind = \(bond: .follow)"
    return LookUp(sql, [[user]], isOwn: true) { self.add(Bond(user, .follow, .user($1.user(3))), state: $1) }
  }

  /// The removals by a user that no acceptance has followed.
  func removals(by user: UserID) -> LookUp {
    let sql = """
      SELECT stamp, target FROM ended e WHERE user = ?1 AND kind = \(bond: .acceptance)
      AND NOT EXISTS (SELECT 1 FROM bond b WHERE b.user = e.user AND b.kind = e.kind AND b.target = e.target)
      """
    return LookUp(sql, [[user]], isOwn: true) {
      self.relations.addEnd(of: Bond(user, .acceptance, .user($1.user(1))), at: $1.integer(0))
    }
  }

  /// The row has the stamp, whether the bond holds, and for a follow its arrival.
  private func add(_ bond: Bond, state row: any ResultRow) {
    guard row.integer(1) == 1 else { return relations.addEnd(of: bond, at: row.integer(0)) }
    var state = Relations.State(stamp: row.integer(0), holds: true)
    if bond.kind == .follow { state.arrival = row.optionalInteger(2) }
    relations.bonds[bond] = state
  }
}

extension TimelineView {
  fileprivate static let lockedQuery = "SELECT user FROM bond INDEXED BY bond_lock WHERE kind = \(bond: .lock)"

  /// The locks and private pasts of these users, also those of deleted accounts.
  package func lockHistories(of users: [UserID]) throws(DatabaseError) -> Relations {
    if users.isEmpty { return Relations() }
    let found = RelationRows()
    try rows.run([found.locks(of: users)])
    return found.relations
  }

  /// The threads of these posts, and what makes them private.
  package func audiences(of posts: [PostID]) throws(DatabaseError) -> Relations {
    if posts.isEmpty { return Relations() }
    let found = RelationRows()
    found.relations.threads = try threads(above: posts)
    try rows.run(found.restrictions(of: posts.map(found.relations.threads.top)))
    return found.relations
  }

  /// The private accounts among living users.
  package func locked(among users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    if users.count > 8, try rows.all(Self.lockedQuery + " LIMIT ?1", 1, read: { $0.user(0) }).isEmpty { return [] }
    return Set(try rows.own(Self.lockedQuery + " AND user = ?1", each: Set(users), { [$0] }, read: { $1.user(0) }))
  }

  /// What decides the state of each of these follows.
  package func ties(for follows: [Reaction]) throws(DatabaseError) -> Relations {
    let found = RelationRows()
    let states = found.states(of: follows.flatMap { Bond.sides(ofFollow: $0.user, $0.recipient) })
    try rows.run([found.locks(of: follows.map(\.recipient)), states, found.blocks(Set(follows.flatMap(\.blocks)))])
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

  /// All whom a user has accepted or removed, or with whom there was a block, and the states of their follows.
  package func guests(of owner: UserID) throws(DatabaseError) -> (users: [UserID], ties: Relations) {
    let found = RelationRows()
    let answers =
      found.around([owner], kinds: [.block, .acceptance], limit: { _ in .max }) + [found.removals(by: owner)]
    try rows.run(answers + [found.locks(of: [owner])])
    let users = Array(found.relations.counterparts(of: owner))
    try rows.run([found.states(of: users.map { Bond($0, .follow, .user(owner)) })])
    return (users, found.relations)
  }

  /// The number of stored follows that had arrived at a time, without those of suspended users.
  package func followerCount(of owner: UserID, until cutoff: Int64) throws(DatabaseError) -> Int64 {
    let sql = """
      SELECT count(*) FROM bond b INDEXED BY bond_follower WHERE target = ?1 AND kind = \(bond: .follow) AND stamp <= ?2
      AND coalesce(\(ArrivalTables.ofBond), 0) <= ?2 AND NOT \(ModerationTables.isSuspended("b.user"))
      """
    return try rows.all(sql, owner, cutoff) { $0.integer(0) }.reduce(0, +)
  }

  /// Those whose stored follow a user has declined or removed.
  package func removedFollowers(of owner: UserID) throws(DatabaseError) -> [UserID] {
    let found = RelationRows()
    try rows.run([found.removals(by: owner)])
    let stored = try follows(of: owner, by: found.relations.counterparts(of: owner))
    return stored.filter { found.relations.isRemoved($0) }.map(\.user)
  }
}

extension SocialReader {
  /// Adds every user who has a private thread or a limit on replies to a summary.
  public func reduceRestricting<Summary: Sendable>(into initial: Summary, _ add: (inout Summary, UserID) -> Void)
    throws(DatabaseError) -> Summary
  {
    let sql = """
      \(TimelineView.lockedQuery) UNION ALL SELECT user FROM reply_limit
      UNION ALL SELECT user FROM barrier
      WHERE kind IN (\(barrier: .lock), \(barrier: .privateDeletion), \(barrier: .privateTakedown))
      UNION ALL SELECT user FROM barrier WHERE kind = \(barrier: .privatePeriod)
      """
    return try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan(sql) { add(&summary, $0.user(0)) }
      return summary
    }
  }
}
