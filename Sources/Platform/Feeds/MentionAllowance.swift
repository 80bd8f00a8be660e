import Sinks
import Social

/// Decides which hidden entries of an inbox count toward a budget.
///
/// If all did, a user could plant mentions up to the limit, and learn whether a private post adds one more. Nobody can
/// plant them in another's name, so the first hidden mentions of each author are free.
struct MentionAllowance {
  private static let freeMentions = 100

  private var counts: [UserID: Int] = [:]

  /// Call it once for each hidden entry, in their order.
  mutating func charge(_ hidden: Notice) -> Bool {
    guard hidden.kind == .mention, let author = hidden.post?.author else { return true }
    counts[author, default: 0] += 1
    return counts[author, default: 0] > Self.freeMentions
  }
}
