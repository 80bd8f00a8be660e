import Primitives
import Security
import Settings
import Wire

extension ClusterChange {
  func send(to cluster: ClusterAccess) throws {
    switch self {
    case .define(let definition, isRunning: false): try Self.alter(definition.settings, cluster)
    case .define(let definition, isRunning: true):
      // The other fields are the brokers'. Without the state, it cannot start a mirror that has just ended.
      let chosen: [MirrorDefinition.Field] =
        [.servers, .source, .login, .topics, .exclude, .groups] + (definition.completeUntil == nil ? [.complete] : [])
      let keys = chosen.map { MirrorDefinition.key(definition.name, $0) }
      try Self.alter(definition.settings.filter { keys.contains($0.name) }, cluster)
    case .state(let state, let mirror):
      try Self.alter([(MirrorDefinition.key(mirror, .state), state.rawValue)], cluster)
    case .marks(let marks): for portion in marks.portions() { try Self.mark(portion, cluster) }
    case .overtake(let topic):
      // A login that may not alter topics has sent nothing that must be overtaken.
      try TakeoverError.ifVisible { try Self.order(IncrementalAlterConfigsRequest(type: 2, name: topic, []), cluster) }
    case .grant(let entries): for portion in entries.portions() { try Self.grant(portion, cluster) }
    case .revoke(let entries): for portion in entries.portions() { try Self.revoke(portion, cluster) }
    case .deleteTopics(let ids): for id in ids { try Self.delete(id, cluster) }
    case .abort(let transaction): try Self.fence(transaction, cluster)
    case .commit(let group): try Self.commitOffsets(of: group, cluster)
    }
  }

  private static func alter(_ settings: [(name: String, value: String?)], _ cluster: ClusterAccess) throws {
    try order(IncrementalAlterConfigsRequest(type: 4, name: "", settings), cluster)
  }

  private static func mark(_ marks: [(topic: String, mark: MirrorMark?)], _ cluster: ClusterAccess) throws {
    var request = IncrementalAlterConfigsRequest()
    request.resources = marks.flatMap { topic, mark in
      IncrementalAlterConfigsRequest(type: 2, name: topic, [(MirrorMark.setting.name, mark?.description)]).resources
    }
    try order(request, cluster)
  }

  /// The number that the controller's `MirrorFence` has.
  private static let ticketTag: UInt32 = 10_000

  /// Sends it with a fresh ticket. Controllers of release 0.3 have none.
  private static func order(_ change: IncrementalAlterConfigsRequest, _ cluster: ClusterAccess) throws {
    var (question, request) = (IncrementalAlterConfigsRequest(), change)
    question.unknownTags.fields = [.init(tag: ticketTag, bytes: [])]
    request.unknownTags = try cluster.ask(question).unknownTags
    for result in try cluster.ask(request).responses {
      let subject = result.resourceName.isEmpty ? "the mirror" : result.resourceName
      try TakeoverError.check(
        result.errorCode, "\(subject) cannot be altered: \(result.errorMessage ?? "refused")",
        harmless: [.unknownTopicOrPartition])
    }
  }

  private static func grant(_ entries: [AccessControlEntry], _ cluster: ClusterAccess) throws {
    var request = CreateAclsRequest()
    request.creations = entries.map { CreateAclsRequest.AclCreation($0) }
    for result in try cluster.ask(request).results {
      try TakeoverError.check(result.errorCode, result.errorMessage ?? "a right cannot be added")
    }
  }

  private static func revoke(_ entries: [AccessControlEntry], _ cluster: ClusterAccess) throws {
    var request = DeleteAclsRequest()
    request.filters = entries.map { DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter($0)) }
    for result in try cluster.ask(request).filterResults {
      try TakeoverError.check(result.errorCode, result.errorMessage ?? "a right cannot be removed")
    }
  }

  /// By its id, so that a repeated request spares the new copy.
  private static func delete(_ id: TopicID, _ cluster: ClusterAccess) throws {
    var (request, topic) = (DeleteTopicsRequest(), DeleteTopicsRequest.DeleteTopicState())
    topic.topicId = id
    (request.topics, request.timeoutMs) = ([topic], 10_000)
    for result in try cluster.ask(request, versions: 6...6).responses {
      try TakeoverError.check(
        result.errorCode, result.errorMessage ?? "a topic cannot be deleted", harmless: [.unknownTopicId])
    }
  }

  /// It is not repeated here, because the coordinator may have moved. The procedure looks again.
  private static func fence(_ transaction: ClusterFacts.Transaction, _ cluster: ClusterAccess) throws {
    var request = InitProducerIdRequest()
    request.transactionalId = transaction.state.transactionalId
    request.transactionTimeoutMs = transaction.state.transactionTimeoutMs
    do {
      try TakeoverError.check(
        cluster.ask(request, at: transaction.coordinator, versions: 0...4).errorCode,
        "the transaction \(transaction.state.transactionalId) cannot be aborted", harmless: [.concurrentTransactions])
    } catch let error as TakeoverError where error.kind == .passing {}
  }

  private static func commitOffsets(of group: ClusterFacts.Group, _ cluster: ClusterAccess) throws {
    let subject = "the offsets of the group \(group.id) cannot be set"
    var search = FindCoordinatorRequest()
    search.key = group.id
    let coordinator = try cluster.ask(search, versions: 0...3)
    try TakeoverError.check(coordinator.errorCode, subject)
    var request = OffsetCommitRequest()
    request.groupId = group.id
    let rows = (group.offsets ?? [:]).sorted { $0.key < $1.key }
    request.topics = Dictionary(grouping: rows, by: \.key.topic).sorted { $0.key < $1.key }.map { name, rows in
      var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
      topic.name = name
      topic.partitions = rows.map { place, offset in
        var row = OffsetCommitRequest.OffsetCommitRequestPartition()
        (row.partitionIndex, row.committedOffset) = (place.partition.rawValue, offset)
        return row
      }
      return topic
    }
    let response = try cluster.ask(request, at: cluster.view.brokers[coordinator.nodeId], versions: 2...8)
    for row in response.topics.flatMap(\.partitions) { try TakeoverError.check(row.errorCode, subject) }
  }
}
