import Primitives
import Wire

/// A consumer group in a list.
public struct GroupListing: Sendable, Equatable {
  public var id: String
  public var state: String
  public var type: String
  /// The broker that coordinates it.
  public var coordinator: Int32
}

/// A consumer group with its members and offsets.
public struct GroupDescription: Sendable, Equatable {
  public struct Member: Sendable, Equatable {
    public var id: String
    /// Only static members have one (KIP-345).
    public var instanceID: String?
    public var clientID: String
    public var host: String
    /// The partitions that it reads. Empty if this is not a consumer group.
    public var partitions: [TopicPartition] = []
    /// Its protocol. A group of type `consumer` may have `classic` members.
    public var type = "classic"
  }
  /// How far the group has read a partition.
  public struct Position: Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    /// The committed offset: the group continues there. For a share group, the first unfinished offset.
    public var committed: Int64
    /// The partition's high watermark. Nil if its leader does not answer.
    public var end: Int64?
    /// The log start offset. Nil if it is unknown, or if the group has read everything.
    var start: Int64?
    var unread: UnreadRecord?
    /// Only for a share group, whose coordinator counts the lag.
    var share: SharePosition?
    /// The number of records that the group has not read yet, or that a share group has not finished. Deleted
    /// records do not count.
    public var lag: Int64? { backlog?.lag }
  }
  public var id: String
  /// Kafka's name of the state, such as `Stable` or `Empty`.
  public var state: String
  /// The broker that coordinates it.
  public var coordinator: Int32
  public var members: [Member]
  public var positions: [Position]
  /// The protocol: `classic`, `consumer` or `share`. Apache Kafka also has `streams`.
  public var type = "classic"
  /// Such as `range` or `uniform`. Nil if the group has none, or if a classic group is rebalancing.
  public var assignor: String?
  /// The partitions that a share group has subscribed to, and in which it has not begun.
  package var partitionsWithoutStart: [TopicPartition] = []
}

extension Admin {
  /// All groups. Every broker is asked, because each knows only the groups that it coordinates. `skipping` is called
  /// for brokers that do not answer; their groups are missing.
  public func groups(
    timeout: Duration = .seconds(30), skipping: (Int32, BrokerError) -> Void = { _, _ in }
  ) async throws(BrokerError) -> [GroupListing] {
    var result: [GroupListing] = []
    let members = try await broker.clusterState(ofTopics: [], timeout: timeout).brokers
    for (member, answer) in await broker.ask(members, ListGroupsRequest(), timeout: timeout) {
      var response: ListGroupsResponse
      do throws(BrokerError) { response = try answer.get() } catch {
        skipping(member.id, error)
        continue
      }
      if response.errorCode == ErrorCode.coordinatorLoadInProgress.rawValue {
        response = try await awaitingCoordinators(for: Self.handoverTimeout(within: timeout)) { () throws(BrokerError) in
          let retried = try await broker.connect(to: member.address).send(ListGroupsRequest(), timeout: timeout)
          try BrokerError.check(retried.errorCode, nil)
          return retried
        }
      }
      try BrokerError.check(response.errorCode, nil)
      result += response.groups.map {
        GroupListing(id: $0.groupId, state: $0.groupState, type: $0.groupType, coordinator: member.id)
      }
    }
    return result.sorted { $0.id < $1.id }
  }

  /// Members, committed offsets and lag of a group.
  public func group(_ name: String, timeout: Duration = .seconds(30)) async throws(BrokerError) -> GroupDescription {
    try await awaitingCoordinators(for: Self.handoverTimeout(within: timeout)) { () throws(BrokerError) in
      try await describeGroup(name, timeout: timeout)
    }
  }

  private func describeGroup(_ name: String, timeout: Duration) async throws(BrokerError) -> GroupDescription {
    let (coordinator, address) = try await self.coordinator(of: name, timeout: timeout)
    let connection = try await broker.connect(to: address)
    var request = DescribeGroupsRequest()
    request.groups = [name]
    let response = try await connection.send(request, timeout: timeout)
    guard let group = response.groups.first else { throw .refused(code: .groupIdNotFound, message: name) }
    // Newer brokers report a group that has only committed offsets as not found (KIP-1043).
    if group.errorCode != ErrorCode.groupIdNotFound.rawValue {
      try BrokerError.check(group.errorCode, group.errorMessage)
    }
    // DescribeGroups knows only the classic protocol, and calls all other groups dead.
    let mayBeOther = group.errorCode != 0 || group.groupState == "Dead"
    if mayBeOther, let share = try await shareGroup(name, of: coordinator, at: connection, timeout: timeout) {
      return share
    }
    let positions = try await positions(of: name, at: connection, timeout: timeout)
    if mayBeOther, var other = try await otherGroup(name, of: coordinator, at: connection, timeout: timeout) {
      other.positions = positions
      return other
    }
    if positions.isEmpty { try BrokerError.check(group.errorCode, group.errorMessage) }
    return GroupDescription(
      id: name, state: group.groupState, coordinator: coordinator,
      members: group.members.map { .init($0) }, positions: positions,
      assignor: group.protocolData.isEmpty ? nil : group.protocolData)
  }

  /// A group with the consumer protocol of KIP-848. Of streams groups, only the state is known. Nil if the
  /// coordinator has no such group.
  private func otherGroup(
    _ name: String, of node: Int32, at coordinator: BrokerConnection, timeout: Duration
  ) async throws(BrokerError) -> GroupDescription? {
    guard coordinator.version(for: ConsumerGroupDescribeRequest.self) != nil else { return nil }
    var request = ConsumerGroupDescribeRequest()
    request.groupIds = [name]
    let group = try await coordinator.send(request, timeout: timeout).groups.first
    guard let group, group.errorCode == 0 else {
      if let group, let code = ErrorCode(failure: group.errorCode),
        code == .topicAuthorizationFailed || code.isCoordinatorChange
      {
        try BrokerError.check(group.errorCode, group.errorMessage)
      }
      let listed = try await coordinator.send(ListGroupsRequest(), timeout: timeout).groups
      return listed.first { $0.groupId == name }.map {
        GroupDescription(
          id: name, state: $0.groupState, coordinator: node, members: [], positions: [], type: $0.groupType.lowercased()
        )
      }
    }
    return GroupDescription(
      id: name, state: group.groupState, coordinator: node, members: group.members.map { .init($0) }, positions: [],
      type: "consumer", assignor: group.assignorName)
  }

  /// The broker that coordinates a group.
  public func coordinator(of group: String, timeout: Duration = .seconds(30)) async throws(BrokerError)
    -> (id: Int32, address: ServerAddress)
  {
    try await coordinator(of: group, keyType: 0, timeout: timeout)
  }

  /// `keyType`: 0 for a group, 1 for a transactional id.
  func coordinator(of key: String, keyType: Int8, timeout: Duration) async throws(BrokerError)
    -> (id: Int32, address: ServerAddress)
  {
    var request = FindCoordinatorRequest()
    (request.key, request.coordinatorKeys, request.keyType) = (key, [key], keyType)
    // A cluster's first such request creates the coordinators' topic, which takes a moment.
    let deadline = ContinuousClock.now + Self.handoverTimeout(within: timeout)
    var response = try await broker.send(request, timeout: timeout)
    while response.coordinators.first?.errorCode ?? response.errorCode == ErrorCode.coordinatorNotAvailable.rawValue,
      ContinuousClock.now < deadline
    {
      try? await Task.sleep(for: .milliseconds(50))
      response = try await broker.send(request, timeout: timeout)
    }
    let found = response.coordinators.first
    try BrokerError.check(found?.errorCode ?? response.errorCode, found?.errorMessage ?? response.errorMessage)
    guard let port = UInt16(exactly: found?.port ?? response.port) else {
      throw .malformed(address: broker.address.description, reason: "a coordinator without a port")
    }
    return (found?.nodeId ?? response.nodeId, ServerAddress(host: found?.host ?? response.host, port: port))
  }

  private func positions(of group: String, at coordinator: BrokerConnection, timeout: Duration)
    async throws(BrokerError)
    -> [GroupDescription.Position]
  {
    let found = try await coordinator.committedOffsets(of: [group], timeout: timeout).first
    if let error = found?.error { throw .refused(code: error, message: "") }
    let result = (found?.offsets ?? []).map {
      GroupDescription.Position(topic: $0.topic, partition: $0.partition, committed: $0.offset)
    }
    return try await measure(result, timeout: timeout).sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) }
  }
}
