import Primitives
import Wire

extension GroupShard {
  /// Starts to append a batch. State that must be in the log does not change before the result.
  @discardableResult
  mutating func append(
    _ changes: [StoredChange], to id: String, by producer: ProducerIdentity? = nil, for purpose: PendingAppend.Purpose,
    at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken {
    let append = PendingAppend(group: id, changes: changes, purpose: purpose, producer: producer?.id)
    let token = nextAppendToken
    nextAppendToken += 1
    openAppends[id, default: []].append(token)
    effects.append(.append(token, changes.map { $0.record(group: id) }, producer: producer))
    appends[token] = append
    heldBytes += append.heldBytes
    appendBytes += append.heldBytes
    appendTimeouts.append(
      token, deadline: time.now + .milliseconds(Int64(max(1, configuration.offsetsCommitTimeoutMs))))
    return token
  }

  /// Fails the requests that wait for appends that have taken too long.
  mutating func expireAppends(at time: Moment, into effects: inout [GroupEffect]) {
    while let first = appendTimeouts.first, first.deadline <= time.now {
      appendTimeouts.removeFirst()
      appendEnded(first.append, .requestTimedOut, at: time, into: &effects)
    }
  }

  /// Handles the result of an append. `GroupEvent.appendResult` explains the codes.
  mutating func appendEnded(
    _ token: AppendToken, _ code: ErrorCode, at time: Moment, into effects: inout [GroupEffect]
  ) {
    // The append belongs to an earlier epoch or already has its final result.
    guard let purpose = appends[token]?.purpose else { return }
    var code = code
    // The high watermark has passed this batch. No later one could show that, because the group waits for this one.
    if code == .notEnoughReplicasAfterAppend, case .revision = purpose { code = .none }
    switch code {
    case .none:
      // The high watermark passes records in order, so earlier batches are replicated as well.
      settleAppends(through: token, at: time, into: &effects)
      succeed(token, at: time, into: &effects)
    case .requestTimedOut, .notEnoughReplicasAfterAppend:
      if code == .notEnoughReplicasAfterAppend { lastReportedAppend = token }
      guard appends[token]?.isInDoubt == false else { return }
      appends[token]?.isInDoubt = true
      appendsInDoubt.append(token)
      refuse(token, code, isInDoubt: true, at: time, into: &effects)
    case .notLeaderOrFollower, .kafkaStorageError:
      unload(into: &effects)
    default:
      refuse(token, code, isInDoubt: false, at: time, into: &effects)
    }
    while let first = appendTimeouts.first, appends[first.append] == nil { appendTimeouts.removeFirst() }
  }

  /// The appends in doubt up to this one are replicated.
  mutating func settleAppends(through token: AppendToken, at time: Moment, into effects: inout [GroupEffect]) {
    while let first = appendsInDoubt.first, first <= token {
      appendsInDoubt.removeFirst()
      succeed(first, at: time, into: &effects)
    }
  }

  private mutating func forget(_ token: AppendToken) -> PendingAppend? {
    guard let append = appends.removeValue(forKey: token) else { return nil }
    heldBytes -= append.heldBytes
    appendBytes -= append.heldBytes
    openAppends[append.group]?.removeAll { $0 == token }
    if openAppends[append.group]?.isEmpty == true { openAppends[append.group] = nil }
    return append
  }

  private mutating func succeed(_ token: AppendToken, at time: Moment, into effects: inout [GroupEffect]) {
    guard let pending = forget(token) else { return }
    for change in pending.changes { apply(change, to: pending.group, by: pending.producer) }
    guard var group = take(pending.group) else { return }
    switch pending.purpose {
    case .creation: break
    case .offsetCommit(let request, let response): effects.append(.reply(request, .offsetCommit(response)))
    case .assignment(let generation):
      assignmentStored(&group.classic, generation: generation, append: token, at: time, into: &effects)
    case .staticMember(let request, let memberID, _, let generation, let response):
      guard group.classic.isWaiting(memberID, with: request, in: generation) else { break }
      group.classic.setJoinToken(nil, of: memberID)
      group.classic.restartSession(of: memberID, at: time)
      effects.append(.reply(request, .joinGroup(response)))
    case .revision(let answers):
      // The members could send no heartbeats while the append was in doubt.
      if pending.isInDoubt { restartSessions(&group, at: time) }
      if pending.isOfShareGroup {
        shareRevisionStored(pending.changes, answers, &group, at: time, into: &effects)
      } else {
        revisionStored(pending.changes, answers, &group, at: time, into: &effects)
      }
    case .emptied(let leaves):
      for leave in leaves { effects.append(.reply(leave.token, .leaveGroup(leave.response))) }
    case .deletion(let request):
      if !group.offsets.isEmpty || group.classic.stored != nil || group.consumer != nil {
        // Another turn deletes the next offsets.
        unfinishedDeletions.append((group.id, request))
        break
      }
      if let request { effects.append(.reply(request, .deleteGroup(.result(.none, group: group.id)))) }
      let deferred = group.deferred
      group = Group(id: group.id)
      group.deferred = deferred
    case .offsetDeletion(let request, let response):
      if let request { effects.append(.reply(request, .offsetDelete(response))) }
      if group.hasMoreExpired {
        group.hasMoreExpired = false
        retentionQueue.insert(group.id)
      }
    }
    keep(group)
    resume(pending.group, at: time, into: &effects)
  }

  /// Fails the waiting requests: the append failed, or (`isInDoubt`) the batch is in the log but not replicated yet.
  private mutating func refuse(
    _ token: AppendToken, _ code: ErrorCode, isInDoubt: Bool, at time: Moment, into effects: inout [GroupEffect]
  ) {
    guard let pending = appends[token] else { return }
    effects += pending.refusals(code)
    guard var group = take(pending.group) else { return }
    if isInDoubt {
      appends[token]?.forgetWaiting()
    } else {
      _ = forget(token)
      if pending.isInDoubt { appendsInDoubt.removeAll { $0 == token } }
    }
    switch pending.purpose {
    case .creation:
      if !isInDoubt { creationFailed(&group.classic, PendingAppend.groupError(code), into: &effects) }
    case .assignment(let generation):
      assignmentFailed(
        &group.classic, generation: generation, append: token, PendingAppend.groupError(code), at: time, into: &effects)
    case .staticMember(let request, let memberID, let instanceID, let generation, _):
      guard group.classic.isWaiting(memberID, with: request, in: generation) else { break }
      group.classic.setJoinToken(nil, of: memberID)
      effects.append(.reply(request, .joinGroup(.refusal(PendingAppend.groupError(code), memberID: memberID))))
      if isInDoubt {
        group.classic.restartSession(of: memberID, at: time)
      } else {
        group.classic.restoreStaticMember(memberID, instanceID: instanceID, at: time)
      }
    case .revision:
      // The end of an errand is reported only once.
      effects += group.deferred.filter { !$0.request.isEndOfErrand }.map { $0.refusal(.coordinatorNotAvailable) }
      group.deferred.removeAll { !$0.request.isEndOfErrand }
      if group.errands.running == nil, let order = group.errands.order.take() {
        effects.append(order.refusal(.coordinatorNotAvailable))
      }
      (group.sessions.checkedFacts, group.sessions.checkedExpressions) = (nil, [:])
      if !isInDoubt { group.revision = nil }
    case .deletion: if !isInDoubt { group.deletion = nil }
    case .emptied, .offsetCommit, .offsetDeletion: break
    }
    keep(group)
    resume(pending.group, at: time, into: &effects)
  }

  /// The group's first record could not be written, so all members must leave.
  private mutating func creationFailed(
    _ group: inout ClassicGroup, _ code: ErrorCode, into effects: inout [GroupEffect]
  ) {
    guard group.stored == nil, openAppends[group.id] == nil else { return }
    for member in group.sortedMembers { dismiss(member.id, from: &group, code, into: &effects) }
    group = ClassicGroup(id: group.id)
  }
}

extension ClassicGroup {
  /// Whether a static member that returned during this generation still waits for the response to its JoinGroup.
  func isWaiting(_ memberID: String, with request: RequestToken, in generation: Int32) -> Bool {
    state == .stable && self.generation == generation && members[memberID]?.joinToken == request
  }

  mutating func restartSession(of memberID: String, at time: Moment) {
    guard let timeout = members[memberID]?.sessionTimeout else { return }
    let deadline = time.now + timeout
    update(memberID) { $0.sessionDeadline = deadline }
    schedule(deadline)
  }

  /// Restores a static member from the log after its new member id could not be stored.
  mutating func restoreStaticMember(_ memberID: String, instanceID: String, at time: Moment) {
    guard let member = stored?.members.first(where: { $0.groupInstanceId == instanceID }) else { return }
    let protocolName = stored?.protocol
    rename(memberID, to: member.memberId)
    update(member.memberId) { current in
      var restored = GroupMember(member, protocolName: protocolName)
      restored.order = current.order
      current = restored
    }
    restartSession(of: member.memberId, at: time)
  }
}
