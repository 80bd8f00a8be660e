import Primitives

/// An allowance that refills at a rate up to a limit. It is full at first, and may be overdrawn.
public struct TokenBucket: Sendable {
  private var tokens = Double.infinity
  private var refilled = Instant.zero
  /// A day, in milliseconds.
  private static let longestWait = 86_400_000.0

  public init() {}

  /// Adds the tokens for the time since the last call, up to `most`.
  public mutating func refill(_ perSecond: Double, most: Double, at now: Instant) {
    let seconds = Double(max(0, (now - refilled).nanoseconds)) / 1e9
    tokens = .minimum(most, tokens + seconds * perSecond)
    refilled = now
  }

  public mutating func take(_ count: Double) { tokens -= count }

  /// How many milliseconds the bucket stays overdrawn. 0 if it is not.
  public func wait(_ perSecond: Double) -> Int64 {
    tokens < 0 ? Int64(Double.minimum((-tokens / perSecond * 1000).rounded(.up), Self.longestWait)) : 0
  }
}
