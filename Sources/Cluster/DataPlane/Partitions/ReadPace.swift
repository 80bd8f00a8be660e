import Primitives

/// Decides how fast old records are sent: in portions, with rests between them while there are writers.
///
/// Readers and writers share more than the loop: processors, disk and network, here and at the followers. So the rests
/// follow what matters, which is how much longer than usual writes wait for their replicas.
struct ReadPace {
  /// No old records are sent before this time.
  private(set) var restsUntil = Instant.zero
  private var lastPortion = Instant.zero
  private var lastWritten = (bytes: 0, seenAt: Instant.zero)
  /// Moving averages: how long a write takes without readers of old records, and the rest that their delay calls for.
  private var (usualWrite, rest) = (TimeSpan.zero, Self.longestRest)
  private var usualCount: Int64 = 0

  /// For each megabyte, so that readers advance whatever delays the writes. It also applies while no delay is known.
  private static let longestRest = TimeSpan.milliseconds(4)
  /// A rest is this many times as long as the delay of a write.
  private static let restPerDelay: Int64 = 8

  func hasReaders(at now: Instant) -> Bool { lastPortion != .zero && now < lastPortion + .milliseconds(100) }

  /// How many old bytes the next response may take. Writers wait while the loop sends them. So a reader that comes back
  /// at once gets little each time, and one with a long round trip gets much: 200 bytes for each microsecond.
  /// A rest does not count, or each portion would make the next one larger. What was `written` meanwhile comes on top, so
  /// that a reader gains on the fastest writers. Without writers, larger responses save CPU time.
  func portion(written: Int, at now: Instant) -> Int {
    let waited = Int((now - max(lastPortion, restsUntil)).nanoseconds / 1000)
    let hasWriters = written != lastWritten.bytes || now < lastWritten.seenAt + .milliseconds(100)
    let least = hasWriters ? 500_000 : 2_000_000
    return min(max(least, min(waited, 20_000) * 200) + written - lastWritten.bytes, 4_000_000)
  }

  /// The loop `took` this long to send a portion. While records are `written`, their writers get most of its time.
  mutating func notePortion(_ bytes: Int, took: TimeSpan, written: Int, at now: Instant) {
    lastPortion = now
    if written != lastWritten.bytes { lastWritten = (written, now) }
    guard now < lastWritten.seenAt + .milliseconds(30) else { return }
    let forDelay = min(rest, Self.longestRest) * Int64(min(bytes, 1_000_000)) / 1_000_000
    restsUntil = now + min(max(took * 3, forDelay), .milliseconds(20))
  }

  /// A write `took` this long until it was answered.
  mutating func noteWrite(took: TimeSpan, at now: Instant) {
    // One write that waits for an election must not count for hundreds.
    let took = min(took, usualWrite * 2 + .milliseconds(2))
    if hasReaders(at: now) {
      rest = rest + ((took - usualWrite) * Self.restPerDelay - rest) / 64
    } else {
      usualCount = min(usualCount + 1, 512)
      (usualWrite, rest) = (usualWrite + (took - usualWrite) / usualCount, Self.longestRest)
    }
  }
}
