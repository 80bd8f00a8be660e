import Database
import Social

/// A user to follow, with the reason.
public struct Recommendation: Sendable, Equatable {
  public enum Reason: Sendable, Equatable {
    /// People who care about this author also care about the recommended one.
    case because(Int64)
    /// This user, whom the reader follows, follows the recommended one.
    case followedBy(Int64)
  }

  public var user: Int64
  public var reason: Reason
}

extension SocialReader {
  /// Users that this user may want to follow, the best first.
  public func recommendations(for user: Int64, limit: Int = 10) throws(DatabaseError) -> [Recommendation] {
    let limit = min(max(1, limit), 100)
    var tastes = try tastes(of: user)
    // Deleted users must not appear as a reason, either.
    let lost = try gone(tastes.map(\.author))
    tastes.removeAll { lost.contains($0.author) }
    let followed = try targets(of: [user], .follow, limit: 20_000)[user] ?? []
    let excluded = Set(followed + (try targets(of: [user], .mute, limit: 20_000)[user] ?? []) + [user])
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
    let gone = try gone(found.map(\.user))
    return found.filter { !gone.contains($0.user) }
  }

  /// The authors that a user cares about, the newest first. The newest has the highest weight.
  private func tastes(of user: Int64) throws(DatabaseError) -> [(author: Int64, weight: Float)] {
    try read(.recommendations) { files throws(DatabaseError) in
      var tastes: [(author: Int64, weight: Float)] = []
      guard
        let rows = try files.file(ofUser: user)?.statement(
          "SELECT author FROM taste WHERE user = ? ORDER BY id DESC LIMIT 100")
      else {
        return tastes
      }
      rows.bind(1, user)
      try rows.eachRow { () throws(DatabaseError) in
        tastes.append((rows.integer(0), ItemModel.weight(after: tastes.count)))
      }
      return tastes
    } ?? []
  }

  /// Computes a score for every author in the model. The taste with the largest part of the score is the reason.
  private func modelled(_ tastes: [(author: Int64, weight: Float)], _ excluded: Set<Int64>, _ limit: Int)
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
    var authors: [Int64] = []
    let names = try connection.prepare("SELECT user FROM author ORDER BY place")
    try names.eachRow { () throws(DatabaseError) in authors.append(names.integer(0)) }
    var scores = [Float](repeating: 0, count: authors.count)
    var largest = scores
    var reasons = [Int64](repeating: 0, count: authors.count)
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
    let order = authors.indices.filter { scores[$0] > 0 && reasons[$0] != 0 && !excluded.contains(authors[$0]) }
      .sorted { (scores[$0], $1) > (scores[$1], $0) }
    return order.prefix(limit).map { Recommendation(user: authors[$0], reason: .because(reasons[$0])) }
  }

  /// Users who are followed by the users that this user follows. Those with the most such followers come first.
  private func ofFriends(_ followed: [Int64], _ excluded: Set<Int64>, _ limit: Int) throws(DatabaseError)
    -> [Recommendation]
  {
    var counts: [Int64: (count: Int, by: Int64)] = [:]
    // This is enough for good results, and limits the work if they all follow thousands.
    let friends = Array(followed.prefix(200))
    let theirs = try targets(of: friends, .follow, limit: 500)
    for friend in friends {
      for target in theirs[friend] ?? [] where !excluded.contains(target) {
        counts[target, default: (0, friend)].count += 1
      }
    }
    let order = counts.sorted { ($0.value.count, $1.key) > ($1.value.count, $0.key) }
    return order.prefix(limit).map { Recommendation(user: $0.key, reason: .followedBy($0.value.by)) }
  }

  private func targets(of users: [Int64], _ kind: TimelineTables.BondKind, limit: Int64) throws(DatabaseError)
    -> [Int64: [Int64]]
  {
    try read(.timeline) { files throws(DatabaseError) in
      let query = TimelineQuery(files: files)
      var targets: [Int64: [Int64]] = [:]
      for user in users { targets[user] = try query.targets(of: user, kind, limit: limit) }
      return targets
    } ?? [:]
  }

  /// Which of these deleted their accounts.
  public func gone(_ users: [Int64]) throws(DatabaseError) -> Set<Int64> {
    try read(.timeline) { files throws(DatabaseError) in
      var gone: Set<Int64> = []
      for user in users {
        guard let row = try files.file(ofUser: user)?.statement("SELECT 1 FROM gone WHERE user = ?") else { continue }
        row.bind(1, user)
        try row.eachRow { () throws(DatabaseError) in gone.insert(user) }
      }
      return gone
    } ?? []
  }
}
