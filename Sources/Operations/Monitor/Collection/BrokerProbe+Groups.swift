import KafkaClient
import Primitives
import Wire

extension BrokerProbe {
  /// The largest number of groups to follow for each broker.
  static var groupsMax: Int { 200 }

  /// The groups that this broker coordinates, with members and positions, and the number of groups left out.
  func groups(
    by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> (followed: [ClusterObservation.Group], leftOut: Int) {
    let answer = try await send(ListGroupsRequest(), timeout: Self.left(until: deadline))
    guard answer.errorCode == 0 else {
      throw .refused(code: ErrorCode(rawValue: answer.errorCode) ?? .unknownServerError, message: "")
    }
    let listed = answer.groups.sorted { $0.groupId < $1.groupId }.prefix(Self.groupsMax)
    guard !listed.isEmpty else { return ([], 0) }
    let names = listed.map(\.groupId)
    var describe = DescribeGroupsRequest()
    describe.groups = names
    let described = try await send(describe, timeout: Self.left(until: deadline)).groups
    let positions = try await positions(of: names, by: deadline)
    let groups = listed.map { group in
      Self.group(group, described.first { $0.groupId == group.groupId }, positions[group.groupId], coordinator: id)
    }
    return (groups, answer.groups.count - listed.count)
  }

  /// `positions` is nil if unknown.
  static func group(
    _ listed: ListGroupsResponse.ListedGroup, _ described: DescribeGroupsResponse.DescribedGroup?,
    _ positions: [ClusterObservation.Group.Position]?, coordinator: Int32
  ) -> ClusterObservation.Group {
    // DescribeGroups reports groups with other protocols than the classic one (KIP-848, KIP-932) as dead.
    let isClassic = listed.groupType.isEmpty || listed.groupType.lowercased() == "classic"
    let known = described.flatMap { isClassic && $0.errorCode == 0 ? $0 : nil }
    var owners: [ClusterHealth.TopicPartition: (member: String, client: String)] = [:]
    for member in known?.members ?? [] {
      for place in GroupAssignment.partitions(member.memberAssignment) {
        owners[.init(topic: place.topic, partition: place.partition.rawValue)] = (member.memberId, member.clientId)
      }
    }
    return ClusterObservation.Group(
      name: listed.groupId, state: known?.groupState ?? (listed.groupState.isEmpty ? nil : listed.groupState),
      coordinator: coordinator, members: known?.members.count,
      positions: positions?.map { position in
        let owner = owners[.init(topic: position.topic, partition: position.partition)]
        return .init(
          topic: position.topic, partition: position.partition, committed: position.committed, member: owner?.member,
          client: owner?.client)
      })
  }

  /// Positions by group. Groups with unknown positions are missing.
  private func positions(
    of names: [String], by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> [String: [ClusterObservation.Group.Position]] {
    var result: [String: [ClusterObservation.Group.Position]] = [:]
    let found = try await ask(within: Self.left(until: deadline)) { connection, left async throws(BrokerError) in
      try await connection.committedOffsets(of: names, timeout: left)
    }
    for group in found where group.error == nil {
      result[group.group] = group.offsets.map {
        .init(topic: $0.topic, partition: $0.partition, committed: $0.offset)
      }
    }
    return result
  }
}
