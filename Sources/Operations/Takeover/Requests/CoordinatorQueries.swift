import Primitives
import Settings
import Wire

/// Reads a cluster's groups and transactions.
struct CoordinatorQueries {
  let cluster: ClusterAccess

  /// Living brokers know nothing of what a dead coordinator has.
  private func checkCoordinators(in topic: String, of subject: String) throws {
    for place in cluster.view.partitions(of: [topic]) where cluster.view.leader(of: place) == nil {
      throw TakeoverError(.passing, "\(place) has no leader, so some \(subject) cannot be seen")
    }
  }

  func groups(of mirror: MirrorDefinition) throws -> [ClusterFacts.Group] {
    try checkCoordinators(in: "__consumer_offsets", of: "groups")
    var all: [ClusterFacts.Group] = []
    for (address, response) in zip(cluster.view.addresses, try cluster.askAll(ListGroupsRequest())) {
      try TakeoverError.check(response.errorCode, "the groups cannot be listed")
      let groups = response.groups.filter { mirror.copies(group: $0.groupId) }.map {
        ClusterFacts.Group(
          id: $0.groupId, coordinator: address, hasMembers: !["Empty", "Dead", ""].contains($0.groupState))
      }
      for portion in groups.sorted(by: { $0.id < $1.id }).portions(of: 200) {
        all += try TakeoverError.ifVisible { try withOffsets(portion, at: address) } ?? portion.map(withOffsetsAlone)
      }
    }
    return all.sorted { $0.id < $1.id }
  }

  private typealias Row = (topic: String, partition: Int32, offset: Int64, error: Int16)

  private func withOffsets(_ groups: [ClusterFacts.Group], at address: String) throws -> [ClusterFacts.Group] {
    var request = OffsetFetchRequest()
    request.requireStable = true
    request.groups = groups.map { group in
      var row = OffsetFetchRequest.OffsetFetchRequestGroup()
      (row.groupId, row.topics) = (group.id, nil)
      return row
    }
    let answers = try cluster.ask(request, at: address, versions: 8...8).groups
    return try groups.map { group in
      guard let answer = answers.first(where: { $0.groupId == group.id }) else { return group }
      let rows = answer.topics.flatMap { topic in
        topic.partitions.map { Row(topic.name, $0.partitionIndex, $0.committedOffset, $0.errorCode) }
      }
      return try Self.filled(group, rows, error: answer.errorCode)
    }
  }

  /// Before Kafka 3.0, a request has one group.
  private func withOffsetsAlone(_ group: ClusterFacts.Group) throws -> ClusterFacts.Group {
    var request = OffsetFetchRequest()
    (request.groupId, request.topics) = (group.id, nil)
    let answer = try cluster.ask(request, at: group.coordinator, versions: 2...7)
    let rows = answer.topics.flatMap { topic in
      topic.partitions.map { Row(topic.name, $0.partitionIndex, $0.committedOffset, $0.errorCode) }
    }
    return try Self.filled(group, rows, error: answer.errorCode)
  }

  private static func filled(_ listed: ClusterFacts.Group, _ rows: [Row], error: Int16) throws -> ClusterFacts.Group {
    guard error != ErrorCode.groupAuthorizationFailed.rawValue else { return listed }
    let subject = "the offsets of the group \(listed.id) cannot be read"
    try TakeoverError.check(error, subject, harmless: [.groupIdNotFound])
    var group = listed
    group.offsets = [:]
    for row in rows {
      try TakeoverError.check(row.error, subject, harmless: [.unstableOffsetCommit])
      if row.error != 0 { group.isUnstable = true }
      if row.offset >= 0 { group.offsets?[TopicPartition(row.topic, PartitionID(row.partition))] = row.offset }
    }
    return group
  }

  /// Those that have not ended, sorted by their ids.
  func transactions() throws -> [ClusterFacts.Transaction] {
    try checkCoordinators(in: "__transaction_state", of: "transactions")
    var list = ListTransactionsRequest()
    list.stateFilters = ["Ongoing", "PrepareCommit", "PrepareAbort"]
    var all: [ClusterFacts.Transaction] = []
    for (address, response) in zip(cluster.view.addresses, try cluster.askAll(list)) {
      try TakeoverError.check(response.errorCode, "the transactions cannot be listed")
      for ids in response.transactionStates.map(\.transactionalId).portions() {
        var request = DescribeTransactionsRequest()
        request.transactionalIds = ids
        for state in try cluster.ask(request, at: address).transactionStates {
          try TakeoverError.check(state.errorCode, state.transactionalId, harmless: [.transactionalIdNotFound])
          guard list.stateFilters.contains(state.transactionState) else { continue }
          all.append(ClusterFacts.Transaction(coordinator: address, state: state))
        }
      }
    }
    return all.sorted { $0.state.transactionalId < $1.state.transactionalId }
  }
}
