import KafkaClient
import Primitives
import Wire

extension BrokerProbe {
  /// The groups that this broker coordinates. Those whose turn it is have their members and positions.
  func groups(by deadline: ContinuousClock.Instant) async throws(BrokerError) -> [ClusterObservation.Group] {
    if rotation.needsList {
      let answer = try await send(ListGroupsRequest(), timeout: Self.left(until: deadline))
      guard answer.errorCode == 0 else {
        throw .refused(code: ErrorCode(rawValue: answer.errorCode) ?? .unknownServerError, message: "")
      }
      rotation.note(listed: answer.groups)
    }
    let (due, waiting) = rotation.advance()
    // `ShareWatch` asks for the positions of share groups.
    let names = due.filter { !$0.isShareGroup }.map(\.groupId)
    let described = try await descriptions(of: due, by: deadline)
    let positions = names.isEmpty ? [:] : try await positions(of: names, by: deadline)
    var groups = due.map { Self.group($0, described[$0.groupId], positions[$0.groupId], coordinator: id) }
    for listed in waiting {
      var group = Self.group(listed, nil, nil, coordinator: id)
      group.awaitsTurn = true
      groups.append(group)
    }
    return groups
  }

  typealias Membership = (state: String, members: [GroupDescription.Member])

  /// Each protocol has its own request. Streams groups are missing, as are those with errors.
  private func descriptions(
    of listed: [ListGroupsResponse.ListedGroup], by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> [String: Membership] {
    var result: [String: Membership] = [:]
    var (classic, consumer) = (DescribeGroupsRequest(), ConsumerGroupDescribeRequest())
    classic.groups = listed.filter { $0.type == "classic" }.map(\.groupId)
    consumer.groupIds = listed.filter { $0.type == "consumer" }.map(\.groupId)
    if !classic.groups.isEmpty {
      for group in try await send(classic, timeout: Self.left(until: deadline)).groups where group.errorCode == 0 {
        result[group.groupId] = (group.groupState, group.members.map { .init($0) })
      }
    }
    if !consumer.groupIds.isEmpty {
      for group in try await send(consumer, timeout: Self.left(until: deadline)).groups where group.errorCode == 0 {
        result[group.groupId] = (group.groupState, group.members.map { .init($0) })
      }
    }
    var share = ShareGroupDescribeRequest()
    share.groupIds = listed.filter(\.isShareGroup).map(\.groupId)
    if !share.groupIds.isEmpty {
      do throws(BrokerError) {
        for group in try await send(share, timeout: Self.left(until: deadline)).groups where group.errorCode == 0 {
          result[group.groupId] = (group.groupState, group.members.map { .init($0) })
        }
      } catch {
        // Apache Kafka 4.0 has only an early version of this request.
        guard case .unsupported = error else { throw error }
      }
    }
    return result
  }

  /// `known` and `positions` are nil if unknown.
  static func group(
    _ listed: ListGroupsResponse.ListedGroup, _ known: Membership?,
    _ positions: [ClusterObservation.Group.Position]?, coordinator: Int32
  ) -> ClusterObservation.Group {
    var owners: [ClusterHealth.TopicPartition: ClusterObservation.Group.Owner] = [:]
    for member in known?.members ?? [] {
      for place in member.partitions {
        let owner = ClusterObservation.Group.Owner(member: member.id, client: member.clientID)
        owners[.init(topic: place.topic, partition: place.partition.rawValue)] = owner
      }
    }
    var uncommitted = positions == nil ? [:] : owners
    for position in positions ?? [] { uncommitted[position.place] = nil }
    return ClusterObservation.Group(
      name: listed.groupId, state: known?.state ?? (listed.groupState.isEmpty ? nil : listed.groupState),
      coordinator: coordinator, members: known?.members.count,
      positions: positions?.map { position in
        let owner = owners[.init(topic: position.topic, partition: position.partition)]
        return .init(
          topic: position.topic, partition: position.partition, committed: position.committed, member: owner?.member,
          client: owner?.client)
      }, type: listed.type,
      clients: Dictionary((listed.isShareGroup ? known?.members ?? [] : []).map { ($0.id, $0.clientID) }) { $1 },
      assignedTopics: listed.isShareGroup ? Set(owners.keys.map(\.topic)) : [], uncommitted: uncommitted)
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

extension ListGroupsResponse.ListedGroup {
  /// Before version 5, lists have no types, and all groups are classic.
  fileprivate var type: String { groupType.isEmpty ? "classic" : groupType.lowercased() }
}
