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
    // The newest has the highest weight.
    let authors = try store.read(.recommendations) { rows throws(DatabaseError) in
      try rows.own("SELECT author FROM taste WHERE user = ?1 ORDER BY id DESC, author LIMIT 100", user) { $0.user(0) }
    }
    let (tastes, followed, excluded) = try view(as: user) { view throws(DatabaseError) in
      // Deleted users must not appear as a reason, either.
      let unfit = try view.rows.gone(among: authors).union(view.hidden)
      let all = try view.targets(of: user, .follow, limit: 20_000)
      return (
        authors.enumerated().filter { !unfit.contains($1) }.map { ($1, ItemModel.weight(after: $0)) },
        try view.living(Array(all.filter { !view.hidden.contains($0) }.prefix(200))), view.hidden.union(all + [user])
      )
    }
    var found = tastes.count >= 3 ? try living(modelled(tastes, excluded), limit) : []
    if found.count < limit {
      found += try living(ofFriends(followed, excluded.union(found.map(\.user))), limit - found.count)
    }
    return found
  }

  /// Computes a score for every author in the model. The taste with the largest part of the score is the reason.
  private func modelled(_ tastes: [(author: UserID, weight: Float)], _ excluded: Set<UserID>)
    throws(DatabaseError) -> [Recommendation]
  {
    let model = try store.model(wanted: tastes.map(\.author))
    let authors = model.authors
    var scores = [Float](repeating: 0, count: authors.count)
    var largest = scores
    var reasons = [Int](repeating: -1, count: authors.count)
    for (number, (author, weight)) in tastes.enumerated() {
      model.weights[author]?.withUnsafeBytes { bytes in
        for place in 0..<min(authors.count, bytes.count / 4) {
          let part = weight * bytes.loadUnaligned(fromByteOffset: place * 4, as: Float.self)
          scores[place] += part
          if part > largest[place] { (largest[place], reasons[place]) = (part, number) }
        }
      }
    }
    let order = authors.indices.filter { scores[$0] > 0 && reasons[$0] >= 0 && !excluded.contains(authors[$0]) }
      .sorted { (scores[$0], $1) > (scores[$1], $0) }
    return order.map { Recommendation(user: authors[$0], reason: .because(tastes[reasons[$0]].author)) }
  }

  /// Users who are followed by the users that this user follows. Those with the most such followers come first.
  private func ofFriends(_ followed: [UserID], _ excluded: Set<UserID>) throws(DatabaseError) -> [Recommendation] {
    // This is enough for good results, and limits the work if they all follow thousands.
    let follows = try view { view throws(DatabaseError) in try view.targets(ofEach: followed, .follow, limit: 500) }
    var counts: [UserID: (count: Int, by: UserID)] = [:]
    for (friend, target) in follows where !excluded.contains(target) { counts[target, default: (0, friend)].count += 1 }
    let order = counts.sorted { ($0.value.count, $1.key) > ($1.value.count, $0.key) }
    return order.map { Recommendation(user: $0.key, reason: .followedBy($0.value.by)) }
  }

  /// The first of these who have not deleted their accounts.
  private func living(_ all: [Recommendation], _ limit: Int) throws(DatabaseError) -> [Recommendation] {
    var (found, rest) = ([Recommendation](), all[...])
    while found.count < limit, !rest.isEmpty {
      let next = rest.prefix(limit)
      let lost = try gone(next.map(\.user))
      found += next.filter { !lost.contains($0.user) }
      rest = rest.dropFirst(limit)
    }
    return Array(found.prefix(limit))
  }
}
