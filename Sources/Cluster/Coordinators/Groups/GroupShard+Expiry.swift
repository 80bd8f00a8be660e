import Primitives
import Wire

extension GroupShard {
  /// Checks every group whose deadline has passed, and regularly looks for expired offsets.
  mutating func expire(at time: Moment, into effects: inout [GroupEffect]) {
    guard servingEpoch != nil else { return }
    expireAppends(at: time, into: &effects)
    removeDeletedTopics(at: time, into: &effects)
    continueDeletion(at: time, into: &effects)
    var left = Self.groupsAtOnce
    while left > 0, let entry = deadlines.popFirst(where: { $0.moment <= time.now }) {
      guard groups[entry.group]?.scheduled == entry.moment, var group = take(entry.group) else { continue }
      left -=
        1 + (group.classic.members.count + group.classic.pendingMembers.count + group.consumerMembers)
        / Self.membersLikeAGroup
      group.scheduled = .distantFuture
      // A classic group must not change while its upgrade is being stored.
      if group.revision == nil { expireDeadlines(&group.classic, at: time, into: &effects) }
      let soonest = group.revision == nil ? Instant.zero : time.now + .milliseconds(100)
      group.classic.earliestDeadline = max(group.classic.nextDeadline, soonest)
      expireMembers(&group, at: time, into: &effects)
      keep(group)
    }
    if let check = nextRetentionCheck, check <= time.now, retentionQueue.isEmpty {
      nextRetentionCheck = time.now + .milliseconds(max(1, configuration.offsetsRetentionCheckIntervalMs))
      retentionQueue = Heap(groups.keys)
    }
    // Only a part in each turn, so requests do not wait.
    var work = Self.groupBytesAtOnce
    while work > 0, let id = retentionQueue.popFirst() {
      guard var group = take(id) else { continue }
      work -= group.heldBytes
      let before = nextAppendToken
      expireOffsets(&group, at: time, into: &effects)
      work -= Int(nextAppendToken - before) * Self.appendWork
      keep(group)
    }
  }

  /// How many groups of a shard are handled in one turn because of a deadline, and how many because of deleted topics.
  /// A broker may have fifty shards.
  static let groupsAtOnce = 20
  /// This many members take as long as one more group.
  private static let membersLikeAGroup = 500
  /// How much group data to check or restore in one turn. Bytes. This takes a few milliseconds.
  static let groupBytesAtOnce = 2 << 20
  /// An append takes as long as checking so many bytes.
  private static let appendWork = 8 << 10

  private mutating func expireDeadlines(
    _ group: inout ClassicGroup, at time: Moment, into effects: inout [GroupEffect]
  ) {
    var isSomebodyGone = false
    for id in group.pendingMembers.filter({ $0.value <= time.now }).keys {
      _ = group.removePendingMember(id)
      isSomebodyGone = group.state == .preparingRebalance || isSomebodyGone
    }
    for member in group.sortedMembers(where: { $0.sessionDeadline <= time.now && !$0.isExemptFromSession }) {
      dismiss(member.id, from: &group, .unknownMemberId, into: &effects)
      isSomebodyGone = true
    }
    if isSomebodyGone { _ = memberGone(&group, at: time, into: &effects) }
    if let deadline = group.joinDeadline, deadline <= time.now, group.state == .preparingRebalance {
      joinTimeIsUp(&group, at: time, into: &effects)
    }
    if let deadline = group.syncDeadline, deadline <= time.now {
      group.syncDeadline = nil
      guard group.state == .completingRebalance || group.state == .stable, !group.pendingSync.isEmpty else { return }
      for member in group.sortedMembers(where: { group.pendingSync.contains($0.id) }) {
        dismiss(member.id, from: &group, .unknownMemberId, into: &effects)
      }
      _ = prepareRebalance(&group, at: time, into: &effects)
    }
  }

  /// Writes tombstones for expired offsets, or deletes the group if nothing else is left.
  private mutating func expireOffsets(
    _ group: inout Group, at time: Moment, into effects: inout [GroupEffect]
  ) {
    guard group.deletion == nil else { return }
    // Share groups never expire.
    guard group.share == nil else { return tidyShareGroup(&group, at: time, into: &effects) }
    let (expired, isNothingLeft) = group.expiredOffsets(
      retentionMs: Int64(configuration.offsetsRetentionMinutes) * 60_000, at: time)
    let isIdle = !group.hasMembers && group.classic.pendingMembers.isEmpty && openAppends[group.id] == nil
    if isIdle, isNothingLeft, group.isKnown {
      return delete(&group, for: nil, at: time, into: &effects)
    }
    let inFlight = offsetsInFlight(of: group.id)
    var offsets = Heap(expired.filter { !inFlight.contains($0) })
    let changes = nextTombstones(from: &offsets, group: group.id)
    group.hasMoreExpired = !offsets.isEmpty
    if !changes.isEmpty {
      append(changes, to: group.id, for: .offsetDeletion(nil, OffsetDeleteResponse()), at: time, into: &effects)
    } else if isIdle, let stored = group.classic.stored, !stored.members.isEmpty {
      // The record that this group is empty could not be written. Without it, the group would never expire on another
      // coordinator.
      append([.metadata(group.classic.metadata { _ in [] })], to: group.id, for: .emptied([]), at: time, into: &effects)
    }
  }
}

extension ClassicGroup {
  var nextDeadline: Instant {
    var earliest = min(joinDeadline ?? .distantFuture, syncDeadline ?? .distantFuture)
    for deadline in pendingMembers.values { earliest = min(earliest, deadline) }
    for member in members.values where !member.isExemptFromSession { earliest = min(earliest, member.sessionDeadline) }
    return earliest
  }
}

extension Group {
  /// The partitions whose offsets have expired, and whether the group has no others.
  ///
  /// KIP-211: the offsets of an empty group expire some time after it became empty. These expire some time after their
  /// commit: offsets of simple consumers (no protocol type), and of topics that a stable consumer group no longer
  /// reads. An offset does not expire while a transaction may replace it.
  func expiredOffsets(retentionMs: Int64, at time: Moment) -> (expired: [TopicPartition], isNothingLeft: Bool) {
    if offsets.isEmpty { return ([], true) }
    let isUsed: (String) -> Bool
    let base: (CommittedOffset) -> Int64
    if let consumer {
      isUsed = { consumer.topics[$0] != nil }
      // The last target is as old as the last member's departure.
      let emptied = consumer.members.isEmpty ? consumer.targetMetadata?.assignmentTimestamp ?? 0 : 0
      base = { max($0.commitTimestamp, emptied) }
    } else if classic.protocolType == nil {
      isUsed = { _ in false }
      base = { $0.commitTimestamp }
    } else if classic.state == .empty {
      isUsed = { _ in false }
      base = { classic.stateTimestamp ?? $0.commitTimestamp }
    } else if classic.state == .stable, let topics = classic.subscribedTopics {
      isUsed = { topics.contains($0) }
      base = { $0.commitTimestamp }
    } else {
      return ([], false)
    }
    let now = time.retentionClockMs
    var expired: [TopicPartition] = []
    var isNothingLeft = offsets.pending.isEmpty
    for (topic, partitions) in offsets.committed {
      for (partition, offset) in partitions {
        let age = now.subtractingReportingOverflow(base(offset))
        let isDue =
          offset.expireTimestamp.map { now >= $0 } ?? (!age.overflow && age.partialValue >= retentionMs)
        let name = TopicPartition(topic, PartitionID(partition))
        if isDue, !isUsed(topic), offsets.pending[name] == nil {
          expired.append(name)
        } else {
          isNothingLeft = false
        }
      }
    }
    return (expired, isNothingLeft)
  }
}
