import Primitives
import Wire

extension GroupShard {
  /// Starts a rebalance, or completes the current one if all members have joined.
  ///
  /// If the group became empty, returns the append of this change.
  @discardableResult
  mutating func rebalance(
    _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken? {
    group.state == .preparingRebalance
      ? completeJoinIfAllJoined(&group, at: time, into: &effects)
      : prepareRebalance(&group, at: time, into: &effects)
  }

  mutating func prepareRebalance(
    _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken? {
    if group.state == .completingRebalance { failSyncs(&group, .rebalanceInProgress, at: time, into: &effects) }
    group.syncDeadline = nil
    group.pendingSync = []
    group.assignmentAppend = nil
    let isInitial = group.state == .empty
    group.enter(.preparingRebalance, at: time)
    guard isInitial else {
      if group.allMembersJoined { return completeJoin(&group, at: time, into: &effects) }
      awaitJoins(&group, for: group.rebalanceTimeout, at: time)
      return nil
    }
    // The group is new. Its members usually start together, so the first rebalance waits for the others.
    let delay = TimeSpan.milliseconds(Int64(max(0, configuration.groupInitialRebalanceDelayMs)))
    if delay == .zero { return completeJoin(&group, at: time, into: &effects) }
    group.initialDelay = .init(remaining: max(.zero, group.rebalanceTimeout - delay), delay: delay)
    awaitJoins(&group, for: delay, at: time)
    return nil
  }

  private mutating func awaitJoins(_ group: inout ClassicGroup, for span: TimeSpan, at time: Moment) {
    let deadline = time.now + span
    group.joinDeadline = deadline
    group.schedule(deadline)
  }

  @discardableResult
  mutating func completeJoinIfAllJoined(
    _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken? {
    guard group.state == .preparingRebalance, group.initialDelay == nil, group.allMembersJoined else { return nil }
    return completeJoin(&group, at: time, into: &effects)
  }

  /// Called when the time to join is over.
  mutating func joinTimeIsUp(_ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]) {
    group.joinDeadline = nil
    if let initial = group.initialDelay, initial.newMemberAdded, initial.remaining > .zero {
      // A member joined during the delay, so more may follow.
      let delay = min(initial.delay, initial.remaining)
      group.initialDelay = .init(remaining: max(.zero, initial.remaining - delay), delay: delay)
      awaitJoins(&group, for: delay, at: time)
      return
    }
    _ = completeJoin(&group, at: time, into: &effects)
  }

  /// Starts the next generation with the members that have joined.
  private mutating func completeJoin(
    _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken? {
    group.joinDeadline = nil
    group.initialDelay = nil
    for missing in group.sortedMembers(where: { $0.joinToken == nil && $0.instanceID == nil }) {
      _ = group.remove(missing.id)
    }
    if group.members.isEmpty {
      group.beginGeneration()
      group.protocolName = nil
      group.leader = nil
      group.enter(.empty, at: time)
      return append([.metadata(group.metadata { _ in [] })], to: group.id, for: .emptied([]), at: time, into: &effects)
    }
    guard electLeader(&group) else {
      // Static members stay in the group without joining again. But without a leader nobody can assign partitions, so
      // wait until a member joins or the sessions end.
      awaitJoins(&group, for: max(group.rebalanceTimeout, .milliseconds(100)), at: time)
      return nil
    }
    group.beginGeneration()
    group.protocolName = group.selectedProtocol
    group.enter(.completingRebalance, at: time)
    // There may be thousands of members, so their common response is made only once.
    var response = group.joinResponse(for: "", withMembers: false)
    let leader = group.leader
    let all = group.currentMembers
    group.updateAll { member in
      member.isNew = false
      member.assignment = []
      member.sessionDeadline = time.now + member.sessionTimeout
      guard let token = member.joinToken else { return }
      member.joinToken = nil
      response.memberId = member.id
      response.members = member.id == leader ? all : []
      effects.append(.reply(token, .joinGroup(response)))
    }
    group.pendingSync = Set(group.members.keys)
    let deadline = time.now + group.rebalanceTimeout
    group.syncDeadline = deadline
    group.schedule(deadline)
    return nil
  }

  /// Keeps the leader if it has joined. Otherwise, the first member that has joined becomes leader.
  private func electLeader(_ group: inout ClassicGroup) -> Bool {
    if let leader = group.leader, group.members[leader]?.joinToken != nil {
      // After the old leader has left, this stores the new one, so that no member's response has to look for it.
      group.leader = leader
      return true
    }
    guard let next = group.sortedMembers(where: { $0.joinToken != nil }).first else { return false }
    group.leader = next.id
    return true
  }
}
