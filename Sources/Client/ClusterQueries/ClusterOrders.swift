import Primitives
import Security
import Wire

/// New values of settings. Nil removes one.
package typealias SettingChanges = [(name: String, value: String?)]

/// Changes a cluster. Each order may be sent twice.
package struct ClusterOrders {
  let cluster: ClusterAccess

  // MARK: settings

  package func alter(_ owner: SettingsOwner, _ changes: SettingChanges) throws {
    for result in try cluster.ask(Self.request(for: [(owner, changes)])).responses {
      try QueryError.check(result.errorCode, result.errorMessage ?? "")
    }
  }

  private static func request(for changes: [(SettingsOwner, SettingChanges)]) -> IncrementalAlterConfigsRequest {
    var request = IncrementalAlterConfigsRequest()
    request.resources = changes.flatMap { owner, settings in
      IncrementalAlterConfigsRequest(type: owner.resourceType, name: owner.resourceName, settings).resources
    }
    return request
  }

  /// The tag in which the controller's `MirrorFence` gives out and expects a ticket.
  private static let ticketTag: UInt32 = 10_000

  /// Changes a mirror or marks with a fresh ticket, so that the controller refuses the request if it comes late.
  package func alterWithTicket(_ changes: [(SettingsOwner, SettingChanges)]) throws {
    var request = Self.request(for: changes)
    var question = IncrementalAlterConfigsRequest()
    question.unknownTags.fields = [.init(tag: Self.ticketTag, bytes: [])]
    request.unknownTags = try cluster.ask(question).unknownTags
    for result in try cluster.ask(request).responses {
      let subject = result.resourceName.isEmpty ? "the mirror" : result.resourceName
      try QueryError.check(
        result.errorCode, "\(subject) cannot be altered: \(result.errorMessage ?? "refused")",
        harmless: [.unknownTopicOrPartition])
    }
  }

  // MARK: ACLs

  package func grant(_ entries: [AccessControlEntry]) throws {
    var request = CreateAclsRequest()
    request.creations = entries.map { CreateAclsRequest.AclCreation($0) }
    for result in try cluster.ask(request).results {
      try QueryError.check(result.errorCode, result.errorMessage ?? "an ACL cannot be added")
    }
  }

  package func revoke(_ entries: [AccessControlEntry]) throws {
    var request = DeleteAclsRequest()
    request.filters = entries.map { DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter($0)) }
    for result in try cluster.ask(request).filterResults {
      try QueryError.check(result.errorCode, result.errorMessage ?? "an ACL cannot be removed")
    }
  }

  // MARK: topics

  /// Creates the topic unless it exists. Brokers learn of it a moment later.
  package func createTopic(_ name: String, partitions: Int32, replicas: Int, _ settings: [String: String]) throws {
    var topic = CreateTopicsRequest.CreatableTopic()
    topic.name = name
    topic.numPartitions = partitions
    topic.replicationFactor = Int16(clamping: replicas)
    topic.configs = settings.sorted { $0.key < $1.key }.map { name, value in
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = name
      config.value = value
      return config
    }
    var request = CreateTopicsRequest()
    request.topics = [topic]
    request.timeoutMs = 10_000
    for result in try cluster.ask(request).topics {
      try QueryError.check(result.errorCode, result.errorMessage ?? name, harmless: [.topicAlreadyExists])
    }
  }

  /// Moves the partitions' starts to these offsets, on all living replicas.
  package func deleteRecords(before offsets: [TopicPartition: Int64]) throws {
    let responses = try cluster.askLeaders(of: offsets.keys.sorted()) { share in
      var request = DeleteRecordsRequest()
      request.timeoutMs = 5000
      request.topics = share.map { name, partitions in
        var topic = DeleteRecordsRequest.DeleteRecordsTopic()
        topic.name = name
        topic.partitions = partitions.map { place, _ in
          var row = DeleteRecordsRequest.DeleteRecordsPartition()
          row.partitionIndex = place.partition.rawValue
          row.offset = offsets[place] ?? 0
          return row
        }
        return topic
      }
      return request
    }
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        try QueryError.check(row.errorCode, "the old records of \(topic.name)-\(row.partitionIndex) cannot be deleted")
      }
    }
  }

  /// Deletes a topic by its id, so that a repeated request spares a new topic with the same name.
  package func deleteTopic(_ id: TopicID) throws {
    var request = DeleteTopicsRequest()
    var topic = DeleteTopicsRequest.DeleteTopicState()
    topic.topicId = id
    request.topics = [topic]
    request.timeoutMs = 10_000
    for result in try cluster.ask(request, versions: 6...6).responses {
      try QueryError.check(
        result.errorCode, result.errorMessage ?? "a topic cannot be deleted", harmless: [.unknownTopicId])
    }
  }

  // MARK: coordinators

  /// Aborts the transaction, and fences its producer.
  package func abort(_ transaction: TransactionFacts) throws {
    var request = InitProducerIdRequest()
    request.transactionalId = transaction.state.transactionalId
    request.transactionTimeoutMs = transaction.state.transactionTimeoutMs
    try QueryError.check(
      cluster.ask(request, at: transaction.coordinator, versions: 0...4).errorCode,
      "the transaction \(transaction.state.transactionalId) cannot be aborted", harmless: [.concurrentTransactions])
  }

  /// Stores the group's offsets, or a share group's starts. It must have no members.
  package func commitOffsets(of group: GroupFacts) throws {
    let subject = "the offsets of the group \(group.id) cannot be set"
    var search = FindCoordinatorRequest()
    search.key = group.id
    let coordinator = try cluster.ask(search, versions: 0...3)
    try QueryError.check(coordinator.errorCode, subject)
    let address = cluster.metadata.brokers[coordinator.nodeId]
    guard !group.isShareGroup else { return try resetStarts(of: group, at: address, subject) }
    var request = OffsetCommitRequest()
    request.groupId = group.id
    let rows = (group.offsets ?? [:]).sorted { $0.key < $1.key }
    request.topics = Dictionary(grouping: rows, by: \.key.topic).sorted { $0.key < $1.key }.map { name, rows in
      var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
      topic.name = name
      topic.partitions = rows.map { place, offset in
        var row = OffsetCommitRequest.OffsetCommitRequestPartition()
        row.partitionIndex = place.partition.rawValue
        row.committedOffset = offset
        return row
      }
      return topic
    }
    let response = try cluster.ask(request, at: address, versions: 2...8)
    for row in response.topics.flatMap(\.partitions) { try QueryError.check(row.errorCode, subject) }
  }

  private func resetStarts(of group: GroupFacts, at address: String?, _ subject: String) throws {
    var request = AlterShareGroupOffsetsRequest()
    request.groupId = group.id
    let rows = (group.offsets ?? [:]).sorted { $0.key < $1.key }
    request.topics = Dictionary(grouping: rows, by: \.key.topic).sorted { $0.key < $1.key }.map { name, rows in
      var topic = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic()
      topic.topicName = name
      topic.partitions = rows.map { place, offset in
        var row = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition()
        row.partitionIndex = place.partition.rawValue
        row.startOffset = offset
        return row
      }
      return topic
    }
    let response = try cluster.ask(request, at: address)
    try QueryError.check(response.errorCode, subject)
    for row in response.responses.flatMap(\.partitions) { try QueryError.check(row.errorCode, subject) }
  }
}
