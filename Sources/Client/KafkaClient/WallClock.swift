import Libc

/// The time of day, for people and other machines. It may jump, so use `MonotonicClock` for durations.
package enum WallClock {
  /// Since 1970.
  package static var milliseconds: Int64 { clockNanoseconds(CLOCK_REALTIME) / 1_000_000 }
}
