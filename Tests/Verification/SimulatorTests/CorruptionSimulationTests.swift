import Simulator
import Testing

private let batch = SimulationBatch<CorruptionSimulation>(
  variable: "CORRUPTION_SEED", test: "damagedRecordsAreRepairedOrReported", seeds: 12,
  reaches: ["fullRepairs", "reportedLosses"])

/// Goal: damage on all replicas never harms the backup, and loses nothing silently. Method: see `CorruptionHistory`.
@Test func damagedRecordsAreRepairedOrReported() { batch.keepsItsPromises() }
