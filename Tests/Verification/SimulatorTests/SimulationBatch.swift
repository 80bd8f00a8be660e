import Simulator
import Testing

#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// The tests that all simulations have in common: no seed breaks a promise, a seed always gives the same history, and
/// flaws are found.
struct SimulationBatch<Simulation: SeededSimulation>: Sendable {
  /// The environment variable that names a single seed. Its events are printed.
  var variable: String
  /// The name of the test, for the command that repeats a seed.
  var test: String
  /// The default number of seeds. `SIMULATION_SEEDS` sets another one for all simulations.
  var seeds: UInt64
  /// The counters that these seeds must reach. Nil for all of the simulation's own, and all its pairs.
  var reaches: [String]?

  /// Runs the seeds until one breaks a promise. The expected kinds of events must have happened.
  func keepsItsPromises(sourceLocation: SourceLocation = #_sourceLocation) {
    if let seed = Self.number(variable) {
      let outcome = told(Simulation(seed: seed))
      print(outcome.story.joined(separator: "\n"))
      #expect(outcome.violation == nil, "seed \(seed)", sourceLocation: sourceLocation)
      return
    }
    let seeds = Self.number("SIMULATION_SEEDS") ?? seeds
    guard seeds > 0 else {
      Issue.record("SIMULATION_SEEDS must be at least 1", sourceLocation: sourceLocation)
      return
    }
    var total: [String: Int] = [:]
    var missed: [String] {
      reaches?.filter { total[$0, default: 0] == 0 } ?? Coverage(of: Simulation.self, counts: total).gaps
    }
    let needsCoverage = seeds >= self.seeds
    var seed: UInt64 = 0
    // Any change of the code shifts the histories, so further seeds run until the coverage is reached.
    while seed < seeds || (needsCoverage && !missed.isEmpty && seed < 3 * self.seeds + 10) {
      seed += 1
      let outcome = Simulation(seed: seed).run()
      total.merge(outcome.counts, uniquingKeysWith: +)
      if outcome.violation != nil {
        Issue.record(complaint(Simulation(seed: seed)), sourceLocation: sourceLocation)
        return
      }
    }
    let coverage = Coverage(of: Simulation.self, counts: total)
    print((["\(Simulation.self), \(seed) seeds"] + coverage.lines).joined(separator: "\n  "))
    guard needsCoverage else { return }
    #expect(
      missed.isEmpty, "these never happened in \(seed) seeds: make the simulation's faults more frequent",
      sourceLocation: sourceLocation)
  }

  /// Two runs of a seed have equal trace hashes and counters. Different seeds have different hashes.
  func repeatsItself(sourceLocation: SourceLocation = #_sourceLocation) {
    var hashes: Set<UInt64> = []
    for seed in UInt64(1)...10 {
      let first = Simulation(seed: seed).run()
      let second = Simulation(seed: seed).run()
      #expect(
        first.traceHash == second.traceHash, "seed \(seed) ran differently the second time",
        sourceLocation: sourceLocation)
      #expect(first.counters == second.counters, "seed \(seed)", sourceLocation: sourceLocation)
      hashes.insert(first.traceHash)
    }
    #expect(hashes.count == 10, sourceLocation: sourceLocation)
  }

  /// Within this many seeds, the flaw must break one of its invariants, and no other one before.
  func finds(
    _ flaw: SimulatedFlaw<Simulation.World>, within seeds: UInt64, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    for seed in 1...seeds {
      var simulation = Simulation(seed: seed)
      flaw.fault(&simulation.world)
      guard let violation = simulation.run().violation else { continue }
      let rule = String(violation.prefix { $0 != ":" })
      #expect(flaw.noticedBy.contains(rule), "seed \(seed): \(violation)", sourceLocation: sourceLocation)
      print("\(flaw.name): seed \(seed): \(violation)")
      return
    }
    Issue.record("\(seeds) seeds did not find: \(flaw.name)", sourceLocation: sourceLocation)
  }

  private func told(_ simulation: Simulation) -> SimulationOutcome<Simulation.Counters> {
    var simulation = simulation
    simulation.narrates = true
    return simulation.run()
  }

  /// A description of a failed history, with its last events. Runs it once more for this.
  private func complaint(_ simulation: Simulation) -> Comment {
    let outcome = told(simulation)
    return """
      seed \(outcome.seed): \(outcome.violation ?? "no violation")
      repeat with: \(variable)=\(outcome.seed) swift test --filter SimulatorTests.\(test)
      \(outcome.story.suffix(60).joined(separator: "\n"))
      """
  }

  /// A number from an environment variable.
  private static func number(_ name: String) -> UInt64? { getenv(name).flatMap { UInt64(String(cString: $0)) } }
}
