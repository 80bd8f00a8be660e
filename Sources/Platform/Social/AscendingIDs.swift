import Primitives

/// A monotonic UUIDv7 generator (RFC 9562, 6.2, method 2). Ids increase even within a millisecond, so
/// events without an id keep their order.
public struct AscendingIDs {
  /// If the clock is set back by more than this, ids follow it.
  private static let maxClockRegressionMilliseconds: Int64 = 1000

  private var random: RandomSource
  private var last = EventID(atLeast: 0)

  public init(seed: UInt64) { random = RandomSource(seed: seed) }

  /// `now`: Unix milliseconds.
  public mutating func next(at now: Int64) -> EventID {
    if (0...Self.maxClockRegressionMilliseconds).contains(last.milliseconds - now) {
      // The step is random, so that a client cannot predict and claim another client's next id.
      let low = last.bits.low &+ 1 &+ random.next() >> 24
      last = EventID(milliseconds: last.milliseconds, random: (last.bits.high, low))
    } else {
      // The highest of the 62 bits stays clear, which leaves room for two million steps.
      last = EventID(milliseconds: now, random: (random.next(), random.next() >> 3))
    }
    return last
  }
}
