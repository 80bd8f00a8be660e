import Primitives
import Wire

extension Revision {
  /// A heartbeat that has changed its member, and still needs its response.
  struct Admitted {
    var memberID: String
    var epoch: Int32
    var owned: Set<TopicIDPartition>?
    /// Whether the member has sent all it knows, as it does at first and after an error.
    var isComplete = false
  }

  /// Checks a heartbeat against the group, and applies what it says about its member.
  mutating func admit(
    _ request: ConsumerGroupHeartbeatRequest, _ context: GroupRequestContext, matched: MatchedTopics?
  ) throws(MemberRefusal) -> Admitted {
    let memberID = request.memberId
    var admitted = Admitted(memberID: memberID, epoch: request.memberEpoch)
    admitted.owned = request.topicPartitions.map { Set(topics: $0.lazy.map { ($0.topicId, $0.partitions) }) }
    var previous: String?
    if request.memberEpoch == 0 {
      previous = try memberToReplace(by: request)
    } else {
      let member = try group.member(memberID, instanceID: request.instanceId)
      if request.memberEpoch < 0 {
        leave(memberID, member, isComingBack: request.memberEpoch == ConsumerMember.Progress.awayEpoch)
        return admitted
      }
      try member.progress.check(epoch: request.memberEpoch, owned: admitted.owned)
    }
    var subscription = group.members[previous ?? memberID]?.subscription ?? .blank
    subscription.update(with: request, context)
    let matches = matched.flatMap { $0.expression == subscription.expression ? change(for: $0) : nil }
    if let matches, let matched {
      try reserveRoom(
        for: matches, replacing: .matches(expression: matched.expression, group.matches[matched.expression]))
    }
    try subscribe(memberID, to: subscription, replacing: previous)
    if let matches {
      write(matches)
      isTargetOutdated = true
    }
    admitted.isComplete =
      request.rebalanceTimeoutMs != -1 && admitted.owned != nil
      && (request.subscribedTopicNames != nil || request.subscribedTopicRegex != nil)
    return admitted
  }

  /// The member whose place a static member takes. That one must have left, unless it speaks the classic protocol.
  private func memberToReplace(by request: ConsumerGroupHeartbeatRequest) throws(MemberRefusal) -> String? {
    guard let instance = request.instanceId, let id = group.staticMembers[instance], id != request.memberId,
      let member = group.members[id]
    else { return nil }
    guard member.progress.epoch == ConsumerMember.Progress.awayEpoch || member.classic != nil else {
      throw MemberRefusal(
        .unreleasedInstanceId,
        "Member \(id) still uses instance id \(instance). Stop it, or wait for the end of its session.")
    }
    return id
  }

  /// A static member that comes back keeps its partitions until its session ends.
  private mutating func leave(_ id: String, _ member: ConsumerMember, isComingBack: Bool) {
    guard isComingBack else { return remove(id) }
    var away = member.progress
    (away.epoch, away.assigned, away.revoking) = (
      ConsumerMember.Progress.awayEpoch, away.assigned.mapValues { _ in 0 }, [:]
    )
    away.state = .stable
    write(.progress(member: id, away))
  }

  /// Nil if the group has these topics already.
  private func change(for matched: MatchedTopics) -> ConsumerChange? {
    guard group.matches[matched.expression]?.topics != matched.topics else { return nil }
    var value = ConsumerGroupRegularExpressionValue()
    value.topics = matched.topics
    value.timestamp = time.wallClockMs
    return .matches(expression: matched.expression, value)
  }

  /// Takes the member's next step, and tells it the result. Call it after `retarget`.
  mutating func respond(to admitted: Admitted, pace: HeartbeatPace) -> ConsumerGroupHeartbeatResponse {
    var response = ConsumerGroupHeartbeatResponse()
    response.memberId = admitted.memberID
    response.memberEpoch = admitted.epoch
    guard admitted.epoch >= 0 else { return response }
    // A later request of this revision may have ended its membership.
    guard let before = group.members[admitted.memberID]?.progress, before.epoch >= 0 || admitted.epoch == 0 else {
      return ConsumerGroupHeartbeatResponse(.unknownMemberId)
    }
    reconcile(admitted.memberID, owned: admitted.owned)
    let after = group.members[admitted.memberID]?.progress ?? before
    response.memberEpoch = after.epoch
    response.heartbeatIntervalMs = after.state == .unreleased ? pace.waitingMs : pace.usualMs
    if admitted.isComplete || admitted.epoch != before.epoch || after.assigned != before.assigned {
      var assignment = ConsumerGroupHeartbeatResponse.Assignment()
      assignment.topicPartitions = after.assigned.keys.byTopicID { id, indexes in
        var row = ConsumerGroupHeartbeatResponse.TopicPartitions()
        row.topicId = id
        row.partitions = indexes
        return row
      }
      response.assignment = assignment
    }
    return response
  }
}

extension ConsumerMember.Progress {
  /// The previous epoch is accepted too, because the response with the current one may have been lost.
  fileprivate func check(epoch received: Int32, owned: Set<TopicIDPartition>?) throws(MemberRefusal) {
    if received == epoch { return }
    if received < epoch, received == previousEpoch, owned?.allSatisfy({ assigned[$0] ?? revoking[$0] != nil }) == true {
      return
    }
    throw MemberRefusal(
      .fencedMemberEpoch,
      "The member's epoch is \(epoch), not \(received). It must give up its partitions and join again.")
  }
}

extension ConsumerGroupMemberMetadataValue {
  /// A heartbeat has only the fields that have changed. The first one has all.
  fileprivate mutating func update(with request: ConsumerGroupHeartbeatRequest, _ context: GroupRequestContext) {
    if request.memberEpoch == 0 { self = .blank }
    instanceId = request.instanceId ?? instanceId
    rackId = request.rackId ?? rackId
    serverAssignor = request.serverAssignor ?? serverAssignor
    subscribedTopicRegex = request.subscribedTopicRegex ?? subscribedTopicRegex
    if request.rebalanceTimeoutMs != -1 { rebalanceTimeoutMs = request.rebalanceTimeoutMs }
    if let names = request.subscribedTopicNames { subscribedTopicNames = Set(names).sorted() }
    clientId = context.clientID
    clientHost = context.clientHost
    classicMemberMetadata = nil
  }
}

extension ConsumerGroupHeartbeatRequest {
  /// Throws if the request is wrong whatever its group's state is.
  func check(version: Int16, assignors: [Assignor]) throws(MemberRefusal) {
    func require(_ isRight: Bool, _ message: String) throws(MemberRefusal) {
      if !isRight { throw MemberRefusal(.invalidRequest, message) }
    }
    // Before version 1, the coordinator chooses the id of a new member.
    let ownID = version >= 1 || memberEpoch != 0 ? memberId : nil
    for (field, text) in [("MemberId", ownID), ("GroupId", groupId), ("InstanceId", instanceId), ("RackId", rackId)] {
      try require(text?.utf8.contains { $0 > 32 } != false, "\(field) can't be empty.")
    }
    let texts = [memberId, groupId, instanceId ?? "", rackId ?? "", subscribedTopicRegex ?? ""]
    try require((texts + (subscribedTopicNames ?? [])).allSatisfy(isStorable), "A name has more than 32767 bytes.")
    try require(memberId.utf8.count <= 1000, "MemberId has more than 1000 bytes.")
    try require(memberEpoch >= ConsumerMember.Progress.awayEpoch, "MemberEpoch is invalid.")
    try require(memberEpoch != ConsumerMember.Progress.awayEpoch || instanceId != nil, "InstanceId can't be null.")
    if memberEpoch == 0 {
      try require(rebalanceTimeoutMs != -1, "The first request needs RebalanceTimeoutMs.")
      try require(topicPartitions?.isEmpty == true, "The first request needs an empty list of TopicPartitions.")
      try require(
        subscribedTopicNames != nil || subscribedTopicRegex != nil,
        "The first request needs SubscribedTopicNames or SubscribedTopicRegex.")
    }
    if let serverAssignor, !assignors.contains(where: { $0.rawValue == serverAssignor }) {
      let names = assignors.map(\.rawValue).joined(separator: ", ")
      throw MemberRefusal(
        .unsupportedAssignor, "ServerAssignor \(serverAssignor) is not supported. Supported assignors: \(names).")
    }
  }
}
