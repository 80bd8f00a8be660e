import Primitives
import Wire

/// A worker's place in its share group: heartbeats to the coordinator, and the partitions that they assign.
actor ShareMembership {
  nonisolated let group: String
  nonisolated let topics: [String]
  nonisolated let memberID: String
  private nonisolated let clientID: String
  private nonisolated let security: ClientSecurity
  private let bootstrapServers: String
  /// The brokers in the latest metadata.
  private var brokers: [ServerAddress] = []
  private var coordinator: BrokerConnection?
  /// 0 until it has joined.
  private var epoch: Int32 = 0
  private var assigned: Set<TopicIDPartition> = []
  /// The time until the next heartbeat.
  private var interval = Duration.zero
  /// The error that has ended the heartbeats.
  private var failure: BrokerError?

  static let feature = "share groups; Apache Kafka has them from 4.2 on"
  /// The timeout of a request that can be repeated without harm.
  static let timeout = Duration.seconds(10)
  private static let leavingEpoch: Int32 = -1
  private static let pause = Duration.milliseconds(250)

  init(_ group: String, _ topics: [String], servers: String, clientID: String, _ security: ClientSecurity) {
    var random = SystemRandomNumberGenerator()
    self.group = group
    self.topics = topics
    self.clientID = clientID
    self.security = security
    memberID = UUID128.random(using: &random).description
    bootstrapServers = servers
  }

  /// Throws if the member has permanently left its group.
  func assignment() throws(BrokerError) -> Set<TopicIDPartition> {
    if let failure { throw failure }
    return assigned
  }

  /// Gives a new group its settings, and any group a start in the topics that are new to it. Then it sends the first
  /// heartbeat.
  func join(
    from start: Consumer.Start?, wantsDeadLetters: Bool, by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> (beginnings: [String: ShareBeginning], failedJobs: FailedJobs) {
    let state = try await clusterState()
    var beginnings: [String: ShareBeginning] = [:]
    while true {
      do throws(BrokerError) {
        let connection = try await findCoordinator()
        // Start offsets create the group, so the settings come first.
        let defaults = ShareDefaults(
          group: group, topics: topics, wantsDeadLetters: wantsDeadLetters, coordinator: connection)
        let failedJobs = try await defaults.apply()
        let starts = ShareStarts(group: group, coordinator: connection)
        for topic in state.topics where beginnings[topic.name] == nil {
          beginnings[topic.name] = try await starts.begin(topic.name, at: start)
        }
        try await heartbeat()
        return (beginnings, failedJobs)
      } catch {
        coordinator = nil
        // A topic that was just created may be unknown to some brokers.
        let isEarly = if case .refused(.unknownTopicOrPartition, _) = error { true } else { false }
        guard error.maySoonPass || isEarly, .now < deadline else { throw explained(error) }
        try? await Task.sleep(for: Self.pause)
      }
    }
  }

  /// Sends heartbeats until the task is cancelled.
  func stay(_ onError: @Sendable (BrokerError) -> Void) async {
    while (try? await Task.sleep(for: interval)) != nil {
      do { try await heartbeat() } catch {
        interval = Self.pause
        switch error {
        case .cancelled: return
        case .refused(let code, _)
        where epoch > 0 && [.unknownMemberId, .fencedMemberEpoch, .groupIdNotFound].contains(code):
          epoch = 0
        case _ where error.endsWork, .refused(.groupIdNotFound, _):
          failure = explained(error)
          return
        default:
          coordinator = nil
          onError(error)
        }
      }
    }
  }

  /// If this fails, the group removes the member after its session timeout.
  func leave() async {
    epoch = Self.leavingEpoch
    // The coordinator may have changed since the last heartbeat.
    for _ in 1...2 {
      let hasLeft = (try? await heartbeat()) != nil
      coordinator = nil
      if hasLeft { return }
    }
  }

  /// Each heartbeat names the topics, so each response has the assignment, also if the one before it was lost.
  private func heartbeat() async throws(BrokerError) {
    var request = ShareGroupHeartbeatRequest()
    request.groupId = group
    request.memberId = memberID
    request.memberEpoch = epoch
    request.subscribedTopicNames = topics
    let response = try await findCoordinator().send(request, timeout: Self.timeout)
    try BrokerError.check(response.errorCode, response.errorMessage ?? "group \(group)")
    epoch = response.memberEpoch
    interval = .milliseconds(max(50, response.heartbeatIntervalMs))
    guard let rows = response.assignment?.topicPartitions else { return }
    assigned = Set(rows.flatMap { row in row.partitions.map { TopicIDPartition(row.topicId, PartitionID($0)) } })
  }

  /// Names the missing ACL, unless `ShareStarts` already has.
  private func explained(_ error: BrokerError) -> BrokerError {
    guard case .refused(.groupAuthorizationFailed, let message) = error, !message.contains(ShareStarts.setting) else {
      return error
    }
    return .refused(
      code: .groupAuthorizationFailed, message: "a worker needs Read on the group \(group.debugDescription)")
  }

  // MARK: brokers

  nonisolated func connect(to address: ServerAddress) async throws(BrokerError) -> BrokerConnection {
    try await BrokerConnection.connect(to: address, clientID: clientID, security: security)
  }

  func clusterState() async throws(BrokerError) -> ClusterState {
    let state = try await anyBroker().clusterState(ofTopics: topics, timeout: Self.timeout)
    brokers = state.brokers.map(\.address)
    return state
  }

  /// Returns when the cluster no longer lists this broker, or the task is cancelled. It first asks after two seconds.
  func waitForDeparture(of broker: Int32) async {
    while (try? await Task.sleep(for: .seconds(2))) != nil {
      if let state = try? await clusterState(), state.address(of: broker) == nil { return }
    }
  }

  private func findCoordinator() async throws(BrokerError) -> BrokerConnection {
    if let coordinator { return coordinator }
    let broker = try await anyBroker()
    guard broker.version(for: ShareGroupHeartbeatRequest.self) != nil else { throw .unsupported(api: Self.feature) }
    let found = try await connect(to: Admin(broker).coordinator(of: group, timeout: Self.timeout).address)
    coordinator = found
    return found
  }

  /// The order is random, because a broker that is cut off from its controller gives the same old answer each time.
  private func anyBroker() async throws(BrokerError) -> BrokerConnection {
    let given = ServerAddress.list(bootstrapServers) ?? []
    let all = brokers.shuffled() + given.filter { !brokers.contains($0) }
    let servers = all.isEmpty ? bootstrapServers : all.map(\.description).joined(separator: ",")
    return try await BrokerConnection.connect(toAnyOf: servers, clientID: clientID, security: security)
  }
}
