import Database
import Social
import Visibility

extension TimelineView {
  /// Those whom a user has unfollowed, dismissed as a suggestion, or reported, also for a post.
  package func rejected(by user: UserID) throws(DatabaseError) -> [UserID] {
    let sql = """
      SELECT target, 0 FROM ended WHERE user = ?1 AND kind = \(bond: .follow)
      UNION ALL SELECT target, 0 FROM bond WHERE user = ?1 AND kind = \(bond: .dismissal)
      UNION ALL SELECT target, kind FROM report WHERE user = ?1
      """
    return try rows.own(sql, user) { row in
      row.integer(1) == ModerationTables.TargetKind.post.rawValue ? row.postID(0)?.author : row.user(0)
    }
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
