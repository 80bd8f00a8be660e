import KafkaClient

/// A time in a run, in nanoseconds of the monotonic clock.
typealias Moment = Int64

extension Int64 {
  /// The milliseconds since an earlier time.
  func milliseconds(since earlier: Moment) -> Double { Double(self - earlier) / 1_000_000 }
}
