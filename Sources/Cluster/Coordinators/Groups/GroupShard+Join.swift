import Primitives
import Wire

extension GroupShard {
  mutating func joinGroup(
    _ token: RequestToken, _ request: JoinGroupRequest, _ context: GroupRequestContext, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    func refuse(_ code: ErrorCode) {
      effects.append(.reply(token, .joinGroup(.refusal(code, memberID: request.memberId))))
    }
    let join = Join(token: token, request: request, context: context)
    if let code = refusal(of: join) { return refuse(code) }

    let existing = take(request.groupId)
    let isNewGroup = existing?.isKnown != true
    if isNewGroup, !request.memberId.isEmpty {
      // Only a member without an id may create a group.
      if let existing { keep(existing) }
      return refuse(.unknownMemberId)
    }
    var group = existing ?? Group(id: request.groupId)
    let before = nextAppendToken
    if !hasRoom(for: request.memberId, in: group.classic) {
      refuse(.groupMaxSizeReached)
      if group.classic.removePendingMember(request.memberId) {
        completeJoinIfAllJoined(&group.classic, at: time, into: &effects)
      }
    } else if let code = growthRefusal(join, of: group, isNew: isNewGroup) {
      refuse(code)
    } else if !group.classic.supports(request.protocolType, [SupportedProtocol](request)) {
      refuse(.inconsistentGroupProtocol)
    } else if request.memberId.isEmpty {
      joinWithoutID(join, &group.classic, at: time, into: &effects)
    } else if request.groupInstanceId == nil, group.classic.removePendingMember(request.memberId) {
      // Only dynamic members have to join twice. With an instance id, there could be two members of that instance.
      addMember(request.memberId, join, to: &group.classic, at: time, into: &effects)
    } else if let code = group.classic.validate(request.memberId, instanceID: request.groupInstanceId) {
      refuse(code)
    } else {
      rejoin(join, &group.classic, at: time, into: &effects)
    }
    if isNewGroup, group.isKnown, before == nextAppendToken {
      // Like Kafka, first write an empty group, so that the next coordinator knows it too.
      append([.metadata(.newGroup(at: time))], to: group.id, for: .creation, at: time, into: &effects)
    }
    keep(group)
  }

  struct Join {
    var token: RequestToken
    var request: JoinGroupRequest
    var context: GroupRequestContext

    /// Version 0 has no rebalance timeout. The session timeout is used instead.
    var rebalanceTimeoutMs: Int32 {
      context.version >= 1 ? max(0, request.rebalanceTimeoutMs) : request.sessionTimeoutMs
    }
  }

  /// Why no group would accept this request. Nil if one may.
  func refusal(of join: Join) -> ErrorCode? {
    guard join.request.isStorable, isStorable(join.context.clientID), isStorable(join.context.clientHost) else {
      return .invalidRequest
    }
    let least = configuration.groupMinSessionTimeoutMs
    let allowed = least...max(least, configuration.groupMaxSessionTimeoutMs)
    return allowed.contains(join.request.sessionTimeoutMs) ? nil : .invalidSessionTimeout
  }

  mutating func newMemberID(for join: Join) -> String {
    "\(join.request.groupInstanceId ?? join.context.clientID)-\(UUID128.random(using: &random).javaText)"
  }

  private func hasRoom(for memberID: String, in group: ClassicGroup) -> Bool {
    let limit = Int(configuration.groupMaxSize)
    switch group.state {
    case .empty: return true
    case .preparingRebalance:
      return group.members[memberID]?.joinToken != nil || group.awaitingJoinCount < limit
    case .completingRebalance, .stable:
      return group.members[memberID] != nil || group.members.count < limit
    }
  }

  /// Why the group would become too large with this member. Nil if it would not.
  private func growthRefusal(_ join: Join, of whole: Group, isNew: Bool) -> ErrorCode? {
    let (request, group) = (join.request, whole.classic)
    let returns = request.groupInstanceId.map { group.staticMembers[$0] != nil } ?? false
    if group.members.count >= budget.members, group.members[request.memberId] == nil, !returns {
      return .groupMaxSizeReached
    }
    let brought =
      500 + [SupportedProtocol](request).heldBytes + 2 * join.context.clientID.utf8.count
      + 2 * (request.groupInstanceId?.utf8.count ?? 0)
    let growth = brought - (group.members[request.memberId]?.heldBytes ?? 0)
    guard growth > 0 else { return nil }
    if whole.heldBytes + growth > budget.group { return .groupMaxSizeReached }
    return growth > (isNew ? budget.roomForNewGroups : budget.room) ? .coordinatorNotAvailable : nil
  }

  private mutating func joinWithoutID(
    _ join: Join, _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) {
    let request = join.request
    let memberID = newMemberID(for: join)
    if let instanceID = request.groupInstanceId {
      if let previous = group.staticMembers[instanceID] {
        replaceStaticMember(previous, with: memberID, join, &group, at: time, into: &effects)
      } else {
        addMember(memberID, join, to: &group, at: time, into: &effects)
      }
    } else if join.context.version >= 4 {
      // KIP-394: if a new member never gets its first response, it would stay in the group unused. So it must join
      // again with the id that it gets here.
      let deadline = time.now + .milliseconds(Int64(request.sessionTimeoutMs))
      group.addPendingMember(memberID, until: deadline)
      effects.append(.reply(join.token, .joinGroup(.refusal(.memberIdRequired, memberID: memberID))))
    } else {
      addMember(memberID, join, to: &group, at: time, into: &effects)
    }
  }

  private mutating func addMember(
    _ memberID: String, _ join: Join, to group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) {
    let request = join.request
    if group.members.isEmpty { group.protocolType = request.protocolType }
    let deadline = time.now + .milliseconds(Int64(configuration.newMemberJoinTimeoutMs))
    var member = GroupMember(memberID, join)
    (member.joinToken, member.sessionDeadline) = (join.token, deadline)
    group.add(member)
    group.schedule(deadline)
    group.initialDelay?.newMemberAdded = true
    rebalance(&group, at: time, into: &effects)
  }

  /// A known member sends JoinGroup again.
  private mutating func rejoin(
    _ join: Join, _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) {
    let memberID = join.request.memberId
    let isUnchanged = group.members[memberID]?.protocols == [SupportedProtocol](join.request)
    // During a rebalance the leader may be unknown, and looking for it among thousands of members takes long.
    let isLeader = group.state != .preparingRebalance && group.leader == memberID
    switch group.state {
    case .completingRebalance where isUnchanged:
      // The member may have missed the response, so send the same one again.
      effects.append(.reply(join.token, .joinGroup(group.joinResponse(for: memberID, withMembers: isLeader))))
    case .stable where isUnchanged && !isLeader:
      effects.append(.reply(join.token, .joinGroup(group.joinResponse(for: memberID, withMembers: false))))
    case .preparingRebalance, .completingRebalance, .stable:
      updateMember(memberID, join, &group, into: &effects)
      rebalance(&group, at: time, into: &effects)
    case .empty:
      effects.append(.reply(join.token, .joinGroup(.refusal(.unknownMemberId, memberID: memberID))))
    }
  }

  mutating func updateMember(
    _ memberID: String, _ join: Join, _ group: inout ClassicGroup, into effects: inout [GroupEffect]
  ) {
    group.update(memberID) { member in
      member.protocols = [SupportedProtocol](join.request)
      member.rebalanceTimeoutMs = join.rebalanceTimeoutMs
      member.sessionTimeoutMs = join.request.sessionTimeoutMs
      member.clientID = join.context.clientID
      member.clientHost = join.context.clientHost
    }
    if let superseded = group.setJoinToken(join.token, of: memberID) {
      // The client sent a second request, so it has given up on the first one.
      effects.append(.reply(superseded, .joinGroup(.refusal(.rebalanceInProgress, memberID: memberID))))
    }
  }
}

extension JoinGroupRequest {
  /// Whether all strings fit into a stored group. A generated member id is 37 bytes longer than the client id or
  /// instance id it starts with.
  var isStorable: Bool {
    Groups.isStorable(memberId) && Groups.isStorable(protocolType)
      && protocols.allSatisfy { Groups.isStorable($0.name) }
      && (groupInstanceId?.utf8.count ?? 0) <= Int(Int16.max) - 37
  }
}

extension GroupMetadataValue {
  /// The first record that Kafka writes for a new group.
  static func newGroup(at time: Moment) -> Self {
    var value = Self()
    value.protocol = nil
    value.leader = nil
    value.currentStateTimestamp = time.wallClockMs
    return value
  }
}

extension UUID128 {
  /// The format of Java's `UUID.toString`: 8-4-4-4-12 hexadecimal digits.
  var javaText: String {
    let digits = hex(high) + hex(low)
    var text = ""
    for (index, digit) in digits.enumerated() {
      if [8, 12, 16, 20].contains(index) { text.append("-") }
      text.append(digit)
    }
    return text
  }

  private func hex(_ word: UInt64) -> String {
    let digits = String(word, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
  }
}
