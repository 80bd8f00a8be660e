import Primitives
import Wire

extension GroupShard {
  /// Starts to append a batch. State that must be in the log does not change before the result.
  mutating func append(
    _ changes: [StoredChange], to group: inout ClassicGroup, for purpose: PendingAppend.Purpose,
    at time: Moment, into effects: inout [GroupEffect]
  ) -> AppendToken {
    let token = begin(PendingAppend(group: group.id, changes: changes, purpose: purpose), at: time)
    group.openAppends.append(token)
    effects.append(.append(token, changes.map { $0.record(group: group.id) }))
    return token
  }

  mutating func begin(_ append: PendingAppend, at time: Moment) -> AppendToken {
    let token = nextAppendToken
    nextAppendToken += 1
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
    guard appends[token] != nil else { return }
    switch code {
    case .none:
      // The high watermark passes records in order, so earlier batches are replicated as well.
      while let first = appendsInDoubt.first, first <= token {
        _ = appendsInDoubt.popFirst()
        if first < token { succeed(first, at: time, into: &effects) }
      }
      succeed(token, at: time, into: &effects)
    case .requestTimedOut, .notEnoughReplicasAfterAppend:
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

  private mutating func forget(_ token: AppendToken) -> PendingAppend? {
    guard let append = appends.removeValue(forKey: token) else { return nil }
    heldBytes -= append.heldBytes
    appendBytes -= append.heldBytes
    return append
  }

  private mutating func succeed(_ token: AppendToken, at time: Moment, into effects: inout [GroupEffect]) {
    guard let pending = forget(token) else { return }
    var group = take(pending.group) ?? ClassicGroup(id: pending.group)
    group.close(token)
    for change in pending.changes { _ = group.apply(change) }
    switch pending.purpose {
    case .creation: break
    case .offsetCommit(let request, let response): effects.append(.reply(request, .offsetCommit(response)))
    case .assignment(let generation):
      assignmentStored(&group, generation: generation, append: token, at: time, into: &effects)
    case .staticMember(let request, let memberID, _, let generation, let response):
      guard group.state == .stable, group.generation == generation, group.members[memberID]?.joinToken == request
      else { break }
      group.setJoinToken(nil, of: memberID)
      group.restartSession(of: memberID, at: time)
      effects.append(.reply(request, .joinGroup(response)))
    case .emptied(let leaves):
      for leave in leaves { effects.append(.reply(leave.token, .leaveGroup(leave.response))) }
    case .deletion(let request):
      if !group.offsets.isEmpty || group.stored != nil {
        // Another turn deletes the next offsets.
        unfinishedDeletions.append((group.id, request))
        break
      }
      if let request { effects.append(.reply(request, .deleteGroup(.result(.none, group: group.id)))) }
      endDeletion(of: group, survives: false, at: time, into: &effects)
      return
    case .offsetDeletion(let request, let response):
      if let request { effects.append(.reply(request, .offsetDelete(response))) }
      if group.hasMoreExpired {
        group.hasMoreExpired = false
        retentionQueue.insert(group.id)
      }
    }
    keep(group)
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
      group.close(token)
    }
    switch pending.purpose {
    case .creation:
      if !isInDoubt { creationFailed(&group, PendingAppend.groupError(code), into: &effects) }
    case .assignment(let generation):
      assignmentFailed(
        &group, generation: generation, append: token, PendingAppend.groupError(code), at: time, into: &effects)
    case .staticMember(let request, let memberID, let instanceID, let generation, _):
      guard group.state == .stable, group.generation == generation, group.members[memberID]?.joinToken == request
      else { break }
      group.setJoinToken(nil, of: memberID)
      effects.append(.reply(request, .joinGroup(.refusal(PendingAppend.groupError(code), memberID: memberID))))
      if isInDoubt {
        group.restartSession(of: memberID, at: time)
      } else {
        group.restoreStaticMember(memberID, instanceID: instanceID, at: time)
      }
    case .deletion:
      if !isInDoubt {
        endDeletion(of: group, survives: true, at: time, into: &effects)
        return
      }
    case .emptied, .offsetCommit, .offsetDeletion: break
    }
    keep(group)
  }

  /// Handles the requests that waited for the result of a deletion.
  private mutating func endDeletion(
    of group: consuming ClassicGroup, survives: Bool, at time: Moment, into effects: inout [GroupEffect]
  ) {
    let deferred = group.deferred
    if survives {
      group.deletion = nil
      group.deferred = []
      keep(group)
    }
    for entry in deferred { receive(entry.token, entry.request, entry.context, at: time, into: &effects) }
  }

  /// The group's first record could not be written, so all members must leave.
  private mutating func creationFailed(
    _ group: inout ClassicGroup, _ code: ErrorCode, into effects: inout [GroupEffect]
  ) {
    guard group.stored == nil, group.openAppends.isEmpty else { return }
    for member in group.sortedMembers { dismiss(member.id, from: &group, code, into: &effects) }
    var blank = ClassicGroup(id: group.id)
    blank.offsets = group.offsets
    blank.committedBytes = group.committedBytes
    blank.committedCount = group.committedCount
    blank.deletion = group.deletion
    blank.deferred = group.deferred
    group = blank
  }
}

extension ClassicGroup {
  /// Applies a record to the state that is in the log, for live appends and for replay. Returns by how many bytes the
  /// group's estimated size grows.
  mutating func apply(_ change: StoredChange) -> Int {
    var previous: CommittedOffset?
    switch change {
    case .metadata(let value):
      stored = value
      return 0
    case .offset(let topic, let partition, let offset?):
      previous = offsets[topic, default: [:]].updateValue(offset.asStored, forKey: partition)
    case .offset(let topic, let partition, nil):
      previous = offsets[topic]?.removeValue(forKey: partition)
      if offsets[topic]?.isEmpty == true { offsets[topic] = nil }
    }
    func size(_ offset: CommittedOffset?) -> Int { offset.map { Self.offsetBytes + $0.metadata.utf8.count } ?? 0 }
    guard case .offset(_, _, let offset) = change else { return 0 }
    let growth = size(offset) - size(previous)
    committedBytes += growth
    committedCount += (offset == nil ? 0 : 1) - (previous == nil ? 0 : 1)
    return growth
  }

  /// Removes an append that has its final result. Usually it is the oldest.
  mutating func close(_ token: AppendToken) {
    if let index = openAppends.firstIndex(of: token) { openAppends.remove(at: index) }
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
