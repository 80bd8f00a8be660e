import ConsumerSimulator
import Simulator
import Testing

/// The seed selects the sink. `scripts/simulate --consumers` runs more seeds, and `--flaws` breaks rules on purpose.
@Test(arguments: 0..<8 as Range<UInt64>) func everyTableMatchesTheLog(_ part: UInt64) {
  var total = ConsumerCounters()
  for seed in part * 25..<(part + 1) * 25 {
    let outcome = ConsumerSimulation(seed: seed).run()
    #expect(outcome.violation == nil, "seed \(seed)")
    total += outcome.counters
  }
  for (name, value) in total.all { #expect(value > 0, "\(name) never happened") }
}

/// Otherwise `simulate --seed N --trace` could not repeat a history.
@Test func sameSeedSameConsumerHistory() {
  for seed: UInt64 in 0..<5 {
    let first = ConsumerSimulation(seed: seed).run()
    let second = ConsumerSimulation(seed: seed).run()
    #expect(first.traceHash == second.traceHash && first.counters == second.counters, "seed \(seed)")
  }
}

/// Mistakes outside of the files are found within a few seeds.
@Test(arguments: [.startAtKafkasOffset, .retriesByRoundRobin] as [ConsumerWorld.Mistake])
func aMistakeOutsideOfTheFilesIsFound(_ mistake: ConsumerWorld.Mistake) {
  for seed: UInt64 in 0..<80 {
    var simulation = ConsumerSimulation(seed: seed)
    simulation.world.sink = .analytics
    simulation.world.mistake = mistake
    if simulation.run().violation != nil { return }
  }
  Issue.record("80 seeds did not find \(mistake)")
}

/// `scripts/simulate --postgres` runs more seeds.
@Test(arguments: 0..<2 as Range<UInt64>) func everyTableMatchesTheLogInPostgres(_ part: UInt64) {
  var total = ConsumerCounters()
  for seed in part * 15..<(part + 1) * 15 {
    let outcome = DatabaseSimulation(seed: seed).run()
    #expect(outcome.violation == nil, "seed \(seed)")
    total += outcome.counters
  }
  for (name, value) in total.all { #expect(value > 0, "\(name) never happened") }
}
