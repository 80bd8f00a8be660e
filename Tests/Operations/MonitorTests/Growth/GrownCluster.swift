import KafkaClient
import Primitives
import Wire

@testable import Monitor

/// A simulated cluster in the racks a, b and c, watched by the monitor's pure parts. Brokers 1 to 3 are the voters, and
/// each broker leads one partition that is in all racks.
struct GrownCluster {
  var nodes: [ClusterReport.Node]
  var partitions: [TopicDescription.Partition]
  var voters: [Int32] = [1, 2, 3]
  var dead: Set<Int32> = []
  var moves: [MovesView.Move] = []
  var isApacheKafka = false
  private(set) var alerts = AlertList()
  private(set) var status: StatusReport?

  private var at: Int64 = 1_700_000_000_000
  private var asked: Set<Int32> = []
  private var (roster, memory, book) = (Roster(), MoveMemory(), AlertBook())
  private var health = ClusterHealth(bootstrapServers: "h:1")

  init(brokers: Int32) {
    nodes = (1...brokers).map { Self.node($0) }
    partitions = (0..<brokers).map { id in
      let replicas = (0..<3).map { id + $0 < brokers ? id + $0 + 1 : (id + $0) % 3 + 1 }
      return .init(id: id, leader: id + 1, leaderEpoch: 0, replicas: replicas, inSync: replicas)
    }
  }

  static func node(_ id: Int32, _ standing: String = "active", isBroker: Bool = true) -> ClusterReport.Node {
    var node = ClusterReport.Node()
    (node.id, node.standing, node.isBroker, node.isController) = (id, standing, isBroker, !isBroker)
    node.rack = isBroker ? ["a", "b", "c"][Int(id - 1) % 3] : nil
    node.incarnation = UUID128("zs_OPuowQV646xy5vBa1wg") ?? .zero
    return node
  }

  /// The model of the next second.
  @discardableResult
  mutating func next() -> ClusterModel {
    at += 1_000
    let registered = nodes.filter { $0.isBroker && !$0.isRemoved }
    let members = registered.filter { !dead.contains($0.id) }
    var topic = TopicDescription(name: "posts", minISR: 2, partitions: partitions)
    for index in partitions.indices {
      topic.partitions[index].inSync.removeAll(where: dead.contains)
      topic.partitions[index].leader = topic.partitions[index].inSync.first ?? -1
    }
    var observation = ClusterObservation(at: at)
    observation.metadata = ClusterState(
      clusterID: "c",
      brokers: members.map { .init(id: $0.id, address: .init(host: "h", port: UInt16($0.id)), rack: $0.rack) },
      topics: [topic], namedController: 1)
    asked.formUnion(registered.map(\.id))
    observation.answers = asked.sorted().map { id in
      let lives = members.contains { $0.id == id }
      return .init(broker: id, answered: lives, wasRefused: !lives)
    }
    observation.fencedBrokers = registered.map(\.id).filter(dead.contains)
    observation.quorum = ControllerView(
      id: voters.first { !dead.contains($0) },
      voters: voters.map { .init(id: $0, lastFetchAt: dead.contains($0) ? at - 60_000 : at) })
    var report = ClusterReport()
    (report.nodes, report.movesLeft) = (nodes, Int32(moves.count))
    report.moves = moves.map {
      var move = ClusterReport.Move()
      (move.topic, move.partition, move.from, move.to) = ($0.topic, $0.partition, $0.from, $0.to)
      return move
    }
    report.balancing = moves.isEmpty ? "balanced" : "moving"
    memory.note([topic])
    memory.note(listed: moves)
    (observation.report, observation.moves, observation.added) = (isApacheKafka ? nil : report, moves, memory.added)
    roster.leaveOutsidersOut(of: &observation)
    asked.subtract(observation.outsiders)
    let model = health.observe(observation).model
    alerts = book.judge(model, at: at)
    status = StatusReport(model, metadata: observation.metadata, local: [], added: observation.added)
    return model
  }
}
