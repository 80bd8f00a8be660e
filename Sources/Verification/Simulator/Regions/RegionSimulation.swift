import Primitives

/// The preset of two clusters that have only the clients and faults of `MirrorWorkload`.
package struct RegionSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "mirror."

  package let seed: UInt64
  package var world = RegionWorld()
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("regions")
    world.delay = .milliseconds(1) ... .milliseconds(Int64.random(in: 2...100, using: &draw))
    world.loss = draw.chance(0.7) ? 0 : 0.02
    (world.killsNodes, world.cutsLink) = (draw.chance(0.7), draw.chance(0.7))
    world.ending = RegionWorld.Ending.allCases.randomElement(using: &draw) ?? .planned
    world.steps = Int.random(in: 10...50, using: &draw)
    (world.killsCommands, world.hidesTransactions) = (draw.chance(0.6), draw.chance(0.2))
    if draw.chance(0.7) { world.incident = (RegionWorld.Incident.allCases + [.restore]).randomElement(using: &draw) }
    if world.incident == .stuckTransaction || world.incident == .lateWriter { world.ending = .planned }
  }

  package static let flaws: [RegionFlaw] = [
    RegionFlaw("a mirror skips a record", noticedBy: ["M1"]),
    RegionFlaw("clients write to a mirror", noticedBy: ["M2"]),
    RegionFlaw("a mirror copies after its promotion", noticedBy: ["M2"]) { $0.ending = .cutOff },
    RegionFlaw("a switch does not wait for the last records", noticedBy: ["M3"], calmSwitch),
    RegionFlaw("a mirror claims what it has not copied", noticedBy: ["M3"]) { $0.ending = .lost },
    RegionFlaw("copied offsets pass the end", noticedBy: ["M4"]) { $0.ending = .lost },
    RegionFlaw("copied transactions stay open", noticedBy: ["M5"]) { $0.ending = .lost },
    RegionFlaw("a mirror keeps its producer ids", noticedBy: ["M5", "M7"]),
    RegionFlaw("a mirror ignores a fork", noticedBy: ["M1", "M6", "M7"]) { $0.ending = .cutOff },
    RegionFlaw("a cut leaves the old records", noticedBy: ["M6", "M7"]) { $0.ending = .cutOff },
    RegionFlaw("a mirror trusts equal epochs", noticedBy: ["M1", "M6"]) { $0.incident = .restore },
    RegionFlaw("a cut ignores reused epochs", noticedBy: ["M3", "M6", "M7"]) {
      ($0.incident, $0.ending) = (.restore, .planned)
    },
    RegionFlaw("a stopped copy resumes without proof", noticedBy: ["M1"]) { $0.incident = .restore },
    RegionFlaw("an empty copy skips expired records", noticedBy: ["M3"]) { $0.incident = .expiry },
    RegionFlaw("a transaction commits into a copy", noticedBy: ["M10"]) {
      ($0.ending, $0.hidesTransactions) = (.cutOff, true)
    },
    RegionFlaw("groups of a dead coordinator count as copied", noticedBy: ["M4"]) { $0.incident = .deadCoordinator },
    RegionFlaw("a tried group keeps its offsets", noticedBy: ["M4"]) { $0.incident = .triedGroup },
    RegionFlaw("a mirror forgets the brokers of its source", noticedBy: ["M7"]) { $0.incident = .lostAddress },
    RegionFlaw("a switch does not wait for the last offsets", noticedBy: ["M4"], calmSwitch),
    RegionFlaw("a switch does not wait for the last rights", noticedBy: ["M9"], calmSwitch),
    RegionFlaw("a switch fences behind an old transaction", noticedBy: ["M8"]) {
      ($0.incident, $0.ending) = (.stuckTransaction, .planned)
    },
    RegionFlaw("a switch brings deleted topics back", noticedBy: ["M9"]) {
      ($0.incident, $0.ending) = (.deletion, .planned)
    },
    RegionFlaw("a repeated switch does not look", noticedBy: ["M3"]) {
      ($0.incident, $0.ending) = (.lateWriter, .planned)
    },
    RegionFlaw("hidden topics are not named", noticedBy: ["M3"]) {
      ($0.incident, $0.ending) = (.hiddenTopic, .planned)
    },
    RegionFlaw("an abort does not ask whether the mirror has switched", noticedBy: ["M8"]) {
      ($0.ending, $0.killsCommands) = (.planned, true)
    },
    RegionFlaw("a promotion names only aborted transactions", noticedBy: ["M10"]) {
      ($0.ending, $0.incident) = (.lost, nil)
    },
    RegionFlaw("a promotion forgets the troubles", noticedBy: ["M9"]) { ($0.incident, $0.ending) = (.deletion, .lost) },
    RegionFlaw("contents are not compared", noticedBy: ["M11"]) { $0.incident = .restore },
    RegionFlaw("a rejoin discards without saving", noticedBy: ["M6"]) { $0.ending = .cutOff },
    RegionFlaw("a commit is saved without its records", noticedBy: ["M10"]) { $0.ending = .cutOff },
    RegionFlaw("the way back keeps revoked rights", noticedBy: ["M9"]),
    RegionFlaw("the way back grants revoked rights again", noticedBy: ["M9"]),
    RegionFlaw("the way back brings deleted topics back", noticedBy: ["M9"]),
    RegionFlaw("the way back keeps old passwords", noticedBy: ["M9"]),
    RegionFlaw("the way back keeps deleted topics", noticedBy: ["M9"]),
  ]

  /// Every other fault delays the switch, and the copy catches up meanwhile.
  @Sendable private static func calmSwitch(_ world: inout RegionWorld) {
    (world.ending, world.incident) = (.planned, nil)
    (world.killsNodes, world.killsCommands, world.cutsLink) = (false, false, false)
  }
}

extension WorldPreset where World == RegionWorld {
  package var conditions: NodeWorld {
    // `Deed.goBackToCopy` takes a cluster with a bucket back to older disks.
    let localRetention = world.incident == .restore ? nil : world.localRetention
    var east = NodeWorld(region: "east", localRetention: localRetention, seed: seed)
    east.features.insert(.mirror)
    east.mirror = world
    if world.incident == .deadCoordinator { east.settings.append("offsets.topic.replication.factor=1") }
    return east
  }
}

package typealias RegionFlaw = SimulatedFlaw<RegionWorld>

/// The conditions and faults for two regions.
package struct RegionWorld: Sendable {
  package enum Ending: Sendable, CaseIterable {
    case planned, lost
    /// East goes on taking writes after west was promoted.
    case cutOff
  }

  package enum Incident: Sendable, CaseIterable {
    /// East goes back to an older copy of its disks.
    case restore
    /// East deletes a topic, and may create it again.
    case deletion, recreation
    /// Retention deletes records before they are copied.
    case expiry
    case hiddenTopic, triedGroup, deadCoordinator, stuckTransaction
    /// The only broker that the mirror was given dies.
    case lostAddress
    /// Somebody lifts the fence after a switch.
    case lateWriter
  }

  /// Of the link between the regions, in each direction.
  package var delay: ClosedRange<TimeSpan> = .milliseconds(1) ... .milliseconds(40)
  package var loss = 0.0
  package var killsNodes = true
  package var cutsLink = true
  package var ending = Ending.planned
  package var incident: Incident?
  /// Whether each command is killed after each of its steps.
  package var killsCommands = true
  /// Whether the rejoin cannot see east's transactions, so that the brokers must end them.
  package var hidesTransactions = false
  /// Older records are only in the regions' buckets. Nil if they have none.
  package var localRetention: TimeSpan?
  /// For how long west follows. A step takes about 0.15 s.
  package var steps = 30
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct RegionCounters: SimulationCounters {
  package var kills = 0
  package var cuts = 0
  package var resets = 0
  package var copiedBatches = 0
  package var transactions = 0
  package var commits = 0
  package var switches = 0
  package var promotions = 0
  package var reportedMoments = 0
  package var abortedTransactions = 0
  package var lostRecords = 0
  package var forks = 0
  package var killedCommands = 0
  package var abortedSwitches = 0
  package var refusedSwitches = 0
  package var incidents = 0
  package var restores = 0
  package var revocations = 0
  package var halfTransactions = 0
  package var savedCommits = 0
  package var foundDifferences = 0

  package init() {}
}
