import KafkaClient
import Wire

extension Admin {
  /// The names of the consumer groups with a member in a partition that may have records, but has no committed offset.
  /// Kafka's protocol does not tell where such a member began, so the lag there is unknown.
  package func unmeasured(
    among groups: [GroupListing], positions: [String: Positions], timeout: Duration
  ) async -> Set<String> {
    var uncommitted: [String: Set<TopicPartition>] = [:]
    for (name, assigned) in await assignments(of: groups, timeout: timeout) {
      uncommitted[name] = positions[name].map { Set(assigned).subtracting($0.map(\.topicPartition)) }
    }
    let places = Array(Set(uncommitted.values.joined()))
    guard !places.isEmpty else { return [] }
    let logs = try? await offsetRanges(of: places, timeout: timeout)
    return Set(uncommitted.filter { $0.value.contains { logs?[$0]?.isEmpty != true } }.keys)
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
}
