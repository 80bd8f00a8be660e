import Groups
import Primitives
import Security
import Wire

// The ACLs that the consumer protocol requires. The handler checks the topics of regular expressions.

extension ConsumerGroupHeartbeatRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    guard access.allows(.read, group: groupId) else { return .refused(Response(.groupAuthorizationFailed)) }
    // The assignment would show which partitions a topic has.
    let seesAll = (subscribedTopicNames ?? []).allSatisfy { access.allows(.describe, topic: $0) }
    return seesAll ? .granted : .refused(Response(.topicAuthorizationFailed))
  }
}

extension ConsumerGroupDescribeRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    .without(groupIds.withdraw { access.allows(.describe, group: $0) }) { response, denied in
      response.groups += denied.map { .refusal(.groupAuthorizationFailed, group: $0) }
    }
  }
}

extension Access {
  /// The description, or an error if it shows partitions of a topic that the client may not describe.
  func visiblePart(of group: ConsumerGroupDescribeResponse.DescribedGroup)
    -> ConsumerGroupDescribeResponse.DescribedGroup
  {
    let rows = group.members.lazy.flatMap { $0.assignment.topicPartitions + $0.targetAssignment.topicPartitions }
    if Set(rows.map(\.topicName)).sorted().allSatisfy({ allows(.describe, topic: $0) }) { return group }
    var refusal = ConsumerGroupDescribeResponse.DescribedGroup.refusal(.topicAuthorizationFailed, group: group.groupId)
    refusal.errorMessage = "The group reads a topic that you may not describe."
    return refusal
  }
}
