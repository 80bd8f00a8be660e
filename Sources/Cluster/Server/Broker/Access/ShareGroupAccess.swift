import Groups
import Primitives
import Security
import Wire

// The ACLs that share groups require on the group. The handlers check the topics of sessions and positions.

extension ShareGroupHeartbeatRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    guard access.allows(.read, group: groupId) else { return .refused(Response(.groupAuthorizationFailed)) }
    let seesAll = (subscribedTopicNames ?? []).allSatisfy { access.allows(.describe, topic: $0) }
    return seesAll ? .granted : .refused(Response(.topicAuthorizationFailed))
  }
}

extension ShareFetchRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    groupId.map { access.allows(.read, group: $0) } == false ? .refused(Response(.groupAuthorizationFailed)) : .granted
  }
}

extension ShareAcknowledgeRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    groupId.map { access.allows(.read, group: $0) } == false ? .refused(Response(.groupAuthorizationFailed)) : .granted
  }
}

extension AlterShareGroupOffsetsRequest: MemberRequest {}

extension DeleteShareGroupOffsetsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    access.allows(.delete, group: groupId) ? .granted : .refused(Response(.groupAuthorizationFailed))
  }
}

extension ShareGroupDescribeRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    .without(groupIds.withdraw { access.allows(.describe, group: $0) }) { response, denied in
      response.groups += denied.map { .refusal(.groupAuthorizationFailed, group: $0) }
    }
  }
}

extension DescribeShareGroupOffsetsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    .without(groups.withdraw { access.allows(.describe, group: $0.groupId) }) { response, denied in
      response.groups += denied.map { SharePositions.GroupRow($0.groupId, (.groupAuthorizationFailed, nil)) }
    }
  }
}

extension Access {
  /// The description, or an error if it shows partitions of a topic that the client may not describe.
  func visiblePart(of group: ShareGroupDescribeResponse.DescribedGroup) -> ShareGroupDescribeResponse.DescribedGroup {
    let topics = Set(group.members.lazy.flatMap(\.assignment.topicPartitions).map(\.topicName))
    if topics.sorted().allSatisfy({ allows(.describe, topic: $0) }) { return group }
    var refusal = ShareGroupDescribeResponse.DescribedGroup.refusal(.topicAuthorizationFailed, group: group.groupId)
    refusal.errorMessage = "The group reads a topic that you may not describe."
    return refusal
  }
}
