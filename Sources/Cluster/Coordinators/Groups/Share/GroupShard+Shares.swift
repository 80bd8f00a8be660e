import Primitives
import Wire

/// The members of share groups. `GroupShard+ShareErrands.swift` has what concerns their stored positions.
extension GroupShard {
  mutating func serve(
    _ request: ShareRequest, _ asked: Group.DeferredRequest, at time: Moment, into effects: inout [GroupEffect]
  ) {
    var group = take(request.group) ?? Group(id: request.group)
    do throws(MemberRefusal) {
      switch request.action {
      case .heartbeat(let heartbeat): try self.heartbeat(heartbeat, asked, &group, at: time, into: &effects)
      case .describe: effects.append(.reply(asked.token, .share(.described(try describe(share: group)))))
      case .partitions: effects.append(.reply(asked.token, .share(partitions(of: group.share ?? ShareGroup()))))
      case .reset, .initialize, .forget: try beginOrder(asked, &group, at: time, into: &effects)
      case .errandEnded(let errand, let failures):
        effects.append(.reply(asked.token, .share(.changed(failures: failures, unknownTopics: []))))
        endErrand(errand, failures: failures, &group, at: time, into: &effects)
      }
    } catch {
      effects.append(.reply(asked.token, .share(request.refusal(error.code, error.message))))
    }
    keep(group)
  }

  private func partitions(of group: ShareGroup) -> ShareResponse {
    let topics = group.topics.filter { facts.name(of: $0.key) != nil && !$0.value.isDeleting }
    let added = topics.map { id, topic in
      let all = 0..<Int32(facts.topic(named: topic.name)?.partitionCount ?? 0)
      return (id, all.filter { !topic.initialized.contains($0) && !topic.initializing.contains($0) })
    }
    return .partitions(Set(topics: topics.map { ($0.key, Array($0.value.initialized)) }), added: Set(topics: added))
  }

  /// Throws unless the id belongs to a share group, or is free and `mayBeNew`.
  func checkIsShare(_ group: Group, mayBeNew: Bool) throws(MemberRefusal) {
    guard group.share == nil else { return }
    guard !group.isKnown, openAppends[group.id] == nil else {
      throw MemberRefusal(.groupIdNotFound, "Group \(group.id) is not a share group.")
    }
    guard mayBeNew else { throw MemberRefusal(.groupIdNotFound, "Group \(group.id) not found.") }
  }

  private mutating func heartbeat(
    _ request: ShareGroupHeartbeatRequest, _ asked: Group.DeferredRequest, _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) throws(MemberRefusal) {
    try request.check()
    try checkIsShare(group, mayBeNew: request.memberEpoch == 0)
    guard group.errands.order?.request.needsEmptyGroup != true else {
      throw MemberRefusal(.coordinatorLoadInProgress, "The group's positions are being changed. Try again.")
    }
    var revision = ShareRevision(of: group, in: self)
    try revision.admit(request, asked.context, mostMembers: configuration.share.maxSize)
    revision.finish(at: time)
    let response = revision.respond(to: request, pace: configuration.share.pace(facts.settings(ofGroup: group.id)))
    store(
      revision, answering: [Answer(asked: asked, response: .share(.heartbeat(response)))], &group, at: time,
      into: &effects)
  }

  /// Appends a revision's records, and goes on once they are replicated. Without records, it goes on at once.
  mutating func store(
    _ revision: ShareRevision, answering answers: [Answer], _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    guard !revision.changes.isEmpty else { return shareRevisionStored([], answers, &group, at: time, into: &effects) }
    group.revision = append(revision.changes, to: group.id, for: .revision(answers), at: time, into: &effects)
  }

  /// The revision's records are replicated and applied.
  mutating func shareRevisionStored(
    _ changes: [StoredChange], _ answers: [Answer], _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    group.revision = nil
    let timeout = configuration.share.sessionTimeout(facts.settings(ofGroup: group.id))
    for case .share(.subscription(let id, let value)) in changes {
      group.sessions.setDeadline(value.map { _ in time.now + timeout }, of: id)
    }
    for answer in answers {
      effects.append(.reply(answer.asked.token, answer.response))
      guard case .share(.heartbeat(let response)) = answer.response, let id = response.memberId,
        group.share?.members[id] != nil
      else { continue }
      group.sessions.setDeadline(time.now + timeout, of: id)
    }
    beginErrand(&group, at: time, into: &effects)
  }

  func restartShareSessions(_ group: inout Group, at time: Moment) {
    let deadline = time.now + configuration.share.sessionTimeout(facts.settings(ofGroup: group.id))
    for id in group.share?.members.keys.sorted() ?? [] { group.sessions.setDeadline(deadline, of: id) }
  }

  /// Removes these members, and the topics that were deleted. Then it takes up what a failure has left undone.
  mutating func tidyShareGroup(
    _ group: inout Group, removing members: [String] = [], at time: Moment, into effects: inout [GroupEffect]
  ) {
    guard !group.isBusy else { return }
    var revision = ShareRevision(of: group, in: self)
    for id in members { revision.remove(id) }
    revision.finish(at: time)
    store(revision, answering: [], &group, at: time, into: &effects)
  }

  private func describe(share whole: Group) throws(MemberRefusal) -> ShareGroupDescribeResponse.DescribedGroup {
    guard !whole.id.isEmpty else { throw MemberRefusal(.invalidGroupId) }
    try checkIsShare(whole, mayBeNew: false)
    let group = whole.share ?? ShareGroup()
    var answer = ShareGroupDescribeResponse.DescribedGroup()
    answer.groupId = whole.id
    answer.groupState = group.state
    answer.groupEpoch = group.epoch
    answer.assignmentEpoch = group.targetEpoch
    answer.assignorName = "simple"
    answer.members = group.members.sorted { $0.key < $1.key }.map { id, member in
      var entry = ShareGroupDescribeResponse.Member()
      entry.memberId = id
      entry.rackId = member.subscription?.rackId
      entry.memberEpoch = member.progress?.epoch ?? 0
      entry.clientId = member.subscription?.clientId ?? ""
      entry.clientHost = member.subscription?.clientHost ?? ""
      entry.subscribedTopicNames = member.topics
      entry.assignment.topicPartitions = described(member.progress?.assigned ?? [])
      return entry
    }
    return answer
  }
}

extension GroupRequest {
  /// The error for a request of another kind of group, if its id belongs to a share group. Nil if it is allowed.
  var refusalByShareGroup: ErrorCode? {
    switch self {
    case .joinGroup: .inconsistentGroupProtocol
    case .syncGroup, .heartbeat: .unknownMemberId
    case .consumerHeartbeat, .offsetCommit, .offsetDelete: .groupIdNotFound
    default: nil
    }
  }
}
