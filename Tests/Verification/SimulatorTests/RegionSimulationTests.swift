import Simulator
import Testing

private let batch = SimulationBatch<RegionSimulation>(
  variable: "REGION_SEED", test: "twoRegionsKeepTheirPromises", seeds: 5,
  reaches: [
    "mirror.kills", "mirror.cuts", "mirror.transactions", "mirror.switches", "mirror.promotions", "mirror.forks",
    "mirror.killedCommands", "mirror.incidents",
  ])

/// Goal: a mirror follows, takes over and is followed in the middle of faults, and no promise is broken. Method: random
/// histories of two clusters; `RegionHistory` lists what is checked.
@Test func twoRegionsKeepTheirPromises() { batch.keepsItsPromises() }
