import Primitives

/// A second cluster behind a slow link. West follows east through all accidents, and has the machines' accidents
/// itself. Then it takes over by a switch or a promotion, and is followed by east. `RegionHistory` has the steps, and
/// `RegionInvariants` what must hold.
final class MirrorWorkload: Workload {
  private unowned let storm: NodeStorm
  private let standby: NodeStorm
  private let pair: RegionPair
  private let history: RegionHistory
  private var buckets: [BucketWorkload] { [storm.bucket, standby.bucket].compactMap { $0 } }

  init(_ storm: NodeStorm, _ conditions: RegionWorld) throws {
    var west = NodeWorld(region: "west", localRetention: conditions.localRetention, seed: storm.seed)
    west.disturbances = storm.world.disturbances.filter { !$0.kind.isWork && !$0.kind.isOrder }
    if storm.world.syncs != .none { west.syncs = .brokers }
    if storm.world.hasClients { west.settings += NodeWorld.rareHeartbeats }
    self.storm = storm
    standby = try NodeStorm(west, seed: ~storm.seed, narrates: storm.cluster.narrates, beside: storm)
    if west.hasBucket { standby.workloads.append(BucketWorkload(standby)) }
    pair = RegionPair(conditions, east: storm, west: standby)
    history = RegionHistory(pair)
  }

  func begin() throws {
    standby.bucket?.begin()
    try history.begin()
    try history.follow()
    guard storm.world.hasClients else { return }
    try pair.calmDown()
    // This aborts the open transaction, which would hold the backup and the other workloads' readers back.
    history.clients.initializeTransactor(rounds: 100)
    storm.awaitAllInSync("M7")
    standby.awaitAllInSync("M7")
  }

  func endAccidents() {
    history.clients.stopWriters()
    standby.heal()
  }

  func conclude() throws {
    if storm.world.hasClients {
      // Each cluster would apply its retention at other times, so the copies could not be compared.
      pair.east.delete(topic: "brief")
      try history.repairMirrorTopics()
      storm.clients.slowness = storm.world.slowness.amidAccidents
      history.clients.startWriters()
      storm.bucket?.goOn()
    }
    let tiers = RegionBuckets(pair: pair)
    try history.haveIncident()
    if pair.conditions.ending == .planned {
      try history.switchOver(to: pair.west)
      try storm.queues?.checkSwitch(from: pair.east, to: pair.west, in: pair)
    } else {
      try history.failOver(eastSurvives: pair.conditions.ending == .cutOff)
    }
    try history.goBack()
    for bucket in buckets { bucket.calmDown() }
    if pair.conditions.localRetention != nil { try tiers.check() }
    if pair.counters.cuts > 0 { storm.accidents.insert(.linkOutage) }
    if pair.counters.killedCommands > 0 { storm.accidents.insert(.action(.interruptCommands)) }
  }

  func count(into counters: inout WorldCounters) { counters.mirror = pair.counters }
}

extension NodeWorld {
  /// Three nodes that have only the mirror's clients.
  ///
  /// - Parameter localRetention: nil if they have no bucket.
  init(region: String, localRetention: TimeSpan?, seed: UInt64) {
    self.init()
    self.region = region
    hasClients = false
    features = []
    settings = [
      "broker.heartbeat.interval.ms=100", "broker.session.timeout.ms=600", "replica.lag.time.max.ms=1000",
      "leader.imbalance.check.interval.seconds=1", "offsets.topic.num.partitions=2",
      "transaction.state.log.num.partitions=1", "offsets.topic.replication.factor=3",
    ]
    settings += RightsWorkload.settings
    guard let localRetention else { return }
    var draw = RandomSource(seed: seed).stream(region)
    features = [.tiers, .backup]
    settings += bucketSettings(backupIntervalMilliseconds: 1000)
    settings += [
      "log.retention.check.interval.ms=300", "log.retention.ms=-1",
      "log.roll.ms=\(Int.random(in: 300...2000, using: &draw))",
      "log.local.retention.ms=\(localRetention.milliseconds)",
    ]
  }

  /// Gives a cluster with other features a standby.
  mutating func addMirror(seed: UInt64) {
    var conditions = TieredRegionSimulation(seed: seed).world
    conditions.steps = 12
    conditions.killsCommands = actions.contains(.interruptCommands)
    if !features.contains(.tiers) { conditions.localRetention = nil }
    switch conditions.incident {
    // It needs offsets with a single replica, which the accidents would lose.
    case .deadCoordinator: conditions.incident = nil
    // The first node may have left.
    case .lostAddress where features.contains(.growth): conditions.incident = nil
    // `Deed.goBackToCopy` does that to a cluster with a bucket.
    case .restore where hasBucket: conditions.incident = nil
    default: break
    }
    region = "east"
    mirror = conditions
    settings += RightsWorkload.settings
  }
}
