/// Congestion control for the webhook: how many events may be in flight, with additive increase and multiplicative
/// decrease (AIMD). Times are in milliseconds of a monotonic clock.
struct SendWindow {
  private static let largest = 512.0
  private static let shortestPause: Int64 = 1000
  private static let longestBackoff: Int64 = 30_000

  private var size = largest
  private var pausedUntil = Int64.min
  /// The next pause for a receiver that names none.
  private(set) var backoff = shortestPause

  func limit(now: Int64) -> Int { now < pausedUntil ? 0 : Int(size) }

  mutating func grow() {
    size = min(Self.largest, size + 1 / size)
    backoff = Self.shortestPause
  }

  mutating func halve() { size = max(1, size / 2) }

  /// Sends nothing for a while, and then starts again with one event.
  mutating func pause(for milliseconds: Int64, now: Int64) {
    // The requests that were in flight together count as one refusal.
    if now >= pausedUntil { backoff = min(2 * backoff, Self.longestBackoff) }
    pausedUntil = max(pausedUntil, now + max(Self.shortestPause, milliseconds))
    size = 1
  }
}
