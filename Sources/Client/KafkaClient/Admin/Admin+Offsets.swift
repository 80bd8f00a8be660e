import Primitives
import Wire

extension Admin {
  /// Sets committed offsets of a group without members. If it has members, the coordinator rejects this.
  public func commitOffsets(
    of group: String, _ offsets: [(partition: TopicPartition, offset: Int64)], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    var request = OffsetCommitRequest()
    request.groupId = group
    request.topics = Self.byTopic(offsets, { $0.partition }).map { name, rows in
      var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
      topic.name = name
      topic.partitions = rows.map { place, offset in
        var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
        partition.partitionIndex = place.partition.rawValue
        partition.committedOffset = offset
        return partition
      }
      return topic
    }
    try await withCoordinator(of: group, timeout: timeout) { [request] connection throws(BrokerError) in
      // Version 10 has topic ids instead of names.
      let response = try await connection.send(request, upTo: 9, timeout: timeout)
      for topic in response.topics {
        for partition in topic.partitions {
          try BrokerError.check(partition.errorCode, "\(topic.name)-\(partition.partitionIndex)")
        }
      }
    }
  }

  /// Deletes a group and its offsets. Rejected while it has members.
  public func deleteGroup(_ group: String, timeout: Duration = .seconds(30)) async throws(BrokerError) {
    var request = DeleteGroupsRequest()
    request.groupsNames = [group]
    try await withCoordinator(of: group, timeout: timeout) { [request] connection throws(BrokerError) in
      let response = try await connection.send(request, timeout: timeout)
      for result in response.results { try BrokerError.check(result.errorCode, result.groupId) }
    }
  }

  /// Offsets from the partitions' leaders, which are asked at the same time. If all records are older than a given
  /// time, the result is the end offset. Partitions whose leader does not answer are missing.
  public func offsets(
    of partitions: [TopicPartition], at spec: OffsetSpec, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [TopicPartition: Int64] {
    let found = try await askCurrentLeaders(of: partitions, timeout: timeout) { leader, led async throws(BrokerError) in
      let found = try await leader.offsets(of: led, at: spec, timeout: timeout)
      let pastEnd = found.filter { $0.error == nil && $0.offset == nil }
      if pastEnd.isEmpty { return found }
      let rest: Led = Dictionary(grouping: pastEnd, by: \.topic).map { ($0.key, $0.value.map(\.partition)) }
      let ends = (try? await leader.offsets(of: rest, at: .latest, timeout: timeout)) ?? []
      return ends + found
    } status: { (row: ListedOffset) in
      (TopicPartition(row.topic, PartitionID(row.partition)), row.error)
    }.rows
    var result: [TopicPartition: Int64] = [:]
    for row in found where row.error == nil {
      if let offset = row.offset { result[TopicPartition(row.topic, PartitionID(row.partition))] = offset }
    }
    return result
  }

  private func withCoordinator(
    of group: String, timeout: Duration, _ work: (BrokerConnection) async throws(BrokerError) -> Void
  ) async throws(BrokerError) {
    try await awaitingCoordinators(for: Self.handoverTimeout(within: timeout)) { () throws(BrokerError) in
      let address = try await coordinator(of: group, timeout: timeout).address
      try await work(broker.connect(to: address))
    }
  }

  /// Groups rows by topic, as requests need them, with topics and partitions in order.
  static func byTopic<Row>(
    _ rows: [Row], _ partition: (Row) -> TopicPartition
  ) -> [(name: String, rows: [Row])] {
    Dictionary(grouping: rows) { partition($0).topic }
      .sorted { $0.key < $1.key }
      .map { name, rows in (name, rows.sorted { partition($0) < partition($1) }) }
  }
}
