import Database
import Social
import Visibility

extension TimelineView {
  /// Those whom a user has unfollowed, removed as a follower, dismissed as a suggestion, or reported, also for a post.
  package func rejected(by user: UserID) throws(DatabaseError) -> [UserID] {
    let sql = """
      SELECT target, 0 FROM ended WHERE user = ?1 AND kind = \(bond: .follow)
      UNION ALL SELECT target, 0 FROM ended WHERE user = ?1 AND kind = \(bond: .acceptance)
      UNION ALL SELECT target, 0 FROM bond WHERE user = ?1 AND kind = \(bond: .dismissal)
      UNION ALL SELECT target, kind FROM report WHERE user = ?1
      """
    return try rows.own(sql, user) { row in
      row.integer(1) == ModerationTables.TargetKind.post.rawValue ? row.postID(0)?.author : row.user(0)
    }
  }

  /// Those who have posted since a time, or have one of their last few bonds from then. A profile counts for a user
  /// without posts.
  package func active(among users: Set<UserID>, since stamp: Int64) throws(DatabaseError) -> Set<UserID> {
    let sql = """
      SELECT coalesce((SELECT stamp FROM post WHERE user = ?1 ORDER BY id DESC LIMIT 1),
          (SELECT max(stamp) FROM profile WHERE user = ?1)),
        (SELECT max(stamp) FROM (SELECT stamp FROM bond WHERE user = ?1 ORDER BY kind DESC, target DESC LIMIT 20) AS few)
      """
    let all = Array(users)
    var active: Set<UserID> = []
    try rows.lookUp(sql, all.map { [$0] }, isOwn: true) { place, row in
      let last = (0..<2).compactMap { row.optionalInteger($0) }.max()
      if let last, last >= stamp { active.insert(all[place]) }
    }
    return active
  }

  /// For each user, the first `count` followers.
  package func firstFollowers(of users: [UserID], count: Int) throws(DatabaseError) -> [[UserID]] {
    let sql = """
      SELECT user, id FROM bond INDEXED BY bond_follower WHERE target = ?1 AND kind = \(bond: .follow)
      ORDER BY id LIMIT ?2
      """
    var follows = [[PostID]](repeating: [], count: users.count)
    try rows.lookUp(sql, users.map { [$0, count] }, isOwn: false) { place, row in
      if let follow = row.entry(0) { follows[place].append(follow) }
    }
    return follows.map { $0.sorted().prefix(count).map(\.author) }
  }

  /// The authors of the oldest few posts.
  package func firstAuthors() throws(DatabaseError) -> [UserID] {
    let sql = """
      SELECT user FROM post INDEXED BY post_recent WHERE kind = \(post: .post) AND stamp <> 0 ORDER BY stamp LIMIT ?1
      """
    return try rows.all(sql, 2, read: { $0.user(0) })
  }

  /// Some follows, some authors and some people with a profile. On a young platform these are all.
  package func sampleOfPeople() throws(DatabaseError) -> (follows: [Reaction], authors: Set<UserID>, named: Set<UserID>)
  {
    var follows: [Reaction] = []
    var authors: Set<UserID> = []
    var named: Set<UserID> = []
    let size: [[any QueryValue]] = [[rows.isRemote ? 500 : 100]]
    let sql = "SELECT user, target, stamp FROM bond INDEXED BY bond_follower WHERE kind = \(bond: .follow) LIMIT ?1"
    try rows.run([
      LookUp(sql, size, isOwn: false) {
        follows.append(Reaction($1.user(0), to: .user($1.user(1)), at: $1.integer(2)))
      },
      LookUp("SELECT user FROM post LIMIT ?1", size, isOwn: false) { authors.insert($1.user(0)) },
      LookUp("SELECT user FROM profile LIMIT ?1", size, isOwn: false) { named.insert($1.user(0)) },
    ])
    return (follows, authors, named)
  }
}
