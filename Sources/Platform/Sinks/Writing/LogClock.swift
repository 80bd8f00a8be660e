/// The current time of a partition's log: a running median of the records' timestamps. So a few records with a wrong
/// clock cannot make new rows expire. Each record moves it by at most a minute towards its own time.
struct LogClock: Equatable {
  static let step: Int64 = 60_000

  /// Unix milliseconds, or 0 before the first record.
  var milliseconds: Int64

  /// The nearest time that an id can have, because producers can write any timestamp.
  static func possible(_ timestamp: Int64) -> Int64 { min(max(0, timestamp), 0xffff_ffff_ffff) }

  mutating func see(_ timestamp: Int64) {
    milliseconds =
      milliseconds == 0 ? timestamp : milliseconds + min(max(timestamp - milliseconds, -Self.step), Self.step)
  }
}
