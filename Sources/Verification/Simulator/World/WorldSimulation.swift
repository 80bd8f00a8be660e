import Primitives

/// A simulation of whole nodes. All of them run a `WorldHistory`, and differ only in what a seed may choose.
package protocol WorldPreset: FlawedSimulation where Counters == WorldCounters {
  var conditions: NodeWorld { get }
}

extension WorldPreset {
  package func run() -> SimulationOutcome<WorldCounters> {
    do {
      return try WorldHistory(conditions, seed: seed, narrates: narrates).run()
    } catch {
      return SimulationOutcome(
        seed: seed, traceHash: 0, violation: "S1: cannot start: \(error)", counters: WorldCounters(), story: [])
    }
  }
}

extension WorldPreset where World == NodeWorld {
  package var conditions: NodeWorld { world }
}

/// The whole world: a seed chooses any features and, independently of them, any accidents and actions.
package struct WorldSimulation: WorldPreset {
  package typealias Counters = WorldCounters

  package let seed: UInt64
  package var world: NodeWorld
  package var narrates = false

  package static let encounters = Encounter.all
  package static let excludedCounters: [String: String] = [
    "power.hungDisks": "only --power stages this fault",
    "power.copiedDirectories": "only --power stages this fault",
  ]

  package init(seed: UInt64) {
    self.seed = seed
    world = NodeSimulation(seed: seed).world
    world.disturbances = world.disturbances.filter { !$0.kind.isWork }.map { ($0.kind, $0.mean * 2) }
    world.settings += NodeWorld.rareHeartbeats
    world.settings.replace(["replica.lag.time.max.ms=500"], with: ["replica.lag.time.max.ms=1000"])
    world.showsAddresses = true
    world.windowUpdateBytes = 16 << 10
    world.safetyPhase = .seconds(6)
    // Each choice has a stream of its own, so a new feature or action changes no other choice.
    func isChosen(_ name: String, _ probability: Double) -> Bool {
      var draw = RandomSource(seed: seed).stream("uses \(name)")
      return draw.chance(probability)
    }
    // The presets have busy clients in every history.
    let isBusy = isChosen("busy clients", 0.05)
    world.slowness = (amidAccidents: isBusy ? 1 : 4, otherwise: 10)
    world.add(.produce, every: isBusy ? 25 : 50)
    // The costly features share a quarter of the seeds, so that they are rare and still meet each other.
    let ofCostly = isChosen("costly features", 0.25) ? 0.5 : 0
    world.features = Set(WorldFeature.allCases.filter { isChosen("\($0)", $0.isCostly ? ofCostly : 0.45) })
    world.actions = OperatorAction.allCases.filter { isChosen("\($0)", 0.2) }
  }

  /// Adds what the features need, and leaves out what they exclude.
  package var conditions: NodeWorld {
    var world = world
    var draw = RandomSource(seed: seed).stream("features")
    world.actions.shuffle(using: &draw)
    world.settings.append("log.retention.ms=-1")
    if world.features.contains(.transactions) { world.add(.startTransactor, every: 200) }
    if world.features.contains(.groups) { world.add(.startConsumer, every: 300) }
    if world.features.contains(.rights) { world.settings += RightsWorkload.settings }
    if world.features.contains(.queues) { world.settings += QueueWorkload.settings }
    if world.features.contains(.growth) { world.addGrowth(using: &draw) }
    if world.hasBucket { world.addBucket(backupIntervalMilliseconds: 600, using: &draw) }
    if world.features.contains(.mirror) { world.addMirror(seed: seed) }
    if world.features.contains(.journal) { world.addJournal(using: &draw) }
    world.leaveOutExcludedAccidents()
    return world
  }

  package static let flaws = bucketFlaws + ErasureWorkload.flaws + QueueWorkload.flaws

  private static let bucketFlaws = [
    NodeFlaw("a copy takes the bucket for its own", noticedBy: mixedHistories, only(.goBackToCopy)),
    NodeFlaw("a copy gives out producer ids again", noticedBy: ["O2"], only(.goBackToCopy)),
    NodeFlaw("equal epochs count as equal records", noticedBy: mixedHistories, only(.goBackToCopy)),
    NodeFlaw("a longer catalog counts as newer", noticedBy: ["B9"], only(.goBackToCopy)),
    NodeFlaw("a restore forgets the old defaults", noticedBy: ["B10"], only(.loseSettings)),
    NodeFlaw("a restore trusts its clock", noticedBy: ["O3"], only(.restoreOverRunningCluster)),
    NodeFlaw("downloaded records leave the disk again", noticedBy: ["O4"], only(.leaveBucketAndReturn)),
    NodeFlaw("unexplained objects are deleted", noticedBy: ["O5"], only(.deleteManifest)),
  ]

  /// The invariants that notice another history's records, or a backup that they have halted.
  private static let mixedHistories: Set = ["O1", "O2", "P4", "P5", "P11", "P14", "P18", "B1", "B2", "B3", "B5"]

  /// A short history with a bucket, one action, and no accident of a machine.
  private static func only(_ action: OperatorAction) -> @Sendable (inout NodeWorld) -> Void {
    { world in
      world.features = [.tiers, .backup]
      world.actions = [action]
      world.disturbances.removeAll { $0.kind != .produce }
      world.safetyPhase = .seconds(3)
    }
  }
}

extension NodeWorld {
  /// The settings that make idle nodes cheaper.
  static let rareHeartbeats = ["broker.heartbeat.interval.ms=200"]

  var hasBucket: Bool { features.contains(.tiers) || features.contains(.backup) }
  /// For how long brokers leave the bucket alone after all have started. They wait for a heartbeat of its owner.
  var timeToOwnBucket: TimeSpan { .seconds(features.contains(.backup) ? 3 : 12) }

  mutating func leaveOutExcludedAccidents() {
    let excluded = Encounter.all.filter { features.contains($0.feature) && $0.exclusion != nil }.map(\.accident)
    disturbances.removeAll { excluded.contains(.event($0.kind)) }
    actions.removeAll { excluded.contains(.action($0)) }
    if excluded.contains(.driftingClocks) {
      clockRates = NodeWorld().clockRates
      wallClockSkews = NodeWorld().wallClockSkews
    }
  }
}
