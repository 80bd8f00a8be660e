import Primitives

/// The preset of three nodes that sync before they acknowledge, and lose power together.
package struct PowerSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "power."

  package let seed: UInt64
  package var world: NodeWorld
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("power")
    world = NodeSimulation(seed: seed).world
    world.disturbances.removeAll { $0.kind == .changeQuotas }
    world.features.insert(.journal)
    world.addJournal(using: &draw)
    world.trialsOfPowerCuts = 0.04
    world.copiesDirectory = draw.chance(0.3)
    world.hangsDisk = draw.chance(0.15)
  }

  package static let flaws = [
    NodeFlaw("rounds are not synced", noticedBy: losses),
    NodeFlaw("a leader counts its copy before the sync", noticedBy: losses) {
      manyTrials(&$0)
      // Otherwise the followers' answers take longer than the leader's sync.
      $0.delay = .microseconds(5) ... .microseconds(20)
      $0.disturbances = []
      $0.add(.produce, every: 2)
    },
    NodeFlaw("followers fetch before their sync", noticedBy: losses, manyTrials),
    NodeFlaw("internal topics are not synced", noticedBy: losses) { $0.syncs = .topics },
    NodeFlaw("a failed sync is tried again", noticedBy: losses.union(["J5"])) { $0.replace(.syncFailure, every: 300) },
    NodeFlaw("recovery trusts the page cache", noticedBy: losses),
    NodeFlaw("a copied directory is not synced", noticedBy: losses) { $0.copiesDirectory = true },
    NodeFlaw("a leader with a hung fsync keeps its partitions", noticedBy: ["J7"]) { $0.hangsDisk = true },
    NodeFlaw("a checkpoint flushes no log", noticedBy: losses),
    NodeFlaw("retention leaves no durable segment", noticedBy: losses, expiringLogs),
    NodeFlaw("hidden records count as flushed", noticedBy: losses, frequentDeletions),
    NodeFlaw("an emptied log is closed without a sync", noticedBy: losses.union(["J3"])),
    NodeFlaw("the journal does not record cuts", noticedBy: ["J3"]) {
      $0.replace(.reassign, every: 100)
      $0.settings.append("log.flush.offset.checkpoint.interval.ms=5000")
    },
    NodeFlaw("records leave a log before they leave the journal", noticedBy: ["J6"]),
    NodeFlaw("a replay restores no folder", noticedBy: losses),
    NodeFlaw("a replay fills no gaps", noticedBy: losses.union(["J2"]), manyTrials),
    NodeFlaw("a replay flushes no log", noticedBy: losses),
    NodeFlaw("a directory with a journal has no guard", noticedBy: ["J4"]),
    NodeFlaw("a damaged round ends the journal", noticedBy: ["J5"]),
    NodeFlaw("rounds are believed without their salt", noticedBy: ["J5"]),
  ]

  /// The invariants that notice a lost record: in a trial, or after a real power failure.
  private static let losses: Set = ["J1", "P3", "P4", "P5", "P18", "G2", "checker"]

  @Sendable private static func manyTrials(_ world: inout NodeWorld) {
    world.trialsOfPowerCuts = 0.3
    world.safetyPhase = .seconds(2)
  }

  /// Retention often deletes the only segment of a log.
  @Sendable private static func expiringLogs(_ world: inout NodeWorld) {
    manyTrials(&world)
    world.safetyPhase = .seconds(5)
    world.disturbances = []
    world.add(.produce, every: 100)
    world.settings += [
      "log.retention.ms=1", "log.retention.check.interval.ms=10", "log.flush.offset.checkpoint.interval.ms=500",
    ]
  }

  /// The log start offset often moves into an unflushed segment just before a checkpoint.
  @Sendable private static func frequentDeletions(_ world: inout NodeWorld) {
    manyTrials(&world)
    world.disturbances = []
    world.add(.produce, every: 20)
    world.add(.deleteRecords, every: 20)
    world.settings += ["log.roll.ms=100", "log.flush.offset.checkpoint.interval.ms=50"]
  }
}

extension NodeWorld {
  /// Which settings ask for a sync before each acknowledgement.
  enum Syncs {
    case none
    case brokers
    /// Those of the clients' topics. The internal topics must follow by themselves.
    case topics
  }

  mutating func addJournal(using draw: inout RandomSource) {
    syncs = draw.chance(0.75) ? .brokers : .topics
    // The journal's files are no larger than a segment, so they become full.
    if draw.chance(0.5) { settings.append("log.segment.bytes=1048576") }
    if draw.chance(0.8) { add(.powerLossOfAll, every: Int64.random(in: 500...2500, using: &draw)) }
  }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct PowerCounters: SimulationCounters {
  package var lossesOfAll = 0
  package var trials = 0
  package var trialsDuringCheckpoints = 0
  package var trialsAfterCuts = 0
  package var interruptedReplays = 0
  package var replaysThatRestored = 0
  package var damagedJournals = 0
  package var staleRounds = 0
  package var failedWritebacks = 0
  package var hungDisks = 0
  package var copiedDirectories = 0

  package init() {}
}
