import Primitives

/// Three nodes on which every replica of a partition is damaged. `CorruptionHistory` lists the invariants.
package struct CorruptionSimulation: FlawedSimulation {
  package struct World: Sendable {
    enum Backup: CaseIterable {
      case none
      case complete
      /// The newest records are not uploaded, and the bucket is still unreachable when the damage is found.
      case lagging
      /// The nodes find the damage while they run without their bucket.
      case detached
    }

    var backup: Backup
    var replicas: Int16
    var compacts: Bool
    /// Whether all replicas are damaged in the same way.
    var isCorrelated: Bool
    /// Whether the operator acknowledges the loss before a detached bucket returns. Then nothing repairs it.
    var acknowledgesEarly: Bool
  }

  package struct Counters: SimulationCounters {
    package var flippedBits = 0
    package var deletedSegments = 0
    package var truncatedSegments = 0
    package var deletedFolders = 0
    package var fullRepairs = 0
    package var reportedLosses = 0

    package init() {}
  }

  package let seed: UInt64
  package var world: World
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("corruption")
    let backup = World.Backup.allCases[Int(seed % UInt64(World.Backup.allCases.count))]
    let replicas: Int16 = draw.chance(0.5) ? 1 : 3
    let compacts = draw.chance(0.3)
    world = World(
      backup: backup, replicas: replicas, compacts: compacts,
      isCorrelated: draw.chance(0.7), acknowledgesEarly: draw.chance(0.3) && !compacts)
  }

  package static let flaws: [SimulatedFlaw<World>] = [
    SimulatedFlaw("a hole is uploaded over the backup", noticedBy: ["D1"]) {
      $0.backup = .detached
      $0.compacts = false
      $0.acknowledgesEarly = true
    },
    SimulatedFlaw("holes are not repaired from the backup", noticedBy: ["D1", "D2"]) { $0.backup = .complete },
    SimulatedFlaw("data loss is not recorded", noticedBy: ["D3"]) { $0.backup = .none },
    SimulatedFlaw("only one broker stores a loss", noticedBy: ["D3"]) { $0.backup = .none },
    SimulatedFlaw("holes are not repaired from followers", noticedBy: ["D6"]) {
      $0.backup = .none
      $0.replicas = 3
      $0.isCorrelated = false
    },
    SimulatedFlaw("a single replica serves corrupt batches", noticedBy: ["D4"]) { $0.replicas = 1 },
    SimulatedFlaw("nothing follows a lost end", noticedBy: ["D5"]) { $0.backup = .none },
  ]

  package func run() -> SimulationOutcome<Counters> {
    var outcome = SimulationOutcome(seed: seed, traceHash: 0, violation: nil, counters: Counters(), story: [])
    do {
      let history = try CorruptionHistory(self)
      defer {
        outcome.traceHash = UInt64(bitPattern: history.cluster.world.time.nanoseconds)
        outcome.counters = history.counters
        outcome.story = history.cluster.story
        history.cluster.end()
      }
      try history.run()
    } catch {
      outcome.violation = (error as? Violation)?.text ?? "S1: \(error)"
    }
    return outcome
  }
}
