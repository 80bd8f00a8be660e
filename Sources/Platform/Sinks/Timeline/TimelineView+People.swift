import Database
import Language
import Social
import Visibility

extension TimelineView {
  package func people(_ users: [UserID], withBio: Bool) throws(DatabaseError) -> [Person] {
    var people = users.map { Person(user: $0) }
    let sql = """
      SELECT part, value, CASE WHEN \(ModerationTables.isSuspended("?1")) THEN 1 ELSE 0 END,
        CASE WHEN \(LockHistory.isLocked("?1")) THEN 1 ELSE 0 END
      FROM profile WHERE user = ?1 AND value <> '' \(withBio ? "" : "AND part > 'bio'")
      """
    try rows.lookUp(sql, users.map { [$0] }, isOwn: true) { place, row in
      if let part = ProfileField(rawValue: row.text(0)) { people[place].parts[part] = row.text(1) }
      people[place].isSuspended = row.integer(2) == 1
      people[place].isLocked = row.integer(3) == 1
    }
    return people
  }

  func person(_ user: UserID) throws(DatabaseError) -> Person { try people([user], withBio: false)[0] }

  /// The present claims to each handle, in any case and width. Other accents make another handle.
  package func claims(toHandles handles: [String]) throws(DatabaseError) -> [[HandleClaim]] {
    var claims = [[HandleClaim]](repeating: [], count: handles.count)
    try rows.lookUp(
      "SELECT user, since, value FROM profile WHERE key = ?1", handles.map { [Entity.key(of: $0)] }, isOwn: false
    ) { place, row in
      let value = row.text(2)
      guard value == handles[place] || Spelling.caseless(value) == Spelling.caseless(handles[place]) else { return }
      claims[place].append(HandleClaim(row.user(0), since: row.integer(1)))
    }
    return claims
  }

  /// The number of a user's posts, without those that were taken down.
  package func postCount(of user: UserID) throws(DatabaseError) -> Int64 {
    let written = """
      SELECT count(*) FROM post INDEXED BY post_shown WHERE user = ?1 AND kind <> \(post: .comment) AND kind = \(post: .post)
      UNION ALL SELECT -count(*) FROM sanction s WHERE user = ?1 AND kind = \(target: .post) AND holds = 1
        AND EXISTS (SELECT 1 FROM post p WHERE p.user = ?1 AND p.id = s.id AND p.kind = \(post: .post))
      """
    return try rows.own(written, user) { $0.integer(0) }.reduce(0, +)
  }

  /// With the follows across blocks.
  package func followerCounts(of users: [UserID]) throws(DatabaseError) -> [Int64] {
    var counts = [Int64](repeating: 0, count: users.count)
    try rows.lookUp(Self.countsQuery, users.map { [$0] }, isOwn: false) { counts[$0] += $1.integer(1) }
    return counts
  }

  /// Those who have a profile, a post or a bond.
  package func active(among users: Set<UserID>) throws(DatabaseError) -> Set<UserID> {
    let sql = """
      SELECT 1 FROM profile WHERE user = ?1 UNION ALL SELECT 1 FROM post WHERE user = ?1
      UNION ALL SELECT 1 FROM bond WHERE user = ?1 LIMIT 1
      """
    return Set(try rows.own(sql, each: users, { [$0] }, read: { user, _ in user }))
  }

  /// Those who have not deleted their accounts.
  package func living(_ users: [UserID]) throws(DatabaseError) -> [UserID] {
    let gone = try rows.gone(among: users)
    return users.filter { !gone.contains($0) }
  }

  package enum Absence { case deleted, suspended }

  private static let absenceQuery = """
    SELECT 0 FROM gone WHERE user = ?1
    UNION ALL SELECT 1 FROM sanction WHERE user = ?1 AND kind = \(target: .user) AND holds = 1
    """

  /// Those who have deleted their accounts or are suspended.
  package func absences(among users: [UserID]) throws(DatabaseError) -> [UserID: Absence] {
    var found: [UserID: Absence] = [:]
    try rows.lookUp(Self.absenceQuery, users.map { [$0] }, isOwn: true) {
      found[users[$0]] = $1.integer(0) == 0 ? .deleted : .suspended
    }
    if let pardoned, found[pardoned] == .suspended { found[pardoned] = nil }
    return found
  }

  /// The time up to which a user has read the notifications, when the last `mark_read` arrived, and whether any
  /// decision is about the user.
  package func inboxState(of user: UserID) throws(DatabaseError)
    -> (readMark: Int64, markedAt: Int64?, hasDecisions: Bool)
  {
    let sql = """
      SELECT (SELECT until FROM mark WHERE user = ?1), (SELECT m.time FROM mark_arrival m WHERE user = ?1),
        (SELECT 1 FROM ruling WHERE user = ?1 LIMIT 1)
      """
    let found = try rows.own(sql, user) { ($0.optionalInteger(0) ?? -1, $0.optionalInteger(1), !$0.isNull(2)) }
    return found.first ?? (-1, nil, false)
  }

  /// Some users whose handles begin like a key, and some whose names have words that begin like both of two others.
  ///
  /// Suspended users and those who block the viewer do not count toward `count`. Otherwise the people whom they displace
  /// would reveal their names.
  package func users(handle key: String, words: (String, String)?, for viewer: UserID?, count: Int)
    throws(DatabaseError) -> (users: Set<UserID>, mayHaveMore: Bool)
  {
    func range(_ start: String) -> [any QueryValue] { [start, start + "\u{10ffff}"] }
    // With a constant kind, PostgreSQL may read all blocks of the viewer to find one.
    let matches = """
      key >= ?4 AND key < ?5
      AND (SELECT 1 FROM bond b WHERE b.user = c.user AND b.kind = ?2 AND b.target = ?1) IS NULL
      AND (SELECT 1 FROM sanction s WHERE s.user = c.user AND s.kind = \(target: .user) AND s.holds = 1 LIMIT 1) IS NULL
      """
    let handled = "SELECT user FROM profile c WHERE \(matches) ORDER BY key LIMIT ?3"
    let named = """
      SELECT user FROM word c WHERE EXISTS (SELECT 1 FROM word o WHERE o.user = c.user AND o.key >= ?6 AND o.key < ?7)
      AND \(matches) ORDER BY key LIMIT ?3
      """
    let common: [any QueryValue] = [viewer ?? UserID.nobody, Bond.Kind.block.rawValue, count]
    var users: [UserID] = []
    let add: (Int, any ResultRow) -> Void = { users.append($1.user(0)) }
    try rows.run([
      LookUp(handled, [common + range(key)], isOwn: false, row: add),
      LookUp(named, words.map { [common + range($0.0) + range($0.1)] } ?? [], isOwn: false, row: add),
    ])
    return (Set(users), users.count >= count)
  }
}

extension SocialReader {
  /// Which of these deleted their accounts.
  public func gone(_ users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in try view.rows.gone(among: users) }
  }

  /// Those of the users who have not deleted their accounts, each with an offset up to which this is certain.
  public func living(_ users: Set<UserID>) throws(DatabaseError) -> [UserID: Progress] {
    try view { view throws(DatabaseError) in
      let progress = try view.rows.progress(around: users)
      let gone = try view.rows.gone(among: users)
      return progress.filter { !gone.contains($0.key) }
    }
  }

  /// All who deleted their accounts.
  public func allGone() throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in
      var users: Set<UserID> = []
      try view.rows.scan("SELECT user FROM gone") { users.insert($0.user(0)) }
      return users
    }
  }
}
