import Metadata
import Primitives
import Settings

/// The state of the balancer, which `ActiveController+Balancer` drives: a plan that is being made, and the moves of the
/// last one. Moves are ordinary reassignments. Nothing else is stored, so a new controller simply plans again.
struct Balancer: Sendable {
  struct Move {
    let id: TopicIDPartition
    let from: [BrokerID]
    let to: [BrokerID]
    let bytes: Int64
    /// It empties a draining broker, so it is made even while balancing is off or paused.
    let isDrain: Bool

    var added: [BrokerID] { to.filter { !from.contains($0) } }
  }

  /// Making a plan takes many turns if there are many partitions.
  enum Planning {
    case reading(Placement, topics: ArraySlice<TopicID>, upTo: BalancePlanner.Step)
    case planning(BalancePlanner)
  }

  var planning: Planning?
  /// `min.insync.replicas` of the controller's file.
  var minInSyncReplicas = 1
  /// Whether the plan that is being made does more than drain.
  var evensOut = false
  /// Moves that have not begun, the next one last.
  var waiting: [Move] = []
  var running: [TopicIDPartition: Move] = [:]
  var stranded: TopicIDPartition?
  /// When to do the next piece of work.
  var dueAt = Instant.distantFuture
  /// When to compare the loads next.
  var checkAt = Instant.distantFuture
  /// Brokers often join together. Nothing is evened out before this time, so that no replica moves twice.
  var heldUntil = Instant.zero
  /// Since when a running move has had a target that is down or full.
  var failingSince: [TopicIDPartition: Instant] = [:]
  /// The present series of moves, including those of operators.
  var progress: (since: Instant, moves: Int, bytes: Int64)?

  var isIdle: Bool { planning == nil && waiting.isEmpty && running.isEmpty }

  /// Forgets the plan, because what it was made for has changed. Running moves go on.
  mutating func planAgain(at now: Instant) {
    planning = nil
    waiting = []
    checkAt = now
    dueAt = now
  }

  /// Reads some partitions into the model, or plans a little. Returns true once `waiting` has the result.
  mutating func continuePlanning(
    _ image: MetadataImage, _ loads: ClusterLoads, at now: Instant, random: inout RandomSource
  ) -> Bool {
    switch planning.take() {
    case nil: return false
    case .reading(var placement, var topics, let lastStep):
      let limit = placement.partitions.count + 2000
      let indexes = Dictionary(uniqueKeysWithValues: zip(placement.brokers.map(\.id), 0...))
      while placement.partitions.count < limit, let id = topics.popFirst() {
        if let topic = image.topic(id) { read(topic, into: &placement, indexes, image, loads, now, &random) }
      }
      planning =
        topics.isEmpty
        ? .planning(BalancePlanner(placement, upTo: lastStep)) : .reading(placement, topics: topics, upTo: lastStep)
    case .planning(var planner):
      planner.advance()
      guard planner.step == .done else {
        planning = .planning(planner)
        return false
      }
      waiting = Self.moves(of: planner.placement)
      stranded = planner.stranded
      return true
    }
    return false
  }

  mutating func beginPlanning(upTo lastStep: BalancePlanner.Step, _ image: MetadataImage, _ loads: ClusterLoads) {
    let registered = image.sortedBrokers
    let machines = registered.map(\.machine)
    var brokers = registered.enumerated().map { index, broker in
      let disk = loads.disks[broker.id]
      return Placement.Broker(
        id: broker.id, rack: broker.rack == nil ? index : registered.firstIndex { $0.rack == broker.rack } ?? index,
        isRetiring: image.isRetiring(broker.id), takesReplicas: broker.isActive && image.takesReplicas(broker.id),
        diskBytes: Double(disk?.total ?? 0), usedBytes: Double(disk.map { $0.total - $0.free } ?? 0),
        machine: machines.firstIndex(of: machines[index]) ?? index)
    }
    // Kafka's tool unregisters a dead broker, and leaves its replicas to it.
    let unregistered = image.partitionsByBroker.keys.filter { image.brokers[$0] == nil && image.isRetiring($0) }
    for id in unregistered.sorted() {
      brokers.append(
        Placement.Broker(
          id: id, rack: brokers.count, isRetiring: true, takesReplicas: false, diskBytes: 0, usedBytes: 0,
          machine: brokers.count))
    }
    planning = .reading(Placement(brokers), topics: image.topics.keys.sorted()[...], upTo: lastStep)
    evensOut = lastStep != .drains
  }

  static func isPinned(_ topic: String, in image: MetadataImage) -> Bool {
    image.setting(TopicSettings.balance, ofTopic: topic)?.flag == false
  }

  private func read(
    _ topic: TopicRegistration, into placement: inout Placement, _ indexes: [BrokerID: Int], _ image: MetadataImage,
    _ loads: ClusterLoads, _ now: Instant, _ random: inout RandomSource
  ) {
    let isPinned = Self.isPinned(topic.name, in: image)
    // If a partition has fewer replicas than this, a new one is required at once. Writes would stop until it is copied.
    let required =
      image.setting(TopicSettings.minInsyncReplicas, ofTopic: topic.name)?.number ?? Int64(minInSyncReplicas)
    for (number, partition) in topic.partitions.enumerated() {
      let id = TopicIDPartition(topic.id, PartitionID(Int32(truncatingIfNeeded: number)))
      let replicas = partition.targetReplicas.compactMap { indexes[$0] }
      guard !replicas.isEmpty else { continue }
      let load = loads.partitions[id] ?? ClusterLoads.Load(at: now)
      placement.partitions.append(
        Placement.Partition(
          id: id, bytes: Double(load.bytes), weight: Weight(1, Double(load.bytes), load.usualRate(at: now)),
          original: replicas, replicas: replicas,
          canMove: partition.hasLeader && !partition.isReassigning && replicas.count == partition.replicas.count,
          isPinned: isPinned || replicas.count < required, lot: random.next()))
    }
  }

  /// Drains come first, and then the heaviest partitions.
  private static func moves(of placement: Placement) -> [Move] {
    let moves = placement.partitions.reversed().filter { $0.replicas != $0.original }.map { partition in
      Move(
        id: partition.id, from: partition.original.map { placement.brokers[$0].id },
        to: partition.replicas.map { placement.brokers[$0].id }, bytes: Int64(partition.bytes),
        isDrain: partition.original.contains { placement.brokers[$0].isRetiring })
    }
    return moves.filter { !$0.isDrain } + moves.filter(\.isDrain)
  }
}
