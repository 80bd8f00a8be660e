import Groups
import Metadata
import Partitions
import Primitives
import Wire

/// OffsetCommit (8), versions 2–10, and OffsetFetch (9), versions 1–10. They name topics or, since version 10, topic
/// ids.
final class OffsetsHandler {
  private let cluster: ClusterView
  private let groups: GroupHost
  private let verifier: TransactionVerifier

  init(_ cluster: ClusterView, _ groups: GroupHost, _ verifier: TransactionVerifier) {
    self.cluster = cluster
    self.groups = groups
    self.verifier = verifier
  }

  func offsetCommit(_ context: RequestContext, _ request: OffsetCommitRequest) {
    commit(request, context) { response in
      context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count })
    }
  }

  /// Commits the offsets of the partitions that exist. With `transaction`, they become part of it.
  func commit(
    _ request: OffsetCommitRequest, in transaction: TransactionVerifier.Writes? = nil, _ context: RequestContext,
    reply: @escaping (OffsetCommitResponse) -> Void
  ) {
    var known = request
    known.topics = []
    var refused: [OffsetCommitResponse.OffsetCommitResponseTopic] = []
    // The connection's next request waits. Otherwise this commit could replace a later one.
    context.session.hold()
    context.each(request.topics) { [unowned self] topic in
      var topic = topic
      let found =
        context.version >= 10 ? self.cluster.topic(topic.topicId) : self.cluster.topic(named: topic.name)
      guard let found else {
        let code = context.version >= 10 ? ErrorCode.unknownTopicId : .unknownTopicOrPartition
        return refused.append(self.refusal(topic, topic.partitions, code))
      }
      topic.name = found.name
      topic.topicId = found.id
      let exists = { (partition: OffsetCommitRequest.OffsetCommitRequestPartition) in
        partition.partitionIndex >= 0 && Int(partition.partitionIndex) < found.partitions.count
      }
      let bad = topic.partitions.filter { !exists($0) }
      if !bad.isEmpty {
        refused.append(self.refusal(topic, bad, .unknownTopicOrPartition))
        topic.partitions.removeAll { !exists($0) }
      }
      if !topic.partitions.isEmpty { known.topics.append(topic) }
    } then: { [unowned self] in
      self.store(known, in: transaction, context) { reply(Self.joined($0, refused)) }
    }
  }

  /// Ends the hold on the session as soon as the commit has its place in the log.
  private func store(
    _ known: OffsetCommitRequest, in transaction: TransactionVerifier.Writes?, _ context: RequestContext,
    reply: @escaping (OffsetCommitResponse) -> Void
  ) {
    func refuse(_ code: ErrorCode) {
      reply(.refusal(code, of: known))
      context.session.release()
    }
    let ask = { [groups] in
      groups.request(.offsetCommit(known, producer: transaction?.producer), group: known.groupId, context) {
        if case .offsetCommit(let response) = $0 { reply(response) }
      }
      context.session.release()
    }
    guard !known.topics.isEmpty else { return refuse(.none) }
    // One batch has to contain all of these offsets. Kafka finds out if they fit when it creates the batch.
    let size = Self.leastSize(of: known)
    if size > 64 << 10, size > cluster.logConfig(InternalTopics.offsets).maxMessageBytes {
      return refuse(.invalidCommitOffsetSize)
    }
    guard var writes = transaction, let partition = groups.partition(of: known.groupId) else { return ask() }
    writes.batches = [(partition, 0)]
    verifier.verify(writes) { refused in
      guard let code = refused[partition.name] else { return ask() }
      // After this code, clients try again without looking for the group's coordinator.
      refuse(code == .coordinatorNotAvailable ? .coordinatorLoadInProgress : code)
    }
  }

  private static func joined(
    _ response: OffsetCommitResponse, _ refused: [OffsetCommitResponse.OffsetCommitResponseTopic]
  ) -> OffsetCommitResponse {
    var response = response
    var places: [String: Int] = [:]
    for (index, topic) in response.topics.enumerated() where places[topic.name] == nil { places[topic.name] = index }
    for topic in refused {
      // Unknown ids have no name.
      if !topic.name.isEmpty, let index = places[topic.name] {
        response.topics[index].partitions += topic.partitions
      } else {
        places[topic.name] = response.topics.count
        response.topics.append(topic)
      }
    }
    return response
  }

  /// The minimum size of a commit's records. Each has a key with group, topic and partition, and a value with the
  /// offset.
  private static func leastSize(of request: OffsetCommitRequest) -> Int {
    request.topics.reduce(0) { sum, topic in
      sum + topic.partitions.count * (40 + request.groupId.utf8.count + topic.name.utf8.count)
    }
  }

  private func refusal(
    _ topic: OffsetCommitRequest.OffsetCommitRequestTopic,
    _ partitions: [OffsetCommitRequest.OffsetCommitRequestPartition], _ code: ErrorCode
  ) -> OffsetCommitResponse.OffsetCommitResponseTopic {
    var row = OffsetCommitResponse.OffsetCommitResponseTopic()
    row.name = topic.name
    row.topicId = topic.topicId
    row.partitions = partitions.map { partition in
      var entry = OffsetCommitResponse.OffsetCommitResponsePartition()
      entry.partitionIndex = partition.partitionIndex
      entry.errorCode = code.rawValue
      return entry
    }
    return row
  }

  func offsetFetch(_ context: RequestContext, _ request: OffsetFetchRequest) {
    guard context.version >= 8 else {
      var request = request
      request.topics = request.topics.map { topics in
        topics.once(by: \.name).map { topic in
          var topic = topic
          topic.partitionIndexes = topic.partitionIndexes.once { $0 }
          return topic
        }
      }
      // With the topics' ids, because offsets of a deleted topic may still be there.
      request.groups = [resolved(request.onlyGroup, context.version)]
      return fetchOffsets(request, request.groupId, context) { response in
        context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count })
      }
    }
    let answers = OrderedAnswers<OffsetFetchResponse.OffsetFetchResponseGroup> { rows in
      var response = OffsetFetchResponse()
      response.groups = rows
      let count = rows.reduce(0) { $0 + 1 + $1.topics.reduce(0) { $0 + $1.partitions.count } }
      context.reply(response, rows: count)
    }
    context.each(request.groups.once(by: \.groupId)) { [unowned self] group in
      let place = answers.expect()
      var single = request
      single.groups = [self.resolved(group, context.version)]
      self.fetchOffsets(single, group.groupId, context) { response in
        var row = response.groups.first ?? OffsetFetchResponse.OffsetFetchResponseGroup()
        row.groupId = group.groupId
        for position in row.topics.indices where row.topics[position].topicId == .zero {
          row.topics[position].topicId = self.cluster.image.topicID(row.topics[position].name) ?? .zero
        }
        answers.take(row, place)
      }
    } then: {
      answers.allAsked()
    }
  }

  /// Adds the names of topic ids, or the ids of names.
  private func resolved(
    _ group: OffsetFetchRequest.OffsetFetchRequestGroup, _ version: Int16
  ) -> OffsetFetchRequest.OffsetFetchRequestGroup {
    var group = group
    // Committed metadata may be much longer than the request. So each topic and partition is answered once.
    group.topics = group.topics.map { topics in
      topics.once { version >= 10 ? "\($0.topicId)" : $0.name }.map { topic in
        var topic = topic
        topic.partitionIndexes = topic.partitionIndexes.once { $0 }
        if version >= 10 {
          topic.name = cluster.topic(topic.topicId)?.name ?? topic.name
        } else {
          topic.topicId = cluster.image.topicID(topic.name) ?? .zero
        }
        return topic
      }
    }
    return group
  }

  private func fetchOffsets(
    _ request: OffsetFetchRequest, _ group: String, _ context: RequestContext,
    reply: @escaping (OffsetFetchResponse) -> Void
  ) {
    groups.request(.offsetFetch(request), group: group, context) {
      if case .offsetFetch(let response) = $0 { reply(response) }
    }
  }
}
