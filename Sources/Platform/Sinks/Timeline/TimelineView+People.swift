import Database
import Language
import Social
import Visibility

/// A user with the parts of the profile that are not empty.
public struct Person: Sendable, Equatable {
  public var user: UserID
  public var parts: [ProfileField: String] = [:]

  package init(user: UserID) { self.user = user }
}

extension TimelineView {
  package func people(_ users: [UserID], withBio: Bool) throws(DatabaseError) -> [Person] {
    var people = users.map { Person(user: $0) }
    let sql = "SELECT part, value FROM profile WHERE user = ?1 AND value <> ''" + (withBio ? "" : " AND part > 'bio'")
    try rows.lookUp(sql, users.map { [$0] }, isOwn: true) { place, row in
      if let part = ProfileField(rawValue: row.text(0)) { people[place].parts[part] = row.text(1) }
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

  /// The numbers of a user's posts, and of all stored follows of the user.
  package func counts(of user: UserID) throws(DatabaseError) -> (posts: Int64, followers: Int64) {
    var (posts, followers) = (Int64(0), Int64(0))
    let written = "post INDEXED BY post_shown WHERE user = ?1 AND kind <> \(post: .comment) AND kind = \(post: .post)"
    try rows.run([
      LookUp("SELECT count(*) FROM \(written)", [[user]], isOwn: true) { posts += $1.integer(0) },
      LookUp("SELECT n FROM tally WHERE target = ?1 AND kind = \(tally: .followers)", [[user]], isOwn: false) {
        followers += $1.integer(0)
      },
    ])
    return (posts, followers)
  }

  /// Those who have a profile, a post or a bond.
  func active(among users: Set<UserID>) throws(DatabaseError) -> Set<UserID> {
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
