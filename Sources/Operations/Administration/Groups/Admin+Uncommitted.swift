import KafkaClient
import Wire

extension GroupDescription.Position {
  package var topicPartition: TopicPartition { TopicPartition(topic, PartitionID(partition)) }
}

extension GroupDescription {
  /// The partitions of a consumer group's members in which it has no offset.
  package var assignedWithoutCommit: [TopicPartition] {
    isShareGroup ? [] : Set(members.flatMap(\.partitions)).subtracting(positions.map(\.topicPartition)).sorted()
  }
}

/// The lag in partitions that a member has, but in which its group has never committed. Their whole log is unread.
extension Admin {
  /// The backlog of each partition with an offset or a member, by group. Groups with unknown offsets are missing.
  package func backlogs(of groups: [GroupListing], timeout: Duration) async -> [String: [Backlog?]] {
    let committed = await positions(of: groups, timeout: timeout)
    var unbegun: [String: Set<TopicPartition>] = [:]
    for (name, assigned) in await assignments(of: groups, timeout: timeout) {
      unbegun[name] = committed[name].map { Set(assigned).subtracting($0.map(\.topicPartition)) }
    }
    let waiting = await backlogs(fromStartOf: Array(Set(unbegun.values.joined())), timeout: timeout)
    var result: [String: [Backlog?]] = committed.mapValues { $0.map(\.backlog) }
    for (name, places) in unbegun { result[name]? += places.map { waiting[$0] } }
    return result
  }

  /// The partitions of the members of these consumer groups, by name. Groups that cannot be described are missing.
  private func assignments(of groups: [GroupListing], timeout: Duration) async -> [String: [TopicPartition]] {
    let active = groups.filter { $0.state != "Empty" }
    guard !active.isEmpty, let state = try? await broker.clusterState(ofTopics: [], timeout: timeout) else {
      return [:]
    }
    var found: [String: [TopicPartition]] = [:]
    for (id, coordinated) in Dictionary(grouping: active, by: \.coordinator) {
      guard let address = state.address(of: id), let coordinator = try? await broker.connect(to: address) else {
        continue
      }
      var classic = DescribeGroupsRequest()
      // Older brokers list no types.
      classic.groups = coordinated.filter { ["classic", ""].contains($0.type.lowercased()) }.map(\.id)
      if !classic.groups.isEmpty, let answer = try? await coordinator.send(classic, timeout: timeout) {
        for group in answer.groups {
          found[group.groupId] = group.members.flatMap { GroupDescription.Member($0).partitions }
        }
      }
      var consumer = ConsumerGroupDescribeRequest()
      consumer.groupIds = coordinated.filter { $0.type.lowercased() == "consumer" }.map(\.id)
      if !consumer.groupIds.isEmpty, let answer = try? await coordinator.send(consumer, timeout: timeout) {
        for group in answer.groups {
          found[group.groupId] = group.members.flatMap { GroupDescription.Member($0).partitions }
        }
      }
    }
    return found
  }

  /// What waits for a consumer that begins at the start. Partitions whose leader does not answer are missing.
  package func backlogs(fromStartOf places: [TopicPartition], timeout: Duration) async -> [TopicPartition: Backlog] {
    guard !places.isEmpty, let logs = try? await offsetRanges(of: places, timeout: timeout) else { return [:] }
    var unread: [TopicPartition: UnreadRecord] = [:]
    for read in (try? await reads(from: logs.filter { !$1.isEmpty }.mapValues(\.lowerBound), timeout: timeout)) ?? [] {
      let search = try? await read.leader.findUnread(in: read.topic, from: read.offsets, timeout: timeout / 3)
      for (partition, record) in search?.found ?? [:] {
        unread[TopicPartition(read.topic, PartitionID(partition))] = record
      }
    }
    var backlogs: [TopicPartition: Backlog] = [:]
    for (place, log) in logs {
      let start = log.lowerBound
      backlogs[place] = Backlog(committed: start, start: start, end: log.upperBound, unread: unread[place])
    }
    return backlogs
  }
}
