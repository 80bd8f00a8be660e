import Simulator
import Testing

private let batch = SimulationBatch<RegionSimulation>(
  variable: "REGION_SEED", test: "twoRegionsKeepTheirPromises", seeds: 30)

/// Goal: a mirror follows, takes over and is followed in the middle of faults, and no promise is broken. Method: random
/// histories of two clusters; `RegionHistory` lists what is checked.
@Test func twoRegionsKeepTheirPromises() { batch.keepsItsPromises() }
