import Primitives
import Wire

extension GroupShard {
  /// A response that waits for its revision.
  struct Answer: Sendable {
    var asked: Group.DeferredRequest
    var response: GroupResponse
  }

  /// Handles heartbeats of one group in one revision. Those that do not fit wait for the next.
  mutating func consumerHeartbeats(
    _ requests: [Group.DeferredRequest], of id: String, at time: Moment, into effects: inout [GroupEffect]
  ) {
    var group = take(id) ?? Group(id: id)
    var revision = Revision(of: group, in: self, at: time)
    var admitted: [(asked: Group.DeferredRequest, Revision.Admitted)] = []
    var rest = requests[...]
    while admitted.isEmpty || !revision.isFull, let asked = rest.popFirst() {
      guard case .consumerHeartbeat(var request, let matched) = asked.request else { continue }
      let isFirst = group.consumer == nil && admitted.isEmpty
      do throws(MemberRefusal) {
        try request.check(version: asked.context.version, assignors: configuration.consumer.assignors)
        if request.memberId.isEmpty { request.memberId = "\(UUID128.random(using: &random))" }
        if isFirst { try create(group, for: request, in: &revision) }
        admitted.append((asked, try revision.admit(request, asked.context, matched: matched)))
        if let matched { group.sessions.checkedExpressions[matched.expression] = matched.version }
      } catch {
        if isFirst { revision = Revision(of: group, in: self, at: time) }
        var response = ConsumerGroupHeartbeatResponse(error.code)
        response.errorMessage = error.message
        effects.append(.reply(asked.token, .consumerHeartbeat(response)))
      }
    }
    group.deferred.insert(contentsOf: rest, at: 0)
    guard !admitted.isEmpty else { return keep(group) }
    revision.retarget(checksTopics: group.sessions.checkedFacts != facts.version)
    group.sessions.checkedFacts = facts.version
    let pace = configuration.consumer.pace(
      facts.settings(ofGroup: id), members: consumerMembers + revision.group.members.count)
    let answers = admitted.map { Answer(asked: $0, response: .consumerHeartbeat(revision.respond(to: $1, pace: pace))) }
    store(revision, answering: answers, &group, into: &effects)
    keep(group)
  }

  /// Makes a consumer group of a group that is new or classic.
  private func create(
    _ group: Group, for request: ConsumerGroupHeartbeatRequest, in revision: inout Revision
  ) throws(MemberRefusal) {
    guard group.share == nil else {
      throw MemberRefusal(.groupIdNotFound, "Group \(group.id) is not a consumer group.")
    }
    guard request.memberEpoch == 0 else {
      // The group may have become classic when this member was removed. Then the member can join again.
      let code: ErrorCode = request.memberEpoch > 0 && group.hasMembers ? .unknownMemberId : .groupIdNotFound
      throw MemberRefusal(code, "Consumer group \(group.id) not found.")
    }
    for token in openAppends[group.id] ?? [] {
      guard case .metadata = appends[token]?.changes.first else { continue }
      throw MemberRefusal(.coordinatorLoadInProgress, "The classic group is being stored. Try again.")
    }
    try revision.upgrade(group.classic)
  }

  /// Appends a revision's records, and answers once they are replicated. Without records, it answers at once.
  mutating func store(
    _ revision: consuming Revision, answering answers: [Answer], _ group: inout Group, into effects: inout [GroupEffect]
  ) {
    revision.downgradeIfPossible()
    if revision.changes.isEmpty { return send(answers, &group, at: revision.time, into: &effects) }
    group.revision = append(revision.changes, to: group.id, for: .revision(answers), at: revision.time, into: &effects)
  }

  /// The revision's records are replicated and applied.
  mutating func revisionStored(
    _ changes: [StoredChange], _ answers: [Answer], _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    group.revision = nil
    if let consumer = group.consumer {
      // After an upgrade, the classic members that wait must join the consumer group.
      for member in group.classic.sortedMembers {
        dismiss(member.id, from: &group.classic, .rebalanceInProgress, into: &effects)
      }
      group.classic = ClassicGroup(id: group.id)
      let timeout = sessionTimeout(of: group.id)
      for case .consumer(let change) in changes {
        switch change {
        case .progress(let id, _): group.sessions.follow(id, consumer.members[id], timeout: timeout, at: time.now)
        case .epoch: rebalances += 1
        default: break
        }
      }
      group.sessions.checkedExpressions = group.sessions.checkedExpressions.filter { consumer.matches[$0.key] != nil }
    } else {
      group.sessions = MemberSessions()
      restore(&group, at: time, into: &effects)
    }
    send(answers, &group, at: time, into: &effects)
  }

  /// Sends responses. Each starts its member's session anew.
  private func send(_ answers: [Answer], _ group: inout Group, at time: Moment, into effects: inout [GroupEffect]) {
    let timeout = sessionTimeout(of: group.id)
    for answer in answers {
      effects.append(.reply(answer.asked.token, answer.response))
      switch answer.response {
      case .consumerHeartbeat(let response):
        guard let id = response.memberId, let member = group.consumer?.members[id] else { continue }
        group.sessions.restart(id, member, timeout: timeout, at: time.now)
      case .joinGroup(let response):
        guard let member = group.consumer?.members[response.memberId] else { continue }
        group.sessions.restart(response.memberId, member, timeout: timeout, at: time.now)
        // Now it must sync.
        group.sessions.endDuty(response.memberId)
        group.sessions.beginDuty(response.memberId, member, at: time.now)
      default: break
      }
    }
  }

  func sessionTimeout(of id: String) -> TimeSpan { configuration.consumer.sessionTimeout(facts.settings(ofGroup: id)) }

  /// Starts the members' sessions, and the time that they have to give up partitions.
  func restartSessions(_ group: inout Group, at time: Moment) {
    group.sessions = MemberSessions()
    guard group.share == nil else { return restartShareSessions(&group, at: time) }
    let timeout = sessionTimeout(of: group.id)
    for (id, member) in group.consumer?.members ?? [:] {
      group.sessions.follow(id, member, timeout: timeout, at: time.now)
    }
  }

  /// Removes the members whose time is up. Heartbeats may be waiting for a revision, so that must end first.
  mutating func expireMembers(_ group: inout Group, at time: Moment, into effects: inout [GroupEffect]) {
    let late = group.sessions.expired(at: time.now)
    guard !late.isEmpty, group.revision == nil else { return }
    guard group.share == nil else { return tidyShareGroup(&group, removing: late, at: time, into: &effects) }
    if flaw("silent members of consumer groups stay") { return }
    var revision = Revision(of: group, in: self, at: time)
    for id in late where !revision.isFull { revision.remove(id) }
    revision.retarget(checksTopics: true)
    store(revision, answering: [], &group, into: &effects)
  }

  /// The regular expression of this heartbeat's member, unless the group knows its topics for this version.
  public func outdatedExpression(of request: ConsumerGroupHeartbeatRequest, version: Int) -> String? {
    guard servingEpoch != nil, request.memberEpoch >= 0 else { return nil }
    let id = request.groupId
    let member = request.memberEpoch > 0 ? groups[id]?.consumer?.members[request.memberId] : nil
    guard let expression = request.subscribedTopicRegex ?? member?.subscription.expression, !expression.isEmpty else {
      return nil
    }
    return groups[id]?.sessions.checkedExpressions[expression] == version ? nil : expression
  }
}
