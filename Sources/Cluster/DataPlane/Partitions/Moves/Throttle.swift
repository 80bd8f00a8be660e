import Primitives

/// Limits how fast a broker sends, or receives, the backlogs of replicas that are being copied (KIP-73).
///
/// A transfer may begin when all earlier ones are paid for. So the rate is exceeded by one transfer at most.
struct Throttle {
  var bytesPerSecond = Double.infinity
  /// Negative after a pause, by a tenth of a second at most.
  private var owed = 0.0
  private var paidUntil = Instant.zero

  /// The size of one transfer. Writers wait while it is copied, so it is small, unless a long round trip has saved more.
  var portion: Int { Int(min(max(1, bytesPerSecond / 100, -owed), 1e9)) }

  /// When to ask again. Nil if a transfer may begin now. The rate may change, so this is never far away.
  mutating func closedUntil(at now: Instant) -> Instant? {
    let seconds = Double(max(0, (now - paidUntil).nanoseconds)) / 1e9
    if seconds > 0 { (owed, paidUntil) = (max(-min(bytesPerSecond / 10, 1e9), owed - seconds * bytesPerSecond), now) }
    guard owed > 0 else { return nil }
    if flaw("moves are not throttled") { return nil }
    return now + .microseconds(Int64(min(0.25, owed / bytesPerSecond) * 1e6) + 100)
  }

  mutating func charge(_ bytes: Int) { owed += Double(bytes) }
}

/// The part that a replica plays in a move.
struct MoveState {
  /// As the leader: the followers that copy under the throttle.
  var throttledFollowers: [BrokerID] = []
  /// As a follower: it copies under the throttle, with a fetcher that no acknowledgement depends on.
  var isCopying = false
  /// It has reached the leader's high watermark, and is about to join the ISR.
  var hasCaughtUp = false
  /// The leader's high watermark in its last response.
  var leaderEnd: Offset?
  /// Bytes that were written during the move. They pass in addition to the throttle, so that every move ends.
  private(set) var credit = 0

  /// A follower that was away for long does not come back at full speed.
  private static let mostCredit = 64 << 20

  mutating func written(_ bytes: Int) { credit = min(Self.mostCredit, credit + bytes) }

  /// The part of a transfer that counts against the throttle.
  mutating func backlog(in bytes: Int) -> Int {
    let free = min(credit, bytes)
    credit -= free
    return bytes - free
  }
}
