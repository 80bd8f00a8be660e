import Primitives

/// Limits how fast a single voter's claims can raise this node's epoch.
///
/// Real elections raise the epoch one by one. Without this limit, a stranger at a dead voter's address could use up all
/// epochs, in one step or in many small ones. Then no election would ever be possible again.
struct EpochAllowance: Sendable {
  /// The highest epoch that is ever accepted. Ten elections a day for thirty years use only a hundred thousand.
  static let ceiling = LeaderEpoch(1 << 30)
  static let most: Int64 = 1000
  private static let period = TimeSpan.milliseconds(100)
  private var left = most
  private var refilledAt: Instant

  init(at now: Instant) { refilledAt = now }

  /// Uses this many steps of the allowance. If fewer are left, returns false and uses none.
  mutating func take(_ steps: Int64, at now: Instant) -> Bool {
    let periods = max(0, (now - refilledAt).nanoseconds / Self.period.nanoseconds)
    left = min(Self.most, left + min(periods, Self.most))
    refilledAt = refilledAt + Self.period * periods
    guard steps <= left else { return false }
    left -= steps
    return true
  }
}
