import Metadata
import Partitions
import Primitives
import Wire

/// FindCoordinator, versions 0–6, for groups, transactional ids and share states. The first request of each kind
/// creates its topic.
final class FindCoordinatorHandler {
  private let cluster: ClusterView
  private let leaderAnswers: LeaderAnswers
  private let automaticTopics: AutomaticTopics

  init(_ cluster: ClusterView, _ leaderAnswers: LeaderAnswers, _ automaticTopics: AutomaticTopics) {
    self.cluster = cluster
    self.leaderAnswers = leaderAnswers
    self.automaticTopics = automaticTopics
  }

  func findCoordinator(_ context: RequestContext, _ request: FindCoordinatorRequest) {
    leaderAnswers.tell(context) { [weak self] in self?.answer(context, request) }
  }

  private func answer(_ context: RequestContext, _ request: FindCoordinatorRequest) {
    let keys = (context.version < 4 ? [request.key] : request.coordinatorKeys).once { $0 }
    var isHeld = false
    var rows: [FindCoordinatorResponse.Coordinator] = []
    context.each(keys) { [unowned self] key in
      guard !isHeld else { return }
      if let topic = Self.topic(for: request.keyType), let leader = self.partition(of: key, in: topic)?.leader {
        isHeld = self.leaderAnswers.holdIfLeaderIsLost(leader) { [weak self] in self?.answer(context, request) }
      }
      if !isHeld { rows.append(self.coordinator(of: key, type: request.keyType, context)) }
    } then: {
      if isHeld { return }
      var response = FindCoordinatorResponse()
      if context.version < 4, let row = rows.first {
        response.errorCode = row.errorCode
        response.errorMessage = row.errorMessage
        response.nodeId = row.nodeId
        response.host = row.host
        response.port = row.port
      } else {
        response.coordinators = rows
      }
      context.reply(response, rows: rows.count)
    }
  }

  private static func topic(for keyType: Int8) -> String? {
    switch keyType {
    case 0: InternalTopics.offsets
    case 1: InternalTopics.transactions
    case 2: InternalTopics.shareStates
    default: nil
    }
  }

  private static func isShareKey(_ key: String) -> Bool {
    let parts = key.split(separator: ":", omittingEmptySubsequences: false)
    return parts.count >= 3 && TopicID(String(parts[parts.count - 2])) != nil && Int32(parts[parts.count - 1]) != nil
  }

  private func partition(of key: String, in topic: String) -> PartitionRegistration? {
    cluster.coordinatorsPartition(of: key, in: topic).flatMap { cluster.partition($0) }
  }

  private func coordinator(
    of key: String, type: Int8, _ context: RequestContext
  ) -> FindCoordinatorResponse.Coordinator {
    var row = FindCoordinatorResponse.Coordinator()
    row.key = key
    row.nodeId = -1
    row.port = -1
    func fail(_ code: ErrorCode, _ message: String) -> FindCoordinatorResponse.Coordinator {
      row.errorCode = code.rawValue
      row.errorMessage = message
      return row
    }
    guard let topic = Self.topic(for: type) else {
      return fail(.invalidRequest, "There is no coordinator of type \(type)")
    }
    if topic == InternalTopics.shareStates, context.version < 6 || !Self.isShareKey(key) {
      return fail(.invalidRequest, "The key of a share state is GROUP:TOPIC_ID:PARTITION, and needs version 6")
    }
    guard let partition = partition(of: key, in: topic) else {
      guard InternalTopics.mayBeMade(topic, in: cluster.image) else {
        return fail(.coordinatorNotAvailable, "\(topic) is created when all brokers are upgraded")
      }
      automaticTopics.create([topic])
      return fail(.coordinatorNotAvailable, "\(topic) is being created")
    }
    guard let broker = cluster.liveLeader(of: partition).flatMap({ cluster.image.broker($0) }) else {
      return fail(.coordinatorNotAvailable, "The partition of \(topic) for \(key) has no leader now")
    }
    let endpoint = cluster.endpoint(of: broker, listener: context.listener.name)
    row.nodeId = broker.id.rawValue
    row.host = endpoint.host
    row.port = Int32(endpoint.port)
    return row
  }
}
