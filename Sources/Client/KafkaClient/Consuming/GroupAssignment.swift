import Primitives
import Wire

/// Decodes the partitions of a member of a classic consumer group. The group's leader writes a version and a
/// `ConsumerProtocolAssignment`.
package enum GroupAssignment {
  /// Empty if the bytes have another format, because other kinds of groups use their own.
  package static func partitions(_ bytes: [UInt8]) -> [TopicPartition] {
    guard bytes.count > 2 else { return [] }
    let version = Int16(bitPattern: UInt16(bytes[0]) << 8 | UInt16(bytes[1]))
    let known = ConsumerProtocolAssignment.validVersions
    guard version >= known.lowerBound else { return [] }
    // Later versions only add fields at the end.
    let assignment = try? ConsumerProtocolAssignment.decode(
      Array(bytes[2...]), version: min(version, known.upperBound))
    return (assignment?.assignedPartitions ?? []).flatMap { topic in
      topic.partitions.map { TopicPartition(topic.topic, PartitionID($0)) }
    }.sorted()
  }
}

extension GroupDescription.Member {
  package init(_ member: DescribeGroupsResponse.DescribedGroupMember) {
    self.init(
      id: member.memberId, instanceID: member.groupInstanceId, clientID: member.clientId, host: member.clientHost,
      partitions: GroupAssignment.partitions(member.memberAssignment))
  }

  package init(_ member: ConsumerGroupDescribeResponse.Member) {
    let partitions = member.assignment.topicPartitions.flatMap { topic in
      topic.partitions.map { TopicPartition(topic.topicName, PartitionID($0)) }
    }
    self.init(
      id: member.memberId, instanceID: member.instanceId, clientID: member.clientId, host: member.clientHost,
      partitions: partitions.sorted(), type: member.memberType == 0 ? "classic" : "consumer")
  }
}
