#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The time of day, for people and other machines. It may jump, so use `MonotonicClock` for durations.
package enum WallClock {
  /// Since 1970.
  package static var milliseconds: Int64 {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Int64(time.tv_sec) &* 1000 &+ Int64(time.tv_nsec) / 1_000_000
  }
}
