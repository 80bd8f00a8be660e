import Primitives
import Wire

/// A group as its coordinator knows it.
package struct GroupFacts {
  package let id: String
  let coordinator: String
  package let hasMembers: Bool
  /// The committed offsets, or a share group's starts. Nil if the login may not read them.
  package var offsets: [TopicPartition: Int64]?
  /// Whether an open transaction has offsets of this group.
  package var isUnstable = false
  /// Whether it is a share group. A start is the first unfinished offset of a partition.
  package var isShareGroup = false
  /// The topics for which a share group has states. Some of their partitions may have no start yet.
  package var sharedTopics: Set<String> = []

  /// The committed offsets, for a caller that cannot do without them.
  package func requireOffsets() throws -> [TopicPartition: Int64] {
    if let offsets { return offsets }
    let reason = "the offsets of the group \(id) cannot be read"
    throw QueryError(.denied, reason, cause: .answer(.groupAuthorizationFailed, message: reason))
  }
}

/// A transaction that has not ended, as its coordinator knows it.
package struct TransactionFacts {
  let coordinator: String
  package let state: DescribeTransactionsResponse.TransactionState
}

/// Reads a cluster's groups and transactions. It needs the metadata of all topics.
package struct CoordinatorQueries {
  let cluster: ClusterAccess

  /// Throws if a coordinator is dead. The living brokers know nothing of what it has, and report no error.
  private func checkCoordinators(in topic: String, of subject: String) throws {
    for place in cluster.metadata.partitions(of: [topic]) where cluster.metadata.leader(of: place) == nil {
      throw QueryError(.passing, "\(place) has no leader, so some \(subject) cannot be seen")
    }
  }

  /// The groups with their offsets, sorted.
  ///
  /// - Parameter requiresStable: whether to leave out the offsets that an open transaction changes, and set `isUnstable`.
  package func groups(requiresStable: Bool, where isWanted: (String) -> Bool) throws -> [GroupFacts] {
    var all: [GroupFacts] = []
    for (address, groups) in try listGroups(where: isWanted) {
      for portion in groups.filter({ !$0.isShareGroup }).portions(of: 200) {
        let together = try QueryError.ifVisible {
          try withOffsets(portion, at: address, requiresStable: requiresStable)
        }
        all += try together ?? portion.map(withOffsetsAlone)
      }
      all += try groups.filter(\.isShareGroup).map(withStarts)
    }
    return all.sorted { $0.id < $1.id }
  }

  /// The share groups with their starts, sorted.
  package func shareGroups() throws -> [GroupFacts] {
    try listGroups { _ in true }.flatMap(\.groups).filter(\.isShareGroup).map(withStarts).sorted { $0.id < $1.id }
  }

  /// Each broker's groups, sorted and without offsets.
  private func listGroups(where isWanted: (String) -> Bool) throws -> [(address: String, groups: [GroupFacts])] {
    try checkCoordinators(in: "__consumer_offsets", of: "groups")
    return try zip(cluster.metadata.addresses, cluster.askAll(ListGroupsRequest())).map { address, response in
      try QueryError.check(response.errorCode, "the groups cannot be listed")
      let groups = response.groups.filter { isWanted($0.groupId) }.map {
        GroupFacts(
          id: $0.groupId, coordinator: address, hasMembers: !["Empty", "Dead", ""].contains($0.groupState),
          isShareGroup: $0.isShareGroup)
      }
      return (address, groups.sorted { $0.id < $1.id })
    }
  }

  private func withStarts(_ listed: GroupFacts) throws -> GroupFacts {
    let subject = "the positions of the share group \(listed.id) cannot be read"
    let filled: GroupFacts? = try QueryError.ifVisible {
      var group = listed
      group.offsets = [:]
      let request = DescribeShareGroupOffsetsRequest(allStartsOf: group.id)
      for answer in try cluster.ask(request, at: group.coordinator).groups {
        if answer.errorCode == ErrorCode.coordinatorNotAvailable.rawValue {
          try checkCoordinators(in: "__share_group_state", of: "positions of the share group \(group.id)")
        }
        try QueryError.check(answer.errorCode, subject, harmless: [.groupIdNotFound])
        for topic in answer.topics {
          group.sharedTopics.insert(topic.topicName)
          for row in topic.partitions {
            try QueryError.check(row.errorCode, subject)
            guard row.startOffset >= 0 else { continue }
            group.offsets?[TopicPartition(topic.topicName, PartitionID(row.partitionIndex))] = row.startOffset
          }
        }
      }
      return group
    }
    return filled ?? listed
  }

  private typealias Row = (topic: String, partition: Int32, offset: Int64, error: Int16)

  private func withOffsets(_ groups: [GroupFacts], at address: String, requiresStable: Bool) throws -> [GroupFacts] {
    let request = OffsetFetchRequest(allOffsetsOf: groups.map(\.id), requiresStable: requiresStable)
    let answers = try cluster.ask(request, at: address, versions: 8...8).groups
    return try groups.map { group in
      guard let answer = answers.first(where: { $0.groupId == group.id }) else { return group }
      let rows = answer.topics.flatMap { topic in
        topic.partitions.map { Row(topic.name, $0.partitionIndex, $0.committedOffset, $0.errorCode) }
      }
      return try Self.filled(group, rows, error: answer.errorCode)
    }
  }

  /// Asks for one group, as brokers before Kafka 3.0 demand.
  private func withOffsetsAlone(_ group: GroupFacts) throws -> GroupFacts {
    let answer = try cluster.ask(OffsetFetchRequest(allOffsetsOf: [group.id]), at: group.coordinator, versions: 2...7)
    let rows = answer.topics.flatMap { topic in
      topic.partitions.map { Row(topic.name, $0.partitionIndex, $0.committedOffset, $0.errorCode) }
    }
    return try Self.filled(group, rows, error: answer.errorCode)
  }

  private static func filled(_ listed: GroupFacts, _ rows: [Row], error: Int16) throws -> GroupFacts {
    guard error != ErrorCode.groupAuthorizationFailed.rawValue else { return listed }
    let subject = "the offsets of the group \(listed.id) cannot be read"
    try QueryError.check(error, subject, harmless: [.groupIdNotFound])
    var group = listed
    group.offsets = [:]
    for row in rows {
      try QueryError.check(row.error, subject, harmless: [.unstableOffsetCommit])
      if row.error != 0 { group.isUnstable = true }
      if row.offset >= 0 { group.offsets?[TopicPartition(row.topic, PartitionID(row.partition))] = row.offset }
    }
    return group
  }

  /// The transactions that have not ended, sorted by their ids.
  package func transactions() throws -> [TransactionFacts] {
    try checkCoordinators(in: "__transaction_state", of: "transactions")
    var list = ListTransactionsRequest()
    list.stateFilters = ["Ongoing", "PrepareCommit", "PrepareAbort"]
    var all: [TransactionFacts] = []
    for (address, response) in zip(cluster.metadata.addresses, try cluster.askAll(list)) {
      try QueryError.check(response.errorCode, "the transactions cannot be listed")
      for ids in response.transactionStates.map(\.transactionalId).portions() {
        var request = DescribeTransactionsRequest()
        request.transactionalIds = ids
        for state in try cluster.ask(request, at: address).transactionStates {
          try QueryError.check(state.errorCode, state.transactionalId, harmless: [.transactionalIdNotFound])
          guard list.stateFilters.contains(state.transactionState) else { continue }
          all.append(TransactionFacts(coordinator: address, state: state))
        }
      }
    }
    return all.sorted { $0.state.transactionalId < $1.state.transactionalId }
  }
}
