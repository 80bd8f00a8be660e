import Primitives
import Wire

extension GroupShard {
  mutating func offsetCommit(
    _ token: RequestToken, _ request: OffsetCommitRequest, _ context: GroupRequestContext,
    by producer: ProducerIdentity?, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    let id = request.groupId
    if let code = commitRefusal(request, version: context.version, isTransactional: producer != nil) {
      effects.append(.reply(token, .offsetCommit(.refusal(code, of: request))))
      return
    }
    let least = request.topics.reduce(0) { sum, topic in
      sum + topic.partitions.count * (52 + id.utf8.count + topic.name.utf8.count)
    }
    if least > budget.batchBytes || appendBytes > budget.appends {
      // A commit that is larger than a batch can never be written. Too many open appends are a temporary problem.
      let code: ErrorCode = least > budget.batchBytes ? .invalidCommitOffsetSize : .coordinatorNotAvailable
      effects.append(.reply(token, .offsetCommit(.refusal(code, of: request))))
      return
    }
    // Like a heartbeat, a commit restarts the member's session timeout.
    if producer == nil { groups[id]?.classic.restartSession(of: request.memberId, at: time) }

    var expireTimestamp: Int64?
    if request.retentionTimeMs != -1 {
      expireTimestamp = time.wallClockMs.adding(clamping: max(0, request.retentionTimeMs))
    }
    var response = OffsetCommitResponse.refusal(.none, of: request)
    var changes: [StoredChange] = []
    for (topicIndex, topic) in request.topics.enumerated() {
      for (index, partition) in topic.partitions.enumerated() {
        if let code = partitionRefusal(topic.name, partition, context) {
          response.topics[topicIndex].partitions[index].errorCode = code.rawValue
          continue
        }
        let offset = CommittedOffset(
          partition, topicID: topic.topicId, commitTimestamp: time.wallClockMs, expireTimestamp: expireTimestamp)
        changes.append(.offset(topic: topic.name, partition: partition.partitionIndex, offset))
      }
    }
    if changes.isEmpty {
      effects.append(.reply(token, .offsetCommit(response)))
      return
    }
    if let code = growthRefusal(changes, of: id, isTransactional: producer != nil) {
      effects.append(.reply(token, .offsetCommit(response.failed(code))))
      return
    }
    // Change the group in place: commits are the most frequent requests, and the group may be large.
    addIfMissing(id)
    append(changes, to: id, by: producer, for: .offsetCommit(token, response), at: time, into: &effects)
    keepScheduled(id)
  }

  /// Why the whole commit is rejected. Nil if it is not.
  private func commitRefusal(_ request: OffsetCommitRequest, version: Int16, isTransactional: Bool) -> ErrorCode? {
    if let consumer = groups[request.groupId]?.consumer {
      return consumer.refusal(of: request, version: version, isTransactional: isTransactional)
    }
    let generation = request.generationIdOrMemberEpoch
    guard let group = groups[request.groupId]?.classic else {
      // A consumer that assigns its own partitions needs no members. Its first commit creates the group.
      return generation < 0 ? nil : .illegalGeneration
    }
    if generation < 0, group.state == .empty { return nil }
    if generation >= 0 || !request.memberId.isEmpty || request.groupInstanceId != nil {
      if let code = group.validate(request.memberId, instanceID: request.groupInstanceId) { return code }
      if generation != group.generation { return .illegalGeneration }
    } else if !isTransactional {
      return .unknownMemberId
    }
    // A transaction's offsets are safe during a rebalance: the next owner waits for them.
    return group.state == .completingRebalance && !isTransactional ? .rebalanceInProgress : nil
  }

  /// Why the group may not store these offsets. Nil if it may. New offsets for known partitions need no additional
  /// memory.
  private func growthRefusal(_ changes: [StoredChange], of id: String, isTransactional: Bool) -> ErrorCode? {
    let group = groups[id]
    let held = group?.heldBytes ?? 0
    let room = group == nil ? budget.roomForNewGroups : budget.room
    let most = changes.reduce(0) { $0 + $1.heldBytes }
    if most <= room, held + most <= budget.group { return nil }
    var growth = 0
    for case .offset(let topic, let partition, _) in changes {
      // Any number of transactions may have an offset for the same partition.
      let isContested = isTransactional && group?.offsets.pending[TopicPartition(topic, PartitionID(partition))] != nil
      if isContested || group?.offsets.committed[topic]?[partition] == nil { growth += GroupOffsets.offsetBytes }
    }
    if growth == 0 { return nil }
    if held + growth > budget.group { return .invalidCommitOffsetSize }
    return growth > room ? .coordinatorNotAvailable : nil
  }

  private func partitionRefusal(
    _ topic: String, _ partition: OffsetCommitRequest.OffsetCommitRequestPartition, _ context: GroupRequestContext
  ) -> ErrorCode? {
    guard isStorable(topic) else { return .invalidTopicException }
    guard let metadata = partition.committedMetadata else { return nil }
    let isTooLarge = metadata.utf16.count > Int(configuration.offsetMetadataMaxBytes) && !context.isFromMirror
    return isTooLarge || !isStorable(metadata) ? .offsetMetadataTooLarge : nil
  }

  /// Adds a group that was changed in place to the queue of deadlines, if its next deadline is earlier now.
  mutating func keepScheduled(_ id: String) {
    guard let index = groups.index(forKey: id) else { return }
    let earliest = groups.values[index].earliestDeadline
    guard earliest < groups.values[index].scheduled else { return }
    deadlines.insert(GroupDeadline(moment: earliest, group: id))
    groups.values[index].scheduled = earliest
  }
}
