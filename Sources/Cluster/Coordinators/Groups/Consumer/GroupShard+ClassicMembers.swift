import Primitives
import Wire

/// Requests of the classic protocol to a consumer group. A member's generation is its epoch, and it is asked to join
/// again whenever it can take a step towards its target.
extension GroupShard {
  mutating func serveClassicMember(
    _ asked: Group.DeferredRequest, of id: String, at time: Moment, into effects: inout [GroupEffect]
  ) {
    guard var group = take(id) else { return }
    do throws(MemberRefusal) {
      switch asked.request {
      case .joinGroup(let request): try join(request, asked, &group, at: time, into: &effects)
      case .syncGroup(let request): effects.append(.reply(asked.token, .syncGroup(try sync(request, &group, at: time))))
      case .heartbeat(let request):
        let member = try classicMember(
          request.memberId, request.groupInstanceId, request.generationId, &group, at: time)
        if group.consumer?.hasNextStep(member) == true { throw rejoin(request.memberId, member, &group, at: time) }
        effects.append(.reply(asked.token, .heartbeat(HeartbeatResponse())))
      case .leaveGroup(let request):
        var revision = Revision(of: group, in: self, at: time)
        let results = request.leavers(version: asked.context.version).map {
          LeaveGroupResponse.MemberResponse($0, revision.leave($0))
        }
        revision.retarget(checksTopics: false)
        let response = LeaveGroupResponse(results, version: asked.context.version)
        store(revision, answering: [Answer(asked: asked, response: .leaveGroup(response))], &group, into: &effects)
      default: break
      }
    } catch {
      effects.append(asked.refusal(error.code))
    }
    keep(group)
  }

  private mutating func join(
    _ request: JoinGroupRequest, _ asked: Group.DeferredRequest, _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) throws(MemberRefusal) {
    let join = Join(token: asked.token, request: request, context: asked.context)
    if let code = refusal(of: join) { throw MemberRefusal(code) }
    var revision = Revision(of: group, in: self, at: time)
    let isNew = request.memberId.isEmpty
    guard group.hasMembers else {
      guard isNew else { throw MemberRefusal(.unknownMemberId) }
      // An empty group takes the protocol of its next member.
      revision.replaceGroup(by: .newGroup(at: time))
      group.deferred.insert(asked, at: 0)
      return store(revision, answering: [], &group, into: &effects)
    }
    let memberID = isNew ? newMemberID(for: join) : request.memberId
    let response = try revision.join(GroupMember(memberID, join), isNew: isNew, protocolType: request.protocolType)
    if isNew, request.groupInstanceId == nil, asked.context.version >= 4 {
      return effects.append(.reply(asked.token, .joinGroup(.refusal(.memberIdRequired, memberID: memberID))))
    }
    store(revision, answering: [Answer(asked: asked, response: .joinGroup(response))], &group, into: &effects)
  }

  private func sync(_ request: SyncGroupRequest, _ group: inout Group, at time: Moment) throws(MemberRefusal)
    -> SyncGroupResponse
  {
    let member = try classicMember(request.memberId, request.groupInstanceId, request.generationId, &group, at: time)
    var response = SyncGroupResponse()
    response.protocolType = ClassicGroup.consumerProtocolType
    response.protocolName = member.classic?.supportedProtocols.first?.name
    if member.progress.epoch != group.consumer?.epoch, member.progress.state != .unrevoked {
      throw rejoin(request.memberId, member, &group, at: time)
    }
    guard request.protocolType ?? response.protocolType == response.protocolType,
      request.protocolName ?? response.protocolName == response.protocolName
    else { throw MemberRefusal(.inconsistentGroupProtocol) }
    group.sessions.endDuty(request.memberId)
    response.assignment = member.classicAssignment(facts)
    return response
  }

  /// Checks the sender of a Heartbeat or SyncGroup, and starts its session anew.
  private func classicMember(
    _ id: String, _ instanceID: String?, _ generation: Int32, _ group: inout Group, at time: Moment
  ) throws(MemberRefusal) -> ConsumerMember {
    guard let member = try group.consumer?.member(id, instanceID: instanceID), member.classic != nil else {
      throw MemberRefusal(.unknownMemberId)
    }
    guard member.progress.epoch == generation else { throw MemberRefusal(.illegalGeneration) }
    group.sessions.restart(id, member, timeout: sessionTimeout(of: group.id), at: time.now)
    return member
  }

  private func rejoin(_ id: String, _ member: ConsumerMember, _ group: inout Group, at time: Moment) -> MemberRefusal {
    group.sessions.beginDuty(id, member, at: time.now)
    return MemberRefusal(.rebalanceInProgress)
  }

  /// Without members of the new protocol, only these heartbeats could notice that a topic has changed.
  mutating func followTopics(of id: String, at time: Moment, into effects: inout [GroupEffect]) {
    guard groups[id]?.sessions.checkedFacts != facts.version, groups[id]?.revision == nil, groups[id]?.consumer != nil,
      var group = take(id)
    else { return }
    var revision = Revision(of: group, in: self, at: time)
    revision.retarget(checksTopics: true)
    group.sessions.checkedFacts = facts.version
    store(revision, answering: [], &group, into: &effects)
    keep(group)
  }
}

extension ConsumerGroup {
  /// A member that waits for partitions joins again when all of them are free.
  fileprivate func hasNextStep(_ member: ConsumerMember) -> Bool {
    let progress = member.progress
    if progress.epoch != epoch || progress.state == .unrevoked { return true }
    return progress.state == .unreleased
      && member.target.allSatisfy { progress.assigned[$0] != nil || owners[$0] == nil }
  }
}
