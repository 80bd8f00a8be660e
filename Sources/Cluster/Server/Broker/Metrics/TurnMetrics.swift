import Machine
import Primitives

/// Measures the turns of a loop. Everything else waits until a turn ends.
final class TurnMetrics {
  struct Figures: Sendable {
    /// The longest turn of the last minute, in nanoseconds of processor time.
    var longest: Int64 = 0
    /// How many turns were longer than `limit` since the start.
    var long = 0
  }

  /// No work should take longer than this in one turn. Nanoseconds.
  static let limit: Int64 = 50_000_000

  private let name: String
  private let log: Logger
  private var maximum = RecentMaximum()
  private var long = 0
  private var lastWarning: Int64 = 0

  init(_ name: String, log: Logger) {
    self.name = name
    self.log = log
  }

  func ended(_ turn: LoopTurn, at now: Int64) {
    maximum.note(turn.processorTime, at: now)
    guard turn.processorTime > Self.limit else { return }
    long += 1
    guard now - lastWarning > 1_000_000_000 else { return }
    lastWarning = now
    log.warn(
      "long turn of a loop",
      "loop=\(name) cpu_ms=\(turn.processorTime / 1_000_000) longest=\"\(turn.longestWork)\" "
        + "took_ms=\(turn.longestWorkTook / 1_000_000)")
  }

  func figures(at now: Int64) -> Figures { Figures(longest: maximum.value(at: now), long: long) }
}

/// The largest value of the last 55 to 60 s.
struct RecentMaximum {
  private static let slot: Int64 = 5_000_000_000
  private var values = [(slot: Int64, value: Int64)](repeating: (0, 0), count: 12)

  mutating func note(_ value: Int64, at now: Int64) {
    let slot = now / Self.slot
    let place = Int(slot % 12)
    if values[place].slot != slot {
      values[place] = (slot, value)
    } else if value > values[place].value {
      values[place].value = value
    }
  }

  func value(at now: Int64) -> Int64 {
    let oldest = now / Self.slot - 11
    return values.reduce(0) { $1.slot >= oldest ? max($0, $1.value) : $0 }
  }
}
