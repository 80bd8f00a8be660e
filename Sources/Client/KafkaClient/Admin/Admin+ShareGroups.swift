import Primitives
import Wire

/// How far a share group has come in one partition.
package struct SharePosition: Sendable, Equatable {
  package var partition: TopicPartition
  /// The first unfinished offset. Nil if the group has not begun there.
  package var start: Int64?
  /// The unfinished records. Nil if the coordinator does not know them.
  package var lag: Int64?
}

extension BrokerConnection {
  /// The positions of share groups that this broker coordinates, by group.
  package func sharePositions(
    of groups: [String], timeout: Duration
  ) async throws(BrokerError) -> [String: Result<[SharePosition], BrokerError>] {
    let request = DescribeShareGroupOffsetsRequest(allTopicsOf: groups)
    var result: [String: Result<[SharePosition], BrokerError>] = [:]
    for group in try await send(request, timeout: timeout).groups {
      result[group.groupId] = Result { () throws(BrokerError) in try group.positions() }
    }
    return result
  }
}

extension DescribeShareGroupOffsetsRequest {
  init(allTopicsOf names: [String]) {
    self.init()
    groups = names.map { name in
      var group = DescribeShareGroupOffsetsRequestGroup()
      group.groupId = name
      group.topics = nil
      return group
    }
  }
}

extension DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup {
  func positions() throws(BrokerError) -> [SharePosition] {
    try BrokerError.check(errorCode, errorMessage)
    var result: [SharePosition] = []
    for topic in topics {
      for row in topic.partitions {
        try BrokerError.check(row.errorCode, row.errorMessage)
        result.append(
          SharePosition(
            partition: TopicPartition(topic.topicName, PartitionID(row.partitionIndex)),
            start: row.startOffset < 0 ? nil : row.startOffset, lag: row.lag < 0 ? nil : row.lag))
      }
    }
    return result.sorted { $0.partition < $1.partition }
  }
}

extension GroupDescription {
  package static let shareType = "share"
  package var isShareGroup: Bool { type == Self.shareType }
}

extension GroupDescription.Member {
  package init(_ member: ShareGroupDescribeResponse.Member) {
    let partitions = member.assignment.topicPartitions.flatMap { topic in
      topic.partitions.map { TopicPartition(topic.topicName, PartitionID($0)) }
    }
    self.init(
      id: member.memberId, clientID: member.clientId, host: member.clientHost, partitions: partitions.sorted(),
      type: GroupDescription.shareType)
  }
}

extension Admin {
  package static let shareStatesTopic = "__share_group_state"

  /// Nil if the coordinator has no share group of this name.
  func shareGroup(
    _ name: String, of node: Int32, at coordinator: BrokerConnection, timeout: Duration
  ) async throws(BrokerError) -> GroupDescription? {
    guard coordinator.version(for: ShareGroupDescribeRequest.self) != nil else { return nil }
    var request = ShareGroupDescribeRequest()
    request.groupIds = [name]
    let absent = [ErrorCode.groupIdNotFound, .invalidGroupId, .unsupportedVersion].map(\.rawValue)
    guard let group = try await coordinator.send(request, timeout: timeout).groups.first,
      !absent.contains(group.errorCode)
    else { return nil }
    try BrokerError.check(group.errorCode, group.errorMessage)
    let found = try await coordinator.sharePositions(of: [name], timeout: timeout)[name]?.get() ?? []
    let positions = try await measure(found.compactMap { GroupDescription.Position($0) }, timeout: timeout)
    return GroupDescription(
      id: name, state: group.groupState, coordinator: node, members: group.members.map { .init($0) },
      positions: positions, type: GroupDescription.shareType, assignor: group.assignorName,
      partitionsWithoutStart: found.filter { $0.start == nil }.map(\.partition))
  }

  /// Sets the starts of a share group without members, and creates the group if necessary. All records from there on
  /// are delivered, also those that were finished.
  ///
  /// - Parameter onlyMissing: see `ShareExtension.onlyMissingOffsets`.
  package func setStarts(
    ofShareGroup group: String, _ starts: [(partition: TopicPartition, offset: Int64)], onlyMissing: Bool = false,
    timeout: Duration
  ) async throws(BrokerError) {
    var request = AlterShareGroupOffsetsRequest()
    if onlyMissing { ShareExtension.onlyMissingOffsets.set(in: &request.unknownTags) }
    request.groupId = group
    request.topics = Self.byTopic(starts, { $0.partition }).map { name, rows in
      var topic = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic()
      topic.topicName = name
      topic.partitions = rows.map { place, offset in
        var partition = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition()
        partition.partitionIndex = place.partition.rawValue
        partition.startOffset = offset
        return partition
      }
      return topic
    }
    try await awaitingCoordinators(for: timeout) { [request] () throws(BrokerError) in
      let connection = try await broker.connect(to: try await coordinator(of: group, timeout: timeout).address)
      let response = try await connection.send(request, timeout: timeout)
      try BrokerError.check(response.errorCode, response.errorMessage)
      for topic in response.responses {
        for row in topic.partitions { try BrokerError.check(row.errorCode, "\(topic.topicName)-\(row.partitionIndex)") }
      }
    }
  }
}
