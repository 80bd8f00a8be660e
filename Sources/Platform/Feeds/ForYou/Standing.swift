import Social

/// Decides how much people's reactions count, so that new accounts cannot lift each other.
///
/// | account | its reaction counts |
/// |---|---|
/// | proven: older than two weeks | 1 |
/// | early: younger, but half as old as the oldest | less, the more it gives, and the more it gets from unproven ones |
/// | fresh: all others | the same, but all of a post's together count less than `freshLimit` |
///
/// Early accounts exist only in an app's first weeks, when few or none are proven.
struct Standing {
  /// Twice as long as a client can date an event back.
  private static let provenMilliseconds: Int64 = 14 * 86_400_000
  private static let freshLimit = 0.5

  private let ages: [UserID: Int64]
  private let earlyMilliseconds: Int64
  /// The reactions of unproven accounts, by who gave them and by who got them.
  private var given: [UserID: Double] = [:]
  private var received: [UserID: Double] = [:]

  /// `reactors` has the people who reacted to each post.
  init(posts: [PostID], reactors: [[UserID]], firstStamps: [UserID: Int64], now: Int64) {
    ages = firstStamps.mapValues { max(0, now - $0) }
    earlyMilliseconds = Self.freshMilliseconds(oldest: ages.values.max() ?? 0)
    for (post, people) in zip(posts, reactors) {
      for user in people where !isProven(user) {
        given[user, default: 0] += 1
        received[post.author, default: 0] += 1
      }
    }
  }

  /// The age below which an account is fresh, given that of the oldest one.
  static func freshMilliseconds(oldest: Int64) -> Int64 { min(provenMilliseconds, oldest / 2) }

  private func isProven(_ user: UserID) -> Bool { ages[user, default: 0] >= Self.provenMilliseconds }
  private func isFresh(_ user: UserID) -> Bool { ages[user, default: 0] < earlyMilliseconds }

  private func weight(of user: UserID) -> Double {
    isProven(user) ? 1 : 1 / (given[user, default: 1].squareRoot() * (1 + received[user, default: 0]))
  }

  /// Judges a post by the first people who reacted to it. `crowd` is the number of all who did.
  func candidate(_ post: PostID, reactors: [UserID], crowd: Int64) -> PostCandidate {
    var fresh = 0.0
    var established = 0.0
    for user in reactors {
      if isFresh(user) { fresh += weight(of: user) } else { established += weight(of: user) }
    }
    // Nobody has looked at the rest of the crowd, so it counts less, and only as far as the first people do.
    let known = Double(max(1, reactors.count))
    let growth = max(1, Double(crowd) / known).squareRoot() - 1
    let rest = established * growth * established / known
    let support = established + rest + Self.freshLimit * fresh / (1 + fresh)
    return PostCandidate(post: post, support: support, isVouchedFor: established > 0 || !isFresh(post.author))
  }
}
