import Metadata
import Partitions
import Primitives
import Wire

/// FindCoordinator, versions 0–6, for groups. The first request creates `__consumer_offsets`. For transactional ids,
/// the broker names itself. There are no coordinators for share groups.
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
      if request.keyType == 0, let leader = self.offsetsPartition(of: key)?.leader {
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

  private func offsetsPartition(of group: String) -> PartitionRegistration? {
    cluster.offsetsPartition(of: group).flatMap { cluster.image.partition($0) }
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
    let coordinator: BrokerID?
    switch type {
    case 0:
      guard let partition = offsetsPartition(of: key) else {
        automaticTopics.create([InternalTopics.offsets])
        return fail(.coordinatorNotAvailable, "\(InternalTopics.offsets) is being created")
      }
      coordinator = cluster.liveLeader(of: partition)
    case 1:
      // There are no transactions. Each broker says so in DescribeTransactions, and rejects producers in
      // InitProducerId. After an error here, clients would ask again until their time is up, or report missing rights.
      coordinator = cluster.nodeID
    default:
      return fail(.invalidRequest, "There is no coordinator of type \(type)")
    }
    guard let broker = coordinator.flatMap({ cluster.image.broker($0) }) else {
      return fail(.coordinatorNotAvailable, "The partition of \(InternalTopics.offsets) for \(key) has no leader now")
    }
    let endpoint = cluster.endpoint(of: broker, listener: context.listener.name)
    row.nodeId = broker.id.rawValue
    row.host = endpoint.host
    row.port = Int32(endpoint.port)
    return row
  }
}
