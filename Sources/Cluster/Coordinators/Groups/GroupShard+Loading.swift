import Primitives
import Wire

extension GroupShard {
  /// Discards all state. Waiting requests are told to find the new coordinator.
  mutating func unload(into effects: inout [GroupEffect]) {
    for token in appends.keys.sorted() { effects += appends[token]?.refusals(.notLeaderOrFollower) ?? [] }
    for case (let group, let request?) in unfinishedDeletions {
      effects.append(.reply(request, .deleteGroup(.result(.notCoordinator, group: group))))
    }
    let waiting = ids {
      !groups.values[$0].classic.members.isEmpty || !groups.values[$0].deferred.isEmpty
        || groups.values[$0].errands.order != nil
    }
    for group in waiting.sorted().compactMap({ groups[$0] }) {
      for member in group.classic.sortedMembers(where: { $0.joinToken != nil || $0.syncToken != nil }) {
        if let token = member.joinToken {
          effects.append(.reply(token, .joinGroup(.refusal(.notCoordinator, memberID: member.id))))
        }
        if let token = member.syncToken {
          effects.append(.reply(token, .syncGroup(.refusal(.notCoordinator))))
        }
      }
      effects += group.deferred.map { $0.refusal(.notCoordinator) }
      if let order = group.errands.order { effects.append(order.refusal(.notCoordinator)) }
    }
    groups = [:]
    restorationQueue.removeAll()
    isRestoring = false
    heldBytes = 0
    appendBytes = 0
    consumerMembers = 0
    retentionQueue.removeAll()
    deletedTopics = [:]
    deletionQueue.removeAll()
    unfinishedDeletions = []
    deletedDuringLoad = []
    appends = [:]
    openAppends = [:]
    transactions = [:]
    appendsInDoubt = []
    appendTimeouts.removeAll()
    deadlines.removeAll()
    nextRetentionCheck = nil
    phase = .unloaded
  }

  /// Applies one stored record. Skips records of streams groups.
  mutating func replay(key: [UInt8], value: [UInt8]?, by producer: ProducerID?, into effects: inout [GroupEffect]) {
    guard case .loading = phase else { return }
    do throws(DecodeError) {
      guard let (id, change) = try StoredChange.decode(key: key, value: value) else { return }
      apply(change, to: id, by: producer)
    } catch {
      effects.append(.unreadableRecord(reason: "\(error)"))
    }
  }

  /// Rebuilds the groups' volatile state from the log, and then serves. Members' session timeouts start now.
  ///
  /// Only a part in each turn, so other clients do not wait. As long as ``isRestoring`` is true, call it again.
  mutating func finishLoading(epoch: LeaderEpoch, at time: Moment, into effects: inout [GroupEffect]) {
    guard case .loading = phase else { return }
    let firstToken = AppendToken(UInt32(bitPattern: epoch.rawValue)) << 32
    nextAppendToken = max(nextAppendToken, firstToken + 1)
    if !isRestoring {
      isRestoring = true
      // Most groups may have only offsets and no other state.
      restorationQueue = Heap(
        ids {
          groups.values[$0].classic.stored != nil || groups.values[$0].consumer != nil
            || groups.values[$0].offsets.isEmpty
        })
    }
    var work = Self.groupBytesAtOnce
    while work > 0, let id = restorationQueue.popFirst() {
      guard var group = take(id) else { continue }
      restore(&group, at: time, into: &effects)
      work -= group.heldBytes
      keep(group)
    }
    guard restorationQueue.isEmpty else { return }
    isRestoring = false
    phase = .serving(epoch)
    nextRetentionCheck = time.now + .milliseconds(max(1, configuration.offsetsRetentionCheckIntervalMs))
    if !deletedDuringLoad.isEmpty { removeOffsets(ofTopics: deletedDuringLoad, at: time, into: &effects) }
    deletedDuringLoad = []
  }

  /// Rebuilds a group's volatile state from its records.
  mutating func restore(_ group: inout Group, at time: Moment, into effects: inout [GroupEffect]) {
    guard group.consumer == nil, group.share == nil else { return restartSessions(&group, at: time) }
    group.classic.restoreVolatileState(at: time)
    // Members without a leader come from a consumer group, and have not been assigned all partitions yet.
    let isDowngraded = group.hasMembers && group.classic.stored?.leader == nil
    if isDowngraded || group.classic.members.count > Int(configuration.groupMaxSize) {
      _ = prepareRebalance(&group.classic, at: time, into: &effects)
    }
  }
}

extension ClassicGroup {
  mutating func restoreVolatileState(at time: Moment) {
    guard let stored else { return }
    generation = stored.generation
    protocolType = stored.protocolType.isEmpty ? nil : stored.protocolType
    protocolName = stored.protocol
    stateTimestamp = stored.currentStateTimestamp < 0 ? nil : stored.currentStateTimestamp
    state = stored.members.isEmpty ? .empty : .stable
    for member in stored.members where members[member.memberId] == nil {
      var restored = GroupMember(member, protocolName: stored.protocol)
      restored.sessionDeadline = time.now + restored.sessionTimeout
      schedule(restored.sessionDeadline)
      add(restored)
    }
    if let stored = stored.leader, members[stored] != nil { leader = stored }
  }

  /// The stored form of the group's current state with these assignments.
  func metadata(assignment: (GroupMember) -> [UInt8]) -> GroupMetadataValue {
    var value = GroupMetadataValue()
    value.protocolType = protocolType ?? ""
    value.generation = generation
    value.protocol = protocolName
    value.leader = leader
    value.currentStateTimestamp = stateTimestamp ?? -1
    value.members = sortedMembers.map { $0.stored(protocolName: protocolName, assignment: assignment($0)) }
    return value
  }
}
