import Metadata
import Partitions
import Primitives
import Wire

/// DescribeTopicPartitions, version 0: topics sorted by name, in pages of at most 2,000 partitions. The response
/// always has the authorized operations, and Java's admin client takes them from here.
final class TopicPartitionsHandler {
  private let cluster: ClusterView

  init(_ cluster: ClusterView) { self.cluster = cluster }

  func describeTopicPartitions(_ context: RequestContext, _ request: DescribeTopicPartitionsRequest) {
    let names = request.topics.isEmpty ? Array(cluster.image.topicIDs.keys) : request.topics.map(\.name)
    let first = request.cursor?.topicName ?? ""
    let sort = { @Sendable in Set(names).filter { $0 >= first }.sorted() }
    guard names.count > Self.quicklyHandled else { return describe(sort(), context, request) }
    context.session.loop.offload(sort) { [weak self] names in
      if !context.session.isEnded { self?.describe(names, context, request) }
    }
  }

  /// Work on more names than this takes milliseconds.
  private static let quicklyHandled = 2000

  private func describe(_ names: [String], _ context: RequestContext, _ request: DescribeTopicPartitionsRequest) {
    var response = DescribeTopicPartitionsResponse()
    var budget = max(1, min(Int(request.responsePartitionLimit), 2000))
    var start = names.first == request.cursor?.topicName ? max(0, Int(request.cursor?.partitionIndex ?? 0)) : 0
    var next = 0
    // The response to a request for all topics must not show that there are others. Neither must its cursor.
    let access = request.topics.isEmpty ? context.access : nil
    context.session.loop.inTurns("topics of a DescribeTopicPartitions") { [weak self] in
      guard let self, next < names.count, response.nextCursor == nil, !context.session.isEnded else { return false }
      let name = names[next]
      next += 1
      if let access, !access.allows(.describe, topic: name, quietly: true) {
        start = 0
        return true
      }
      guard let topic = self.cluster.image.topic(named: name) else {
        var entry = DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic()
        entry.name = name
        entry.errorCode =
          (TopicName.isValid(name) ? ErrorCode.unknownTopicOrPartition : .invalidTopicException).rawValue
        entry.topicAuthorizedOperations = context.authorizedOperations(topic: name)
        response.topics.append(entry)
        start = 0
        return true
      }
      if budget == 0 {
        response.nextCursor = self.cursor(name, start)
        return false
      }
      let end = min(topic.partitions.count, start.adding(clamping: budget))
      var entry = self.describe(topic, start..<max(start, end))
      entry.topicAuthorizedOperations = context.authorizedOperations(topic: name)
      response.topics.append(entry)
      budget -= max(0, end - start)
      if end < topic.partitions.count { response.nextCursor = self.cursor(name, end) }
      start = 0
      return true
    } then: {
      // A request can name a hundred thousand topics. Encoding and freeing that many takes longer than a turn may.
      if response.topics.count > Self.quicklyHandled { context.reply(large: response) } else { context.reply(response) }
    }
  }

  private func cursor(_ name: String, _ partition: Int) -> DescribeTopicPartitionsResponse.Cursor {
    var cursor = DescribeTopicPartitionsResponse.Cursor()
    cursor.topicName = name
    cursor.partitionIndex = Int32(partition)
    return cursor
  }

  private func describe(
    _ topic: TopicRegistration, _ range: Range<Int>
  ) -> DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic {
    var entry = DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic()
    entry.name = topic.name
    entry.topicId = topic.id
    entry.isInternal = InternalTopics.contains(topic.name)
    entry.partitions = range.map { index in
      let partition = topic.partitions[index]
      var row = DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition()
      row.partitionIndex = Int32(index)
      row.leaderId = (cluster.liveLeader(of: partition) ?? .none).rawValue
      row.errorCode = (row.leaderId < 0 ? ErrorCode.leaderNotAvailable : .none).rawValue
      row.leaderEpoch = partition.leaderEpoch.rawValue
      row.replicaNodes = partition.replicas.map(\.rawValue)
      row.isrNodes = partition.isr.map(\.rawValue)
      row.eligibleLeaderReplicas = partition.elr.map(\.rawValue)
      row.lastKnownElr = partition.lastKnownElr.map(\.rawValue)
      row.offlineReplicas = partition.replicas.filter { !cluster.isLive($0) }.map(\.rawValue)
      return row
    }
    return entry
  }
}
