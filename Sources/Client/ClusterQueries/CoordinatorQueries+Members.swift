import Primitives
import Wire

extension CoordinatorQueries {
  /// The partitions that the group's members are reading, with either protocol of consumer groups.
  package func assignedPartitions(of group: GroupFacts) throws -> [TopicPartition] {
    let subject = "the members of the group \(group.id) cannot be listed"
    var request = DescribeGroupsRequest()
    request.groups = [group.id]
    for answer in try cluster.ask(request, at: group.coordinator).groups {
      try QueryError.check(answer.errorCode, subject, message: answer.errorMessage, harmless: [.groupIdNotFound])
      // DescribeGroups knows only the classic protocol, and calls all other groups dead.
      if answer.errorCode == 0, answer.groupState != "Dead" {
        return answer.members.flatMap { Self.partitions(inAssignment: $0.memberAssignment) }
      }
    }
    do { return try partitionsOfConsumerProtocol(in: group, subject) } catch let error as QueryError
      where error.kind == .unsupported
    {
      return []
    }
  }

  /// The topics for which a share group has states, or is about to get some because its members subscribe to them.
  package func topics(ofShareGroup group: GroupFacts) throws -> Set<String> {
    guard group.hasMembers else { return group.sharedTopics }
    var request = ShareGroupDescribeRequest()
    request.groupIds = [group.id]
    var topics = group.sharedTopics
    for answer in try cluster.ask(request, at: group.coordinator).groups {
      try QueryError.check(
        answer.errorCode, "the members of the group \(group.id) cannot be listed", harmless: [.groupIdNotFound])
      topics.formUnion(answer.members.flatMap(\.subscribedTopicNames))
    }
    return topics
  }

  /// The assignments of a group with the protocol of KIP-848.
  private func partitionsOfConsumerProtocol(in group: GroupFacts, _ subject: String) throws -> [TopicPartition] {
    var request = ConsumerGroupDescribeRequest()
    request.groupIds = [group.id]
    var places: [TopicPartition] = []
    for answer in try cluster.ask(request, at: group.coordinator).groups {
      try QueryError.check(answer.errorCode, subject, message: answer.errorMessage, harmless: [.groupIdNotFound])
      for topic in answer.members.flatMap(\.assignment.topicPartitions) {
        places += topic.partitions.map { TopicPartition(topic.topicName, PartitionID($0)) }
      }
    }
    return places
  }

  /// Reads what a classic group's leader has written: two bytes of version, and an assignment whose later versions only
  /// add fields. Other kinds of groups have formats of their own, and no partitions.
  private static func partitions(inAssignment bytes: [UInt8]) -> [TopicPartition] {
    let assignment = try? ConsumerProtocolAssignment.decode(Array(bytes.dropFirst(2)), version: 0)
    return (assignment?.assignedPartitions ?? []).flatMap { topic in
      topic.partitions.map { TopicPartition(topic.topic, PartitionID($0)) }
    }
  }
}
