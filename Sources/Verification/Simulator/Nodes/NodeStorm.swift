import Primitives
import Wire

/// Three nodes with the shipped code, their clients, and the faults that they experience.
final class NodeStorm {
  /// A failure that the controller must know before another one is allowed.
  enum Debt { case none, killed, lossy }

  static let eventPartitions: Int32 = 2

  let seed: UInt64
  let world: NodeWorld
  let cluster: NodeCluster
  let invariants = NodeInvariants()
  let clients: SimulatedClients
  private(set) var producers: [SimulatedProducer] = []
  private(set) var members: [SimulatedGroupMember] = []
  private(set) var transactions: TransactionWorkload?
  private(set) var groups: GroupWorkload?
  let admin: ClientChannels
  var chance: RandomSource
  /// The nodes that belong to the cluster, running or not.
  var present = Array(0..<NodeCluster.nodeCount) {
    didSet { clients.brokers = present.filter { cluster.roles[$0] != "controller" } }
  }
  var workloads: [any Workload] = []
  weak var growth: GrowthWorkload?
  weak var bucket: BucketWorkload?
  weak var queues: QueueWorkload?
  /// The cluster that mirrors this one.
  private(set) var standby: NodeStorm?
  /// The accidents that have struck.
  var accidents: Set<Accident> = []
  /// Whether accidents pause for a deed of the operator.
  var isQuiet = false {
    didSet { clients.slowness = isQuiet ? world.slowness.otherwise : world.slowness.amidAccidents }
  }
  /// The nodes that the operator has stopped.
  var keptDown: Set<Int> = []
  /// False while the nodes live a history that will be given up.
  var isObserved = true
  /// How far the operator has ever set a clock ahead. A time that a broker names may be so much too late.
  var clockLeadMilliseconds: Int64 = 0
  var debts: [Debt]
  var powerLossesOfAll = 0
  /// Increases with every process.
  var lives: [Int]
  var isCalm = false
  /// At the next event of one of these kinds, the machine loses power.
  var awaitedMoments: Set<NodeDisturbance> = []
  private var quorumLeaderships: [LeaderEpoch?]
  private var nextLook = Instant.zero
  private var progress = NodeProgress()
  private(set) var traceHash = ContentHash()

  init(_ world: NodeWorld, seed: UInt64, narrates: Bool, beside primary: NodeStorm? = nil) throws {
    self.seed = seed
    var world = world
    if world.hasSingleFounder { world.settings += FounderHistory.settings }
    if world.syncs == .brokers { world.settings.append("log.flush.interval.messages=1") }
    // Compression would change the batches' size.
    if world.batchBytes != nil { (world.codecs, world.topicCodec) = ([], nil) }
    self.world = world
    let source = RandomSource(seed: seed)
    chance = source.stream("chance")
    cluster = try NodeCluster(
      seed: seed, narrates: narrates, settings: world.settings.joined(separator: "\n"), joiners: world.joiners,
      racks: world.racks, region: world.region, in: primary?.cluster.world)
    debts = cluster.hosts.map { _ in .none }
    lives = cluster.hosts.map { _ in 0 }
    quorumLeaderships = cluster.hosts.map { _ in nil }
    clients = SimulatedClients(cluster, invariants, random: source.stream("clients"), world)
    invariants.topicCodec = world.topicCodec
    admin = ClientChannels(cluster)
    for (index, host) in cluster.hosts.enumerated() {
      host.clockRate = world.clockRates[index % 3]
      host.wallClockSkew = world.wallClockSkews[index % 3]
      host.turnEnded = { [unowned self] isData in self.turnEnded(index, isData: isData) }
    }
    cluster.nodeEnded = { [unowned self] index, end in self.ended(index, end) }
    connectAll()
    if world.showsAddresses { cluster.world.network.showsAddresses = true }
    if primary == nil { cluster.world.network.windowUpdateBytes = world.windowUpdateBytes }
    if world.clockRates != NodeWorld().clockRates { accidents.insert(.driftingClocks) }
    guard let primary else { return }
    primary.standby = self
    cluster.tellsAs = (cluster.id, primary.cluster)
    invariants.wasBroken = { [unowned primary] in primary.invariants.broken("\($0) (in the standby)") }
  }

  func stopIfBroken() throws {
    if let text = invariants.violation { throw Violation(text: text) }
  }

  var now: Instant { cluster.world.time }

  private func turnEnded(_ index: Int, isData: Bool) {
    invariants.counters.turns += 1
    traceHash.add(UInt64(bitPattern: now.nanoseconds) &+ UInt64(index))
    guard isObserved, let node = cluster.nodes[index] else { return }
    if isData {
      if node.hasLargeBatch { invariants.counters.turnsWithLargeBatch += 1 }
      let truncations = invariants.counters.truncations
      invariants.lookAtReplicas(of: node, index, life: lives[index])
      if invariants.counters.truncations > truncations { worstMoment(index, for: .powerLossAfterCut) }
      if awaitedMoments.contains(.powerLossOfJoiner), let joiner = node.joiners.first { loseJoiner(joiner, of: index) }
    } else {
      invariants.look(at: node, index, life: lives[index])
      if quorumLeaderships[index] != node.quorumLeadership {
        quorumLeaderships[index] = node.quorumLeadership
        if node.quorumLeadership != nil { worstMoment(index, for: .powerLossAfterElection) }
      }
    }
  }

  /// Runs the simulation until the condition is true, the time is over, or something is broken. Checks the condition
  /// every ten milliseconds. Returns whether it is true.
  @discardableResult
  func run(for span: TimeSpan, until isDone: () -> Bool = { false }) -> Bool {
    let end = now + span
    while invariants.violation == nil, now < end {
      if isDone() { return true }
      cluster.world.run(for: .milliseconds(10)) { invariants.violation != nil }
      guard now >= nextLook else { continue }
      nextLook = now + .milliseconds(10 * clients.slowness)
      lookAtNodes()
      lookForStandstill()
    }
    return invariants.violation == nil && isDone()
  }

  /// The checks that are too costly for each turn.
  func lookAtNodes() {
    for (index, node) in cluster.nodes.enumerated() where isObserved && cluster.hosts[index].process != nil {
      guard let node else { continue }
      invariants.lookAtMemberships(of: node, index)
      for workload in workloads { workload.look(at: node, index) }
    }
    standby?.lookAtNodes()
  }

  private func lookForStandstill() {
    let image = invariants.image
    let leaders = cluster.nodes.compactMap(\.self).flatMap { node in
      node.replicaFigures
        .filter { $0.isLeader && $0.end > $0.highWatermark && $0.leaderEpoch == image.partition($0.id)?.leaderEpoch }
        .compactMap { node.replica($0.id) }
    }
    guard !leaders.isEmpty, isSound else { return progress.excuse() }
    if let standstill = progress.look(at: leaders, at: now) { invariants.broken("\(standstill); \(state)") }
  }

  /// All nodes run, and all reach one another.
  private var isSound: Bool {
    present.allSatisfy { index in
      let host = cluster.hosts[index]
      guard let process = host.process, process.pausedUntil <= now, host.disk.capacity == nil, !host.disk.failNextSync,
        !process.data.hangsInFsync, cluster.nodes[index]?.isRunning == true,
        invariants.image.isActive(BrokerID(Int32(index + 1))) || cluster.roles[index] == "controller"
      else { return false }
      return cluster.hosts.allSatisfy { other in
        let way = cluster.world.network[host.name, other.name]
        return other === host || (!way.isCut && way.delay == world.delay)
      }
    }
  }

  func end() {
    cluster.end()
    standby?.end()
    bucket?.end()
    workloads = []
    transactions = nil
    groups = nil
    producers = []
    members = []
  }

  // MARK: the beginning

  func start(_ index: Int) {
    guard cluster.hosts[index].process == nil, !keptDown.contains(index), growth?.mayStart(index) != false else { return }
    lives[index] += 1
    let disk = cluster.hosts[index].disk
    disk.capacity = nil
    disk.failNextSync = false
    disk.forgetFailedSyncs()
    disk.ignoresSyncs = world.disksIgnoreSyncs
    disk.writesReplacements = world.disksWriteReplacements
    disk.losesNewFolders = world.syncs != .none
    if chance.chance(world.snapshotDamage) { damageSnapshot(on: disk) }
    cluster.narrate("node \(index + 1) starts")
    do { try cluster.start(index) } catch { invariants.broken("S1: node \(index + 1) cannot start: \(error)") }
  }

  /// Asks one broker after another until the topics exist.
  func createTopics() {
    guard !areTopicsThere else { return }
    let policy = world.features.contains(.compaction) ? "compact" : "delete"
    create([
      ("events", Self.eventPartitions, [("retention.ms", "-1")] + compressionType),
      ("latest", 1, [("cleanup.policy", policy), ("min.cleanable.dirty.ratio", "0.1")]),
      ("brief", 1, [("retention.bytes", "2000")]),
    ])
    if world.hasTransactions { create(TransactionWorkload.topics) }
    clients.after(.milliseconds(100)) { [weak self] in self?.createTopics() }
  }

  private var compressionType: [(String, String)] {
    guard let codec = world.topicCodec else { return [] }
    return [("compression.type", codec == .none ? "uncompressed" : "\(codec)")]
  }

  func create(
    _ topics: [(name: String, partitions: Int32, settings: [(String, String)])], _ done: @escaping () -> Void = {}
  ) {
    let ownSync = world.syncs == .topics ? [("flush.messages", "1")] : []
    let topics = topics.map { topic in
      (topic.name, topic.partitions, topic.settings.filter { $0.0 != ownSync.first?.0 } + ownSync)
    }
    var request = CreateTopicsRequest(topics, replicas: world.hasSingleFounder ? -1 : 3)
    request.timeoutMs = 1000
    admin[clients.anyNode].send(request, version: 7, timeout: .seconds(2)) { result in
      if case .success(let response) = result, response.topics.allSatisfy({ $0.errorCode == 0 }) { done() }
    }
  }

  var areTopicsThere: Bool { clients.names.allSatisfy { invariants.image.topicID($0) != nil } }

  func startClients() {
    clients.refresh()
    if world.hasTransactions { transactions = TransactionWorkload(self) }
    groups = GroupWorkload(self)
    if let transactions { workloads.append(transactions) }
    if let groups { workloads.append(groups) }
    producers =
      [("events", 0), ("events", 1), ("events", 1), ("latest", 0), ("brief", 0)].map {
        SimulatedProducer(clients, topic: $0.0, partition: Int32($0.1))
      }
    members = (0..<2).map { _ in SimulatedGroupMember(clients, partitionCount: Self.eventPartitions) }
  }

  // MARK: the state

  /// Whether all replicas are in sync and complete, and all nodes have the same metadata.
  var isWhole: Bool {
    unfinished == nil
  }

  /// The first thing that is missing for a healthy cluster. Nil if there is none.
  var unfinished: String? {
    let image = invariants.image
    for index in present {
      guard let node = cluster.nodes[index], cluster.hosts[index].process != nil else {
        return "node \(index + 1) is down"
      }
      guard node.isRunning else { return "node \(index + 1) is not running" }
      guard node.metadata.end == invariants.imageEnd else { return "node \(index + 1) lacks metadata" }
    }
    let replicas = cluster.nodes.map { $0?.replicas ?? [] }
    for topic in image.sortedTopics {
      for (number, partition) in topic.partitions.enumerated() {
        let id = TopicIDPartition(topic.id, PartitionID(Int32(number)))
        let name = "\(topic.name)-\(number)"
        if partition.isReassigning {
          return "\(name) has yet to get \(partition.addingReplicas) and to lose \(partition.removingReplicas)"
        }
        guard partition.hasLeader, partition.isr.count == partition.replicas.count else {
          return "\(name) has leader \(partition.leader), ISR \(partition.isr) of \(partition.replicas)"
        }
        let holders = replicas.indices.filter { replicas[$0].contains { $0.id == id } }
        guard holders.map({ BrokerID(Int32($0 + 1)) }) == partition.replicas.sorted() else {
          return "\(name) is on \(partition.replicas), and held by \(holders.map { $0 + 1 })"
        }
        let copies = replicas.joined().filter { $0.id == id }
        guard let leader = copies.first(where: \.isLeader) else { return "nobody leads \(name)" }
        let end = leader.log.logEndOffset
        guard copies.allSatisfy({ $0.log.logEndOffset == end && $0.highWatermark == end }) else {
          return "\(name) is not replicated to \(end): "
            + "\(copies.map { "\($0.highWatermark)/\($0.log.logEndOffset)" })"
        }
      }
    }
    for (index, node) in cluster.nodes.enumerated() {
      if let node, node.unclaimedLogs > 0 { return "node \(index + 1) has logs that nobody claims" }
      if let stranger = replicas[index].first(where: { image.partition($0.id) == nil }) {
        return "node \(index + 1) keeps \(stranger.name), which was deleted"
      }
    }
    return nil
  }

  var state: String {
    present.map { index in
      guard let node = cluster.nodes[index], cluster.hosts[index].process != nil else { return "node \(index + 1) is down" }
      return "node \(index + 1) \(node.isRunning ? "runs" : "does not run"), \(node.quorumState)"
    }.joined(separator: "; ")
  }
}

extension CreateTopicsRequest {
  init(_ wanted: [(name: String, partitions: Int32, settings: [(String, String)])], replicas: Int16) {
    self.init()
    topics = wanted.map { name, partitions, settings in
      var topic = CreateTopicsRequest.CreatableTopic()
      topic.name = name
      topic.numPartitions = partitions
      topic.replicationFactor = replicas
      topic.configs = settings.map { name, value in
        var setting = CreateTopicsRequest.CreatableTopicConfig()
        setting.name = name
        setting.value = value
        return setting
      }
      return topic
    }
  }
}
