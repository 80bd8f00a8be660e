import Primitives
import Wire

extension ConsumerGroup {
  /// Why a commit is rejected. Nil if it is not.
  ///
  /// KIP-1251: an earlier epoch is good for the partitions that the member has had since then. So a commit does not
  /// fail because it crossed a heartbeat.
  func refusal(of request: OffsetCommitRequest, version: Int16, isTransactional: Bool) -> ErrorCode? {
    let epoch = request.generationIdOrMemberEpoch
    if epoch < 0, members.isEmpty { return nil }
    // Producers before KIP-447 name no member.
    if isTransactional, epoch == -1, request.memberId.isEmpty, request.groupInstanceId == nil { return nil }
    guard let member = members[request.memberId] else { return .unknownMemberId }
    if !isTransactional, member.classic == nil, version < 9 { return .unsupportedVersion }
    let progress = member.progress
    func hasHadAll(_ topic: OffsetCommitRequest.OffsetCommitRequestTopic) -> Bool {
      topic.partitions.allSatisfy { partition in
        let id = TopicIDPartition(topic.topicId, PartitionID(partition.partitionIndex))
        return (progress.assigned[id] ?? progress.revoking[id]).map { $0 <= epoch } ?? false
      }
    }
    if epoch == progress.epoch || epoch < progress.epoch && request.topics.allSatisfy(hasHadAll) { return nil }
    return isTransactional || member.classic != nil ? .illegalGeneration : .staleMemberEpoch
  }

  /// Operators, and clients before version 9, name no member.
  func refusal(of request: OffsetFetchRequest.OffsetFetchRequestGroup) -> ErrorCode? {
    if request.memberId?.isEmpty != false, request.memberEpoch < 0 { return nil }
    guard let member = members[request.memberId ?? ""] else { return .unknownMemberId }
    if request.memberEpoch == member.progress.epoch { return nil }
    return member.classic == nil ? .staleMemberEpoch : .illegalGeneration
  }
}

extension GroupShard {
  func describeConsumerGroup(_ id: String) -> ConsumerGroupDescribeResponse.DescribedGroup {
    guard !id.isEmpty else { return .refusal(.invalidGroupId, group: id) }
    guard let group = groups[id]?.consumer else {
      var answer = ConsumerGroupDescribeResponse.DescribedGroup.refusal(.groupIdNotFound, group: id)
      answer.errorMessage =
        groups[id]?.isKnown == true ? "Group \(id) is not a consumer group." : "Group \(id) not found."
      return answer
    }
    var answer = ConsumerGroupDescribeResponse.DescribedGroup()
    answer.groupId = id
    answer.groupState = group.state.rawValue
    answer.groupEpoch = group.epoch
    answer.assignmentEpoch = group.targetEpoch
    answer.assignorName = group.assignor(among: configuration.consumer.assignors).rawValue
    answer.members = group.members.sorted { $0.key < $1.key }.map { id, member in
      let subscription = member.subscription
      var entry = ConsumerGroupDescribeResponse.Member()
      entry.memberId = id
      entry.memberEpoch = member.progress.epoch
      entry.memberType = member.classic == nil ? 1 : 0
      entry.instanceId = subscription.instanceId
      entry.rackId = subscription.rackId
      entry.clientId = subscription.clientId
      entry.clientHost = subscription.clientHost
      entry.subscribedTopicNames = subscription.subscribedTopicNames
      entry.subscribedTopicRegex = subscription.subscribedTopicRegex
      entry.assignment.topicPartitions = described(member.progress.assigned.keys)
      entry.targetAssignment.topicPartitions = described(member.target)
      return entry
    }
    return answer
  }

  /// Leaves out deleted topics.
  func described(_ partitions: some Sequence<TopicIDPartition>) -> [ConsumerGroupDescribeResponse
    .TopicPartitions]
  {
    partitions.byTopicID { id, indexes in
      var row = ConsumerGroupDescribeResponse.TopicPartitions()
      row.topicId = id
      row.topicName = facts.name(of: id) ?? ""
      row.partitions = indexes
      return row
    }.filter { !$0.topicName.isEmpty }
  }
}
