/// The current time of a partition's log: a running median of the records' timestamps. So a few records with a wrong
/// clock cannot make new rows expire. Each record moves it by at most a minute towards its own time.
package struct LogClock: Equatable {
  package static let step: Int64 = 60_000

  /// Unix milliseconds, or 0 before the first record.
  package var milliseconds: Int64


  package init(milliseconds: Int64) { self.milliseconds = milliseconds }
  /// The nearest time that an id can have, because producers can write any timestamp.
  package static func possible(_ timestamp: Int64) -> Int64 { min(max(0, timestamp), 0xffff_ffff_ffff) }

  package mutating func see(_ timestamp: Int64) {
    milliseconds =
      milliseconds == 0 ? timestamp : milliseconds + min(max(timestamp - milliseconds, -Self.step), Self.step)
  }
}
