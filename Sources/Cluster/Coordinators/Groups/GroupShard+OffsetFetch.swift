import Primitives
import Wire

extension GroupShard {
  /// Returns committed offsets. A partition without one gets −1 and no error, even if the group does not exist.
  func offsets(_ request: OffsetFetchRequest, version: Int16) -> OffsetFetchResponse {
    var response = OffsetFetchResponse()
    if version >= 8 {
      response.groups = request.groups.map { offsets($0, requireStable: request.requireStable) }
      return response
    }
    let group = offsets(request.groups.first ?? request.onlyGroup, requireStable: request.requireStable)
    response.topics = group.topics.map { topic in
      var answer = OffsetFetchResponse.OffsetFetchResponseTopic()
      answer.name = topic.name
      answer.partitions = topic.partitions.map { partition in
        var result = OffsetFetchResponse.OffsetFetchResponsePartition()
        result.partitionIndex = partition.partitionIndex
        result.committedOffset = partition.committedOffset
        result.committedLeaderEpoch = partition.committedLeaderEpoch
        result.metadata = partition.metadata
        result.errorCode = partition.errorCode
        return result
      }
      return answer
    }
    return response
  }

  /// KIP-447: with `requireStable`, the client must ask again for offsets that an open transaction may replace.
  private func offsets(
    _ request: OffsetFetchRequest.OffsetFetchRequestGroup, requireStable: Bool
  ) -> OffsetFetchResponse.OffsetFetchResponseGroup {
    if let code = groups[request.groupId]?.consumer?.refusal(of: request) {
      return .refusal(code, group: request.groupId)
    }
    var response = committedOffsets(request)
    guard requireStable, let pending = groups[request.groupId]?.offsets.pending else { return response }
    let inFlight = offsetsInFlight(of: request.groupId) { $0.producer != nil }
    guard !pending.isEmpty || !inFlight.isEmpty else { return response }
    for (place, topic) in response.topics.enumerated() {
      for (index, partition) in topic.partitions.enumerated() {
        let name = TopicPartition(topic.name, PartitionID(partition.partitionIndex))
        guard pending[name] != nil || inFlight.contains(name) else { continue }
        response.topics[place].partitions[index] = .init(partition.partitionIndex, nil, topicID: .zero)
        response.topics[place].partitions[index].errorCode = ErrorCode.unstableOffsetCommit.rawValue
      }
    }
    return response
  }

  private func committedOffsets(
    _ request: OffsetFetchRequest.OffsetFetchRequestGroup
  ) -> OffsetFetchResponse.OffsetFetchResponseGroup {
    var response = OffsetFetchResponse.OffsetFetchResponseGroup()
    response.groupId = request.groupId
    let committed = groups[request.groupId]?.offsets.committed ?? [:]
    if let topics = request.topics {
      response.topics = topics.map { wanted in
        var topic = OffsetFetchResponse.OffsetFetchResponseTopics()
        topic.name = wanted.name
        topic.topicId = wanted.topicId
        topic.partitions = wanted.partitionIndexes.map {
          .init($0, committed[wanted.name]?[$0], topicID: wanted.topicId)
        }
        return topic
      }
      return response
    }
    for (name, partitions) in committed.sorted(by: { $0.key < $1.key }) {
      var topic = OffsetFetchResponse.OffsetFetchResponseTopics()
      topic.name = name
      topic.partitions = partitions.sorted { $0.key < $1.key }.map { .init($0.key, $0.value, topicID: .zero) }
      topic.topicId = partitions.min { $0.key < $1.key }?.value.topicID ?? .zero
      response.topics.append(topic)
    }
    return response
  }
}

extension OffsetFetchRequest {
  /// The group of a request before version 8, in the form of later versions. They have several groups, and another type
  /// for topics.
  public var onlyGroup: OffsetFetchRequestGroup {
    var group = OffsetFetchRequestGroup()
    group.groupId = groupId
    group.topics = topics.map { topics in
      topics.map { topic in
        var wanted = OffsetFetchRequestTopics()
        wanted.name = topic.name
        wanted.partitionIndexes = topic.partitionIndexes
        return wanted
      }
    }
    return group
  }
}

extension OffsetFetchResponse.OffsetFetchResponsePartitions {
  /// If the topic id differs, the offset belongs to a deleted topic of the same name, so there is no committed offset.
  init(_ partition: Int32, _ offset: CommittedOffset?, topicID: TopicID) {
    self.init()
    partitionIndex = partition
    committedOffset = Offset.none.rawValue
    guard let offset, topicID.isZero || offset.topicID.isZero || topicID == offset.topicID else { return }
    committedOffset = offset.offset
    committedLeaderEpoch = offset.leaderEpoch
    metadata = offset.metadata
  }
}
