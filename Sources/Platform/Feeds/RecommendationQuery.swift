import Database
import Primitives
import Sinks
import Social
import Visibility

/// A user to follow, with the reason.
public struct Recommendation: Sendable, Equatable {
  public enum Reason: Sendable, Equatable {
    /// People who care about this author also care about the recommended one.
    case because(UserID)
    /// This user, whom the reader follows, follows the recommended one.
    case followedBy(UserID)
    /// Many people care about the recommended one, and too little is known about the reader.
    case popular
  }

  public var user: UserID
  public var reason: Reason
}

extension FeedReader {
  /// Users that this user may want to follow, the best first.
  public func recommendations(for user: UserID, limit: Int = 10) throws(DatabaseError) -> [Recommendation] {
    let limit = min(max(1, limit), 100)
    // The newest has the highest weight.
    let authors = try results.tastes(of: user)
    let (fit, followed, excluded) = try read(as: user, follows: 20_000) {
      feed throws(DatabaseError) -> (Set<UserID>, [UserID], Set<UserID>) in
      let hidden = feed.viewer.estranged.filter { feed.viewer.hides($0) }
      let all = feed.follows.filter { feed.viewer.heeds($0) }.map(\.recipient)
      // Deleted and suspended users must not appear as a reason, either.
      let fit = try Set(feed.present(authors))
      let friends = try feed.present(Array(all.prefix(200)))
      var closed = try feed.closed(among: friends)
      if flaw("recommendations tell whom a private account follows") { closed = [] }
      let rejected = try feed.view.rejected(by: user)
      return (fit, friends.filter { !closed.contains($0) }, hidden.union(all + rejected + [user]))
    }
    let tastes = authors.enumerated().filter { fit.contains($1) }.map { ($1, ItemModel.weight(after: $0)) }
    var found = tastes.count >= 3 ? try offered(modelled(tastes, excluded), limit) : []
    if found.count < limit {
      found += try offered(ofFriends(followed, excluded.union(found.map(\.user))), limit - found.count)
    }
    return found.isEmpty ? try offered(popular(excluded), limit) : found
  }

  private func popular(_ excluded: Set<UserID>) throws(DatabaseError) -> [Recommendation] {
    let known = try results.popularAuthors(count: 100).filter { !excluded.contains($0) }
    let authors = try results.view { view throws(DatabaseError) in try view.authors(among: known) }
    return authors.map { Recommendation(user: $0, reason: .popular) }
  }

  /// Computes a score for every author in the model. The taste with the largest part of the score is the reason.
  private func modelled(_ tastes: [(author: UserID, weight: Float)], _ excluded: Set<UserID>)
    throws(DatabaseError) -> [Recommendation]
  {
    let model = try results.model(wanted: tastes.map(\.author))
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
    let follows = try results.view { view throws(DatabaseError) in try view.bonds(of: followed, .follow, limit: 500) }
    var counts: [UserID: (count: Int, by: UserID)] = [:]
    for follow in follows where !excluded.contains(follow.recipient) {
      counts[follow.recipient, default: (0, follow.user)].count += 1
    }
    let order = counts.sorted { ($0.value.count, $1.key) > ($1.value.count, $0.key) }
    return order.map { Recommendation(user: $0.key, reason: .followedBy($0.value.by)) }
  }

  /// The first of these whom a list may have, without private accounts.
  private func offered(_ all: [Recommendation], _ limit: Int) throws(DatabaseError) -> [Recommendation] {
    var (found, rest) = ([Recommendation](), all[...])
    while found.count < limit, !rest.isEmpty {
      let next = rest.prefix(limit)
      let fit = try results.view { view throws(DatabaseError) -> Set<UserID> in
        let feed = Feed(view: view, viewer: lastViewer ?? Viewer(), follows: [], cleared: cleared)
        let users = next.map(\.user)
        return try Set(feed.present(users)).subtracting(view.locked(among: users))
      }
      found += next.filter { fit.contains($0.user) }
      rest = rest.dropFirst(limit)
    }
    return Array(found.prefix(limit))
  }
}
