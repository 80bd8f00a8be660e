import Simulator
import Testing

private let batch = SimulationBatch<BucketSimulation>(
  variable: "BUCKET_SEED", test: "aBucketThatFailsHarmsNobody", seeds: 10,
  reaches: [
    "bucket.outages", "bucket.lostAnswers", "bucket.lateWrites", "bucket.offloads", "bucket.batchesReadFromBucket",
    "bucket.claimsOfRestores",
  ])

/// Goal: no record is lost or skipped in two tiers, and a restore keeps its word. Method: random histories;
/// `BucketWorkload` and `RestoreTrial` list what is checked.
@Test func aBucketThatFailsHarmsNobody() { batch.keepsItsPromises() }

private let regions = SimulationBatch<TieredRegionSimulation>(
  variable: "TIERED_REGION_SEED", test: "tieredRegionsKeepTheirPromises", seeds: 2,
  reaches: ["mirror.copiedBatches", "bucket.offloads"])

/// Goal: mirrors, switches and rejoins are right in both tiers. Method: random histories; see `RegionBuckets`.
@Test func tieredRegionsKeepTheirPromises() { regions.keepsItsPromises() }

/// These seeds have found a tiered log that was set aside, taken back, and cut below its high watermark.
@Test(arguments: [300_024, 300_082] as [UInt64]) func aTieredLogThatWasSetAsideIsUsedAgain(seed: UInt64) {
  #expect(BucketSimulation(seed: seed).run().violation == nil)
}
