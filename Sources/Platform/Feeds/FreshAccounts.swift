import Database
import Sinks
import Social

/// Finds the fresh accounts (see `Standing`) that no established account follows. Anybody can create many of those and
/// let them follow each other (a Sybil attack), so they are suggested last.
struct FreshAccounts {
  private static let sampleCount = 16
  private static let followerCount = 24

  private let feed: Feed
  private let now: Int64
  /// An account that began after this time is fresh.
  private let cutoff: Int64

  /// The app's age is estimated from its first authors and a sample of `candidates`.
  init(_ feed: Feed, candidates: [UserID], now: Int64) throws(DatabaseError) {
    let step = candidates.count / Self.sampleCount + 1
    let sample = stride(from: 0, to: candidates.count, by: step).map { candidates[$0] }
    let first = try feed.view.firstStamps(of: feed.view.firstAuthors() + sample).values.min() ?? now
    self.feed = feed
    self.now = now
    cutoff = now - Standing.freshMilliseconds(oldest: max(0, now - first))
  }

  func unvouched(among users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    let fresh = Array(Set(users).subtracting(try established(among: users)))
    if fresh.isEmpty { return [] }
    let followers = try feed.view.firstFollowers(of: fresh, count: Self.followerCount)
    let present = try feed.present(established(among: Array(Set(followers.joined()))))
    // The order of a list must not reveal a private account's follows.
    let vouching = Set(present).subtracting(try feed.view.locked(among: present))
    return Set(zip(fresh, followers).filter { vouching.isDisjoint(with: $0.1) }.map { $0.0 })
  }

  /// Orders fresh accounts, for when there are too few others. Ages within the same power of two keep their order.
  func oldestFirst(_ all: [Recommendation]) throws(DatabaseError) -> [Recommendation] {
    let youth = try feed.view.firstStamps(of: all.map(\.user)).mapValues { max(0, now - $0).leadingZeroBitCount }
    return all.sorted { youth[$0.user, default: .max] < youth[$1.user, default: .max] }
  }

  private func established(among users: [UserID]) throws(DatabaseError) -> [UserID] {
    try feed.view.firstStamps(of: users).filter { $0.value <= cutoff }.map(\.key)
  }
}
