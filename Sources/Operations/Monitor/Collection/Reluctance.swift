/// Decides how long not to ask a silent broker about its disk. A broker with a hanging disk never answers, and each
/// question blocks one of its request threads.
///
/// The pause is two rounds after the first silence and doubles each time, up to `roundsMax`. An answer resets it.
struct Reluctance: Sendable {
  static let roundsMax = 64

  private var pauses: [Int32: (until: Int, rounds: Int)] = [:]

  func asks(_ broker: Int32, round: Int) -> Bool { pauses[broker].map { round >= $0.until } ?? true }

  mutating func note(_ broker: Int32, hasAnswered: Bool, round: Int) {
    if hasAnswered {
      pauses[broker] = nil
    } else {
      let rounds = min(Self.roundsMax, 2 * (pauses[broker]?.rounds ?? 1))
      pauses[broker] = (round + rounds, rounds)
    }
  }
}
