import Primitives

/// The current time by both clocks: monotonic for timeouts, wall clock for stored records.
struct Moment {
  var now: Instant
  var wallClockMs: Int64
  /// The wall clock, but without a jump that may be an error. Only for deciding what has expired.
  var retentionClockMs: Int64
}
