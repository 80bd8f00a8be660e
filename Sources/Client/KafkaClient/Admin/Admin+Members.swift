import Primitives
import Wire

extension Admin {
  /// The members of a group of the classic protocol, without their partitions. Asks only the group's coordinator.
  package func members(
    of group: String, timeout: Duration
  ) async throws(BrokerError) -> (coordinator: Int32, members: [GroupDescription.Member]) {
    let (id, address) = try await coordinator(of: group, timeout: timeout)
    let connection = try await broker.connect(to: address)
    var request = DescribeGroupsRequest()
    request.groups = [group]
    guard let found = try await connection.send(request, timeout: timeout).groups.first,
      found.errorCode != ErrorCode.groupIdNotFound.rawValue
    else { return (id, []) }
    try BrokerError.check(found.errorCode, found.errorMessage)
    let members = found.members.map {
      GroupDescription.Member(
        id: $0.memberId, instanceID: $0.groupInstanceId, clientID: $0.clientId, host: $0.clientHost)
    }
    return (id, members)
  }

  /// Ends the session of a static member at once. Does nothing if the group has no such member.
  package func remove(instance: String, from group: String, timeout: Duration) async throws(BrokerError) {
    let connection = try await broker.connect(to: coordinator(of: group, timeout: timeout).1)
    var (request, member) = (LeaveGroupRequest(), LeaveGroupRequest.MemberIdentity())
    member.groupInstanceId = instance
    (request.groupId, request.members) = (group, [member])
    let response = try await connection.send(request, timeout: timeout)
    guard response.errorCode != ErrorCode.unknownMemberId.rawValue else { return }
    try BrokerError.check(response.errorCode, nil)
  }
}
