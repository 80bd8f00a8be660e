import Simulator
import Testing

private let batch = SimulationBatch<BucketSimulation>(
  variable: "BUCKET_SEED", test: "aBucketThatFailsHarmsNobody", seeds: 15)

/// Goal: no record is lost or skipped in two tiers, and a restore keeps its word. Method: random histories;
/// `BucketWorkload` and `RestoreTrial` list what is checked.
@Test func aBucketThatFailsHarmsNobody() { batch.keepsItsPromises() }
