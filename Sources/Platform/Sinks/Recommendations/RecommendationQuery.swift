import Database
import Social

/// A user to follow, with the reason.
public struct Recommendation: Sendable, Equatable {
  public enum Reason: Sendable, Equatable {
    /// People who care about this author also care about the recommended one.
    case because(UserID)
    /// This user, whom the reader follows, follows the recommended one.
    case followedBy(UserID)
  }

  public var user: UserID
  public var reason: Reason
}

extension SocialReader {
  /// Users that this user may want to follow, the best first.
  public func recommendations(for user: UserID, limit: Int = 10) throws(DatabaseError) -> [Recommendation] {
    let limit = min(max(1, limit), 100)
    var tastes = try tastes(of: user)
    // Deleted users must not appear as a reason, either.
    let lost = try gone(tastes.map(\.author))
    tastes.removeAll { lost.contains($0.author) }
    let (followed, excluded) = try view(as: user) { view throws(DatabaseError) in
      let all = try view.targets(of: user, .follow, limit: 20_000)
      tastes.removeAll { view.hidden.contains($0.author) }
      return (try view.living(Array(all.filter { !view.hidden.contains($0) }.prefix(200))), view.hidden.union(all + [user]))
    }
    var found: [Recommendation] = []
    if tastes.count >= 3 {
      do throws(DatabaseError) { found = try modelled(tastes, excluded, limit) } catch {
        // The next training replaces a damaged model.
        guard error.isCorrupt else { throw error }
      }
    }
    if found.count < limit {
      found += try ofFriends(followed, excluded.union(found.map(\.user)), limit - found.count)
    }
    return found
  }

  /// The authors that a user cares about, the newest first. The newest has the highest weight.
  private func tastes(of user: UserID) throws(DatabaseError) -> [(author: UserID, weight: Float)] {
    try read(.recommendations) { files throws(DatabaseError) in
      var tastes: [(author: UserID, weight: Float)] = []
      guard
        let rows = try files.file(ofUser: user)?.statement(
          "SELECT author FROM taste WHERE user = ? ORDER BY id DESC LIMIT 100")
      else {
        return tastes
      }
      rows.bind(1, user)
      try rows.eachRow { () throws(DatabaseError) in
        tastes.append((rows.user(0), ItemModel.weight(after: tastes.count)))
      }
      return tastes
    }
  }

  /// Computes a score for every author in the model. The taste with the largest part of the score is the reason.
  private func modelled(_ tastes: [(author: UserID, weight: Float)], _ excluded: Set<UserID>, _ limit: Int)
    throws(DatabaseError) -> [Recommendation]
  {
    let connection: Connection
    do throws(DatabaseError) {
      connection = try Connection(path: RecommendationModel.path(directory), .read)
    } catch {
      // No model exists yet.
      if error.isMissing { return [] }
      throw error
    }
    try connection.execute("BEGIN")
    // The first training has created the file, but not stored its model yet.
    if try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'author'") == 0 { return [] }
    var authors: [UserID] = []
    let names = try connection.prepare("SELECT user FROM author ORDER BY place")
    try names.eachRow { () throws(DatabaseError) in authors.append(names.user(0)) }
    var scores = [Float](repeating: 0, count: authors.count)
    var largest = scores
    var reasons = [UserID](repeating: .nobody, count: authors.count)
    let row = try connection.prepare("SELECT weights FROM author WHERE user = ?")
    for (author, weight) in tastes {
      row.bind(1, author)
      try row.eachRow { () throws(DatabaseError) in
        row.withBytes(0) { bytes in
          for place in 0..<min(authors.count, bytes.count / 4) {
            let part = weight * bytes.loadUnaligned(fromByteOffset: place * 4, as: Float.self)
            scores[place] += part
            if part > largest[place] {
              largest[place] = part
              reasons[place] = author
            }
          }
        }
      }
    }
    let order = authors.indices.filter { scores[$0] > 0 && reasons[$0] != .nobody && !excluded.contains(authors[$0]) }
      .sorted { (scores[$0], $1) > (scores[$1], $0) }
    return try living(order.map { Recommendation(user: authors[$0], reason: .because(reasons[$0])) }, limit)
  }

  /// Users who are followed by the users that this user follows. Those with the most such followers come first.
  private func ofFriends(_ followed: [UserID], _ excluded: Set<UserID>, _ limit: Int) throws(DatabaseError)
    -> [Recommendation]
  {
    var counts: [UserID: (count: Int, by: UserID)] = [:]
    try view { view throws(DatabaseError) in
      for friend in followed {
        // This is enough for good results, and limits the work if they all follow thousands.
        for target in try view.targets(of: friend, .follow, limit: 500) where !excluded.contains(target) {
          counts[target, default: (0, friend)].count += 1
        }
      }
    }
    let order = counts.sorted { ($0.value.count, $1.key) > ($1.value.count, $0.key) }
    return try living(order.map { Recommendation(user: $0.key, reason: .followedBy($0.value.by)) }, limit)
  }

  /// The first of these who have not deleted their accounts.
  private func living(_ all: [Recommendation], _ limit: Int) throws(DatabaseError) -> [Recommendation] {
    try view { view throws(DatabaseError) in
      var found: [Recommendation] = []
      for one in all where found.count < limit { if try !view.files.isGone(one.user) { found.append(one) } }
      return found
    }
  }
}
