/// A moment, in nanoseconds of the caller's clock: monotonic in production, virtual in the simulator.
///
/// Pure cores get instants as arguments; they never read a clock. Results that do not fit become the largest or
/// smallest value, so a timeout of 292 years or more never ends.
@frozen public struct Instant: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var nanoseconds: Int64
  @inlinable public init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }
  @inlinable public static func milliseconds(_ value: Int64) -> Instant { Instant.zero + .milliseconds(value) }
  @inlinable public static var zero: Instant { Instant(nanoseconds: 0) }
  @inlinable public static var distantFuture: Instant { Instant(nanoseconds: .max) }
  @inlinable public static func < (a: Instant, b: Instant) -> Bool { a.nanoseconds < b.nanoseconds }
  @inlinable public static func + (a: Instant, b: TimeSpan) -> Instant {
    Instant(nanoseconds: a.nanoseconds.adding(clamping: b.nanoseconds))
  }
  @inlinable public static func - (a: Instant, b: TimeSpan) -> Instant {
    Instant(nanoseconds: a.nanoseconds.subtracting(clamping: b.nanoseconds))
  }
  @inlinable public static func - (a: Instant, b: Instant) -> TimeSpan {
    TimeSpan(nanoseconds: a.nanoseconds.subtracting(clamping: b.nanoseconds))
  }
  public var description: String { TimeSpan(nanoseconds: nanoseconds).description }
}

/// A length of time in nanoseconds. Unlike `Swift.Duration` it is one word wide.
@frozen public struct TimeSpan: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var nanoseconds: Int64
  @inlinable public init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }
  @inlinable public static func nanoseconds(_ value: Int64) -> TimeSpan { TimeSpan(nanoseconds: value) }
  @inlinable public static func microseconds(_ value: Int64) -> TimeSpan {
    TimeSpan(nanoseconds: value.multiplied(clamping: 1000))
  }
  @inlinable public static func milliseconds(_ value: Int64) -> TimeSpan {
    TimeSpan(nanoseconds: value.multiplied(clamping: 1_000_000))
  }
  @inlinable public static func seconds(_ value: Int64) -> TimeSpan { .milliseconds(value.multiplied(clamping: 1000)) }
  @inlinable public static var zero: TimeSpan { TimeSpan(nanoseconds: 0) }
  /// Whole milliseconds, rounded down.
  @inlinable public var milliseconds: Int64 { nanoseconds / 1_000_000 }
  @inlinable public static func < (a: TimeSpan, b: TimeSpan) -> Bool { a.nanoseconds < b.nanoseconds }
  @inlinable public static func + (a: TimeSpan, b: TimeSpan) -> TimeSpan {
    TimeSpan(nanoseconds: a.nanoseconds.adding(clamping: b.nanoseconds))
  }
  @inlinable public static func - (a: TimeSpan, b: TimeSpan) -> TimeSpan {
    TimeSpan(nanoseconds: a.nanoseconds.subtracting(clamping: b.nanoseconds))
  }
  @inlinable public static func * (a: TimeSpan, b: Int64) -> TimeSpan {
    TimeSpan(nanoseconds: a.nanoseconds.multiplied(clamping: b))
  }
  @inlinable public static func / (a: TimeSpan, b: Int64) -> TimeSpan { TimeSpan(nanoseconds: a.nanoseconds / b) }
  public var description: String {
    let ms = nanoseconds / 1_000_000
    let micro = (nanoseconds / 1000) % 1000
    return micro == 0 ? "\(ms) ms" : "\(ms).\(String(1000 + abs(micro)).dropFirst()) ms"
  }
}
