import Simulator
import Testing

private let batch = SimulationBatch<GrowthSimulation>(
  variable: "GROWTH_SEED", test: "aGrowingClusterKeepsItsPromises", seeds: 6,
  reaches: [
    "growth.joins", "growth.removals", "growth.votersAdded", "growth.restarts", "growth.moves", "growth.growthsFromOne",
    "growth.toleratedKills",
  ])

/// Goal: nodes join, restart, lose their votes and leave in the middle of faults, and no promise is broken. Method: random
/// histories of four to nine nodes; `GrowthInvariants` lists what is checked beside the promises of three nodes.
@Test func aGrowingClusterKeepsItsPromises() { batch.keepsItsPromises() }
