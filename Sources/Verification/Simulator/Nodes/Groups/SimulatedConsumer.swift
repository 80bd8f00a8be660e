import Primitives
import Wire

/// A member of the `GroupWorkload`, with the classic protocol or that of KIP-848. It reads nothing, and only keeps
/// track of what it owns. After a while it leaves, or ends without a word.
final class SimulatedConsumer {
  let instanceID: String?
  let clients: SimulatedClients
  var id = ""
  /// The generation, for a classic member. 0 until it has joined.
  var epoch: Int32 = 0
  var owned: Set<TopicPartition> = []
  private(set) var isAlive = true
  private let name: String
  private let isClassic: Bool
  private let channels: ClientChannels
  private var coordinator: Int?
  private var lives = 0
  /// What the coordinator has assigned last, until the member has given up the rest.
  private var remaining: Set<TopicPartition>?
  /// What it owned in all requests that got no response. One of them may still arrive, and say that it has given up
  /// all others. Nil if there was none.
  private var vouched: Set<TopicPartition>?

  /// Its session timeout, which the brokers' settings have too. Its rebalance timeout is the same.
  static let timeoutMs: Int32 = 700

  init(_ clients: SimulatedClients, name: String, isClassic: Bool, instanceID: String?) {
    (self.clients, self.name, self.isClassic, self.instanceID) = (clients, name, isClassic, instanceID)
    channels = ClientChannels(clients.cluster, clientID: "unlimited")
    startOver()
    act()
  }

  /// The partitions that no other member may have.
  var certainlyOwned: Set<TopicPartition> { vouched.map(owned.intersection) ?? owned }

  private func act() {
    guard let coordinator else { return findCoordinator() }
    if !clients.isCalm, clients.random.chance(0.05) { return end(coordinator) }
    if isClassic { return epoch == 0 ? joinClassic() : classicHeartbeat() }
    // An application may take its time to give partitions up.
    if let remaining, clients.random.chance(0.5) { (owned, self.remaining) = (owned.intersection(remaining), nil) }
    heartbeat()
  }

  /// `done` returns the response's error code. Then the member takes its next step, unless `done` has sent more.
  func send<Request: RequestMessage>(_ request: Request, version: Int16, _ done: @escaping (Request.Response) -> Int16?)
  {
    let reported = owned
    channels[coordinator ?? clients.anyNode].send(request, version: version, timeout: .seconds(1)) {
      [weak self] result in
      guard let self else { return }
      var code = ErrorCode.networkException
      if case .success(let response) = result {
        guard let number = done(response) else { return }
        code = ErrorCode(rawValue: number) ?? .unknownServerError
      } else if Request.self == ConsumerGroupHeartbeatRequest.self || Request.self == JoinGroupRequest.self {
        self.vouched = self.vouched?.intersection(reported) ?? reported
      }
      self.handle(code)
      let pause = self.clients.random.span(in: .milliseconds(5) ... .milliseconds(70 * self.clients.safeSlowness))
      self.clients.after(pause) { [weak self] in self?.act() }
    }
  }

  private func handle(_ code: ErrorCode) {
    switch code {
    case .none, .memberIdRequired, .unreleasedInstanceId: break
    case .rebalanceInProgress: (epoch, owned) = (0, [])
    case .unknownMemberId, .illegalGeneration, .fencedMemberEpoch, .fencedInstanceId, .groupIdNotFound: startOver()
    case .networkException, .notCoordinator, .coordinatorNotAvailable, .coordinatorLoadInProgress: coordinator = nil
    default: clients.invariants.broken("G5: member \(id) got \(code.name)")
    }
  }

  private func startOver() {
    lives += 1
    (id, epoch, owned, remaining, vouched) = (isClassic ? "" : "\(name).\(lives)", 0, [], nil, nil)
  }

  private func findCoordinator() {
    var request = FindCoordinatorRequest()
    request.key = GroupWorkload.group
    send(request, version: 3) { [unowned self] response in
      if response.errorCode == 0 { self.coordinator = Int(response.nodeId) - 1 }
      return 0
    }
  }

  private var heartbeatRequest: ConsumerGroupHeartbeatRequest {
    var request = ConsumerGroupHeartbeatRequest()
    (request.groupId, request.memberId, request.instanceId, request.memberEpoch) = (
      GroupWorkload.group, id, instanceID, epoch
    )
    (request.rebalanceTimeoutMs, request.subscribedTopicNames) = (Self.timeoutMs, GroupWorkload.topics.keys.sorted())
    request.topicPartitions = owned.sorted().map { partition in
      var row = ConsumerGroupHeartbeatRequest.TopicPartitions()
      (row.topicId, row.partitions) = (
        clients.invariants.image.topicID(partition.topic) ?? .zero, [partition.partition.rawValue]
      )
      return row
    }
    return request
  }

  private func heartbeat() {
    send(heartbeatRequest, version: 1) { [unowned self] response in
      guard response.errorCode == 0 else { return response.errorCode }
      let assigned = Set(
        (response.assignment?.topicPartitions ?? []).flatMap { row in
          row.partitions.map {
            TopicPartition(self.clients.invariants.image.topic(row.topicId)?.name ?? "", PartitionID($0))
          }
        })
      self.clients.invariants.counters.partitionsAssigned += assigned.subtracting(self.owned).count
      (self.epoch, self.owned, self.remaining) = (response.memberEpoch, self.owned.union(assigned), assigned)
      return 0
    }
  }

  private func end(_ node: Int) {
    (isAlive, owned) = (false, [])
    guard clients.random.chance(0.8) else { return }
    if isClassic {
      var request = LeaveGroupRequest()
      (request.groupId, request.memberId) = (GroupWorkload.group, id)
      channels[node].send(request, version: 2, timeout: .seconds(1)) { _ in }
    } else {
      epoch = instanceID == nil ? -1 : -2
      channels[node].send(heartbeatRequest, version: 1, timeout: .seconds(1)) { _ in }
    }
  }
}
