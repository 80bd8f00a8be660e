import Simulator
import Testing

private let batch = SimulationBatch<WorldSimulation>(
  variable: "WORLD_SEED", test: "featuresKeepTheirPromisesTogether", seeds: 8,
  reaches: ["nodes.transactionsCommitted", "bucket.offloads", "rights.refusedWrites"])

/// Goal: no mix of features, accidents and an operator's actions breaks a promise. Method: random histories.
/// `scripts/search-bugs seeds` runs enough of them to reach every pair.
@Test func featuresKeepTheirPromisesTogether() { batch.keepsItsPromises() }

@Test func aGrownClusterIsRestoredWithAllItsNodes() {
  var simulation = WorldSimulation(seed: 204)
  simulation.world.features.remove(.journal)
  simulation.world.features.formUnion([.growth, .backup])
  let outcome = simulation.run()
  #expect(outcome.violation == nil)
  #expect(outcome.counters.growth.joins > 0 && outcome.counters.bucket.claimsOfRestores > 0)
}

@Test func seedsChooseEveryOperatorActionWithEveryFeature() {
  let worlds = (1...1000).map { WorldSimulation(seed: $0).world }
  for feature in WorldFeature.allCases {
    let actions = worlds.filter { $0.features.contains(feature) }.flatMap(\.actions)
    #expect(Set(actions) == Set(OperatorAction.allCases), "\(feature)")
  }
}

@Test func whatWasNeverReachedIsNamedUnlessItIsExcluded() {
  let names = WorldSimulation.encounters.map(\.description) + WorldCounters().all.map(\.name)
  var counts = Dictionary(uniqueKeysWithValues: names.map { ($0, 1) })
  counts["backup × goBackToCopy"] = nil
  counts["growth × reassign"] = nil
  counts["bucket.lateWrites"] = 0
  let coverage = Coverage(of: WorldSimulation.self, counts: counts)
  #expect(coverage.gaps == ["backup × goBackToCopy", "bucket.lateWrites"])
  #expect(coverage.exclusions.contains { $0.hasPrefix("growth × reassign: ") })
  #expect(Coverage(of: BucketSimulation.self, counts: counts).gaps == ["bucket.lateWrites"])
  #expect(Coverage(of: GrowthSimulation.self, counts: counts).gaps.isEmpty)
}
