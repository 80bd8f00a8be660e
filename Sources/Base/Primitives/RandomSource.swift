/// A seeded, repeatable source of random numbers (SplitMix64, Steele et al. 2014).
///
/// Each part of the system has a stream with its own name. So an additional draw in one part does not change the
/// numbers of the others, and old seeds still repeat their histories.
@frozen public struct RandomSource: RandomNumberGenerator, Sendable {
  public var state: UInt64

  public init(seed: UInt64) { state = seed }

  /// One of several sources with the same seed.
  public init(seed: UInt64, number: Int32) { state = seed &+ UInt64(UInt32(bitPattern: number)) }

  @inlinable public mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var z = state
    z = (z ^ (z >> 30)) &* 0xbf58_476d_1ce4_e5b9
    z = (z ^ (z >> 27)) &* 0x94d0_49bb_1331_11eb
    return z ^ (z >> 31)
  }

  /// An independent source for the part of the system called `name`.
  public func stream(_ name: String) -> RandomSource {
    var hash = ContentHash()
    hash.add(name.utf8)
    var source = RandomSource(seed: state ^ hash.value)
    _ = source.next()
    return source
  }

  /// True with the given probability (0…1).
  public mutating func chance(_ probability: Double) -> Bool {
    Double(next() >> 11) * 0x1p-53 < probability
  }

  /// A random time span, evenly distributed over the range.
  public mutating func span(in range: ClosedRange<TimeSpan>) -> TimeSpan {
    TimeSpan(nanoseconds: Int64.random(in: range.lowerBound.nanoseconds...range.upperBound.nanoseconds, using: &self))
  }
}
