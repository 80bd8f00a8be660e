import Primitives
import Wire

extension GroupShard {
  mutating func syncGroup(
    _ token: RequestToken, _ request: SyncGroupRequest, at time: Moment, into effects: inout [GroupEffect]
  ) {
    var group = take(request.groupId) ?? Group(id: request.groupId)
    syncGroup(token, request, &group.classic, at: time, into: &effects)
    keep(group)
  }

  private mutating func syncGroup(
    _ token: RequestToken, _ request: SyncGroupRequest, _ group: inout ClassicGroup, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    func refuse(_ code: ErrorCode) { effects.append(.reply(token, .syncGroup(.refusal(code)))) }
    let memberID = request.memberId
    if let code = group.validate(memberID, instanceID: request.groupInstanceId) {
      refuse(code)
    } else if request.generationId != group.generation {
      refuse(.illegalGeneration)
    } else if request.protocolType.map({ $0 != group.protocolType }) ?? false
      || request.protocolName.map({ $0 != group.protocolName }) ?? false
    {
      refuse(.inconsistentGroupProtocol)
    } else {
      switch group.state {
      case .empty: refuse(.unknownMemberId)
      case .preparingRebalance: refuse(.rebalanceInProgress)
      case .completingRebalance: awaitAssignment(token, request, &group, at: time, into: &effects)
      case .stable:
        group.syncReceived(from: memberID)
        effects.append(.reply(token, .syncGroup(group.syncResponse(for: memberID))))
      }
    }
  }

  private mutating func awaitAssignment(
    _ token: RequestToken, _ request: SyncGroupRequest, _ group: inout ClassicGroup, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    let memberID = request.memberId
    if let superseded = group.members[memberID]?.syncToken {
      effects.append(.reply(superseded, .syncGroup(.refusal(.rebalanceInProgress))))
    }
    group.update(memberID) { $0.syncToken = token }
    group.syncReceived(from: memberID)
    // There is one assignment for each generation. If the leader sends SyncGroup again before the first one is
    // replicated, it waits like the other members.
    guard group.leader == memberID, group.assignmentAppend == nil else { return }
    var assignments: [String: [UInt8]] = [:]
    for entry in request.assignments where group.members[entry.memberId] != nil {
      assignments[entry.memberId] = entry.assignment
    }
    group.assignmentAppend = append(
      [.metadata(group.metadata { assignments[$0.id] ?? [] })], to: group.id,
      for: .assignment(generation: group.generation), at: time, into: &effects)
  }

  /// The assignment is replicated, so send it to the members.
  mutating func assignmentStored(
    _ group: inout ClassicGroup, generation: Int32, append token: AppendToken, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    guard group.state == .completingRebalance, group.generation == generation, group.assignmentAppend == token,
      let stored = group.stored
    else { return }
    group.assignmentAppend = nil
    for member in stored.members { group.update(member.memberId) { $0.assignment = member.assignment } }
    group.state = .stable
    group.stateTimestamp = stored.currentStateTimestamp
    var response = group.syncResponse(for: "")
    group.updateAll { member in
      guard let token = member.syncToken else { return }
      member.syncToken = nil
      member.sessionDeadline = time.now + member.sessionTimeout
      response.assignment = member.assignment
      effects.append(.reply(token, .syncGroup(response)))
    }
  }

  mutating func assignmentFailed(
    _ group: inout ClassicGroup, generation: Int32, append token: AppendToken, _ code: ErrorCode, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    guard group.state == .completingRebalance, group.generation == generation, group.assignmentAppend == token
    else { return }
    failSyncs(&group, code, at: time, into: &effects)
    _ = prepareRebalance(&group, at: time, into: &effects)
  }

  func failSyncs(
    _ group: inout ClassicGroup, _ code: ErrorCode, at time: Moment, into effects: inout [GroupEffect]
  ) {
    group.updateAll { member in
      member.assignment = []
      guard let token = member.syncToken else { return }
      member.syncToken = nil
      member.sessionDeadline = time.now + member.sessionTimeout
      effects.append(.reply(token, .syncGroup(.refusal(code))))
    }
  }
}

extension ClassicGroup {
  mutating func syncReceived(from memberID: String) {
    pendingSync.remove(memberID)
    if pendingSync.isEmpty { syncDeadline = nil }
  }

  func syncResponse(for memberID: String) -> SyncGroupResponse {
    var response = SyncGroupResponse()
    response.protocolType = protocolType
    response.protocolName = protocolName
    response.assignment = members[memberID]?.assignment ?? []
    return response
  }
}
