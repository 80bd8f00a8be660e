import Broker
import Peers
import Primitives
import SimulatedMachine
import Wire

/// What all clients have in common: a machine, and the leaders according to the last response. They know the cluster
/// only from its responses.
final class SimulatedClients {
  var names: [String] {
    ["events", "latest", "brief"] + (world.hasTransactions ? TransactionWorkload.topics.map(\.name) : [])
  }

  let cluster: NodeCluster
  let invariants: NodeInvariants
  var random: RandomSource
  private let channels: ClientChannels
  private var leaders: [String: [Int32: Int]] = [:]
  private var isAsking = false
  let world: NodeWorld
  /// Whether all faults have ended.
  var isCalm = false
  /// The factor for the pauses between their requests. Busy clients are what makes a long history costly.
  var slowness: Int64
  /// The same for a client whose session or transaction must not time out.
  var safeSlowness: Int64 { min(4, slowness) }

  init(_ cluster: NodeCluster, _ invariants: NodeInvariants, random: RandomSource, _ world: NodeWorld) {
    self.world = world
    self.cluster = cluster
    self.invariants = invariants
    self.random = random
    slowness = world.slowness.otherwise
    channels = ClientChannels(cluster)
  }

  func after(_ span: TimeSpan, _ work: @escaping () -> Void) { cluster.client.data.plan(after: span, work) }

  /// The brokers that clients turn to.
  var brokers = Array(0..<NodeCluster.nodeCount)
  var anyNode: Int { brokers[Int.random(in: brokers.indices, using: &random)] }

  /// The leader of a partition. Nil if no broker has named one.
  func leader(of topic: String, _ partition: Int32) -> Int? { leaders[topic]?[partition] }

  /// Asks a random broker for the present leaders.
  func refresh() {
    guard !isAsking else { return }
    isAsking = true
    var request = MetadataRequest()
    request.allowAutoTopicCreation = false
    request.topics = names.map { name in
      var topic = MetadataRequest.MetadataRequestTopic()
      topic.name = name
      return topic
    }
    channels[anyNode].send(request, version: 12, timeout: .milliseconds(500)) { [weak self] result in
      guard let self else { return }
      self.isAsking = false
      guard case .success(let response) = result else { return }
      for topic in response.topics where topic.errorCode == 0 {
        self.leaders[topic.name ?? ""] = Dictionary(
          topic.partitions.filter { $0.leaderId > 0 }.map { ($0.partitionIndex, Int($0.leaderId) - 1) },
          uniquingKeysWith: { first, _ in first })
      }
    }
  }
}

/// The connections of one client, one to each broker.
final class ClientChannels {
  private let cluster: NodeCluster
  private let clientID: String
  private var channels: [Int: PeerChannel] = [:]

  init(_ cluster: NodeCluster, clientID: String = NodeCluster.clientID) {
    self.cluster = cluster
    self.clientID = clientID
  }

  subscript(node: Int) -> PeerChannel {
    if let known = channels[node] { return known }
    let made = cluster.makeChannel(node, clientID: clientID)
    channels[node] = made
    return made
  }
}
