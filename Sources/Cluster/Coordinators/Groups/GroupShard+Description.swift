import Primitives
import Wire

extension GroupShard {
  /// Describes a group. Assignments are included only if it is stable, because before that there are none.
  func describe(_ id: String, version: Int16) -> DescribeGroupsResponse.DescribedGroup {
    var answer = DescribeGroupsResponse.DescribedGroup()
    answer.groupId = id
    let isOfOtherKind = groups[id]?.consumer != nil || groups[id]?.share != nil
    guard groups[id]?.isKnown == true, !isOfOtherKind, let group = groups[id]?.classic else {
      answer.groupState = "Dead"
      if version >= 6 {
        answer.errorCode = ErrorCode.groupIdNotFound.rawValue
        answer.errorMessage = isOfOtherKind ? "Group \(id) is not a classic group." : "Group \(id) not found."
      }
      return answer
    }
    let isStable = group.state == .stable
    answer.groupState = group.state.rawValue
    answer.protocolType = group.protocolType ?? ""
    answer.protocolData = isStable ? group.protocolName ?? "" : ""
    answer.members = group.sortedMembers.map { member in
      var entry = DescribeGroupsResponse.DescribedGroupMember()
      entry.memberId = member.id
      entry.groupInstanceId = member.instanceID
      entry.clientId = member.clientID
      entry.clientHost = member.clientHost
      if isStable {
        entry.memberMetadata = member.metadata(for: group.protocolName)
        entry.memberAssignment = member.assignment
      }
      return entry
    }
    return answer
  }

  /// Lists those of the groups that are visible and match the filters, which ignore case.
  func list(_ request: ListGroupsRequest, among ids: [String]) -> ListGroupsResponse {
    var response = ListGroupsResponse()
    let types = Set(request.typesFilter.map { $0.lowercased() })
    let states = Set(request.statesFilter.map { $0.lowercased() })
    for id in ids {
      guard let group = groups[id], group.isKnown else { continue }
      var entry = ListGroupsResponse.ListedGroup()
      entry.groupId = group.id
      entry.protocolType = group.protocolType ?? ""
      entry.groupState = group.share?.state ?? group.consumer?.state.rawValue ?? group.classic.state.rawValue
      entry.groupType = group.share != nil ? "share" : group.consumer != nil ? "consumer" : "classic"
      guard types.isEmpty || types.contains(entry.groupType) else { continue }
      if states.isEmpty || states.contains(entry.groupState.lowercased()) { response.groups.append(entry) }
    }
    return response
  }
}
