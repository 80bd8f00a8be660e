import Simulator
import Testing

private let batch = SimulationBatch<PowerSimulation>(
  variable: "POWER_SEED", test: "syncedRecordsSurviveEveryPowerCut", seeds: 16,
  reaches: [
    "power.lossesOfAll", "power.trialsDuringCheckpoints", "power.interruptedReplays", "power.replaysThatRestored",
    "power.failedWritebacks", "power.copiedDirectories", "power.hungDisks",
  ])

/// Goal: nodes that sync lose nothing when all machines lose power. Method: random histories; `PowerWorkload` lists what
/// is checked.
@Test func syncedRecordsSurviveEveryPowerCut() { batch.keepsItsPromises() }
