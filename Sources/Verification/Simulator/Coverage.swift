/// What a series of histories has never reached.
package struct Coverage {
  /// Pairs of feature and accident, and counters that have stayed at zero.
  package let gaps: [String]
  /// The pairs and counters that no history can have, each with its reason.
  package let exclusions: [String]

  /// - Parameter counts: how often each counter and each pair was reached, by its name.
  package init<Simulation: SeededSimulation>(of _: Simulation.Type, counts: [String: Int]) {
    let pairs = Simulation.encounters.filter { $0.exclusion == nil }.map(\.description)
    let counters = Simulation.Counters().all.map(\.name).filter { $0.hasPrefix(Simulation.ownCounters) }
    gaps = (pairs + counters).filter { counts[$0, default: 0] == 0 && Simulation.excludedCounters[$0] == nil }
    let excludedPairs = Simulation.encounters.compactMap { pair in pair.exclusion.map { "\(pair): \($0)" } }
    exclusions = excludedPairs + Simulation.excludedCounters.map { "\($0.key): \($0.value)" }.sorted()
  }

  package var lines: [String] {
    exclusions.map { "excluded: \($0)" } + (gaps.isEmpty ? [] : ["never reached: " + gaps.joined(separator: ", ")])
  }
}

extension SimulationOutcome {
  /// Its counters and its pairs, for `Coverage`.
  package var counts: [String: Int] {
    Dictionary(counters.all.map { ($0.name, $0.value) } + encounters.map { ($0.description, 1) }, uniquingKeysWith: +)
  }
}
