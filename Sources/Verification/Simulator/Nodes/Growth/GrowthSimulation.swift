import Primitives

/// The preset of a cluster whose nodes join, restart, lose their votes and leave, between four and nine in all.
package struct GrowthSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "growth."

  package let seed: UInt64
  package var world: NodeWorld
  package var narrates = false

  /// Bytes a second. It is low, so that moves are under way when faults happen.
  static let throttle = 40_000

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("growth")
    world = NodeSimulation(seed: seed).world
    world.features.insert(.growth)
    world.leaveOutExcludedAccidents()
    world.disturbances.removeAll { [.changeQuotas, .startTransactor, .startConsumer].contains($0.kind) }
    (world.codecs, world.topicCodec, world.safetyPhase) = ([], nil, .seconds(10))
    world.disturbances = world.disturbances.map { ($0.kind, $0.mean * 2) }
    world.addGrowth(using: &draw)
  }

  package static let flaws = [
    // A move that would drop all replicas never ends.
    NodeFlaw("a move drops a replica", noticedBy: ["N1", "N3"]),
    NodeFlaw("moves ignore racks", noticedBy: ["N1"]) { $0.racks = 3 },
    NodeFlaw("a node is removed before it is empty", noticedBy: ["N2"]),
    NodeFlaw("removed nodes register", noticedBy: ["N2"]),
    NodeFlaw("moves need no gain", noticedBy: ["N3"]),
    NodeFlaw("hopeless moves stay", noticedBy: ["N3"]) { $0.replace(.changeNodes, every: 100) },
    NodeFlaw("moves are not throttled", noticedBy: ["N4"]) { $0.replace(.produce, every: 5) },
    NodeFlaw("an id is admitted twice", noticedBy: ["N5"]),
    NodeFlaw("a node restarts although it is needed", noticedBy: ["N6"]) { $0.replace(.kill, every: 500) },
    NodeFlaw("snapshots lack the voters", noticedBy: ["N7", "N3", "R1", "S1"]) { $0.replace(.kill, every: 500) },
    NodeFlaw("topics without a spare replica are not counted", noticedBy: ["N8"]) { $0.hasSingleFounder = true },
    NodeFlaw("the voters are not counted", noticedBy: ["N8"]) { $0.hasSingleFounder = true },
    NodeFlaw("new replicas are required before they are copied", noticedBy: ["N9"]) { $0.hasSingleFounder = true },
    NodeFlaw("a founder does not listen for its cluster", noticedBy: ["N10", "R10", "S1"]) {
      $0.hasSingleFounder = true
    },
    NodeFlaw("a node is in sync as soon as it runs", noticedBy: ["N11"]),
    NodeFlaw("a node obeys an old removal", noticedBy: ["N12"]),
  ]
}

extension NodeWorld {
  mutating func addGrowth(using draw: inout RandomSource) {
    add(.changeNodes, every: Int64.random(in: 100...500, using: &draw))
    let roles = ["broker", "broker,controller", "broker,controller", "controller"]
    // The last one joins when the faults have ended.
    joiners = (0..<Int.random(in: 0...5, using: &draw)).compactMap { _ in roles.randomElement(using: &draw) }
    joiners.append("broker")
    racks = [0, 2, 3, 4].randomElement(using: &draw) ?? 0
    settings += [
      "streamsocial.balance.interval.ms=700", "leader.replication.throttled.rate=\(GrowthSimulation.throttle)",
      "follower.replication.throttled.rate=\(GrowthSimulation.throttle)",
    ]
    hasSingleFounder = draw.chance(0.3)
  }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct GrowthCounters: SimulationCounters {
  package var joins = 0
  package var removals = 0
  package var removalsOfDead = 0
  package var removalsTakenBack = 0
  package var returnsOfRemoved = 0
  package var readmissions = 0
  package var votersAdded = 0
  package var votersRemoved = 0
  package var restarts = 0
  package var moves = 0
  package var growthsFromOne = 0
  package var interruptedPlans = 0
  package var toleratedKills = 0

  package init() {}
}
