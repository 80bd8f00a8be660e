import Primitives
import Wire

extension GroupShard {
  mutating func deleteGroup(
    _ asked: Group.DeferredRequest, _ id: String, at time: Moment, into effects: inout [GroupEffect]
  ) {
    func refuse(_ code: ErrorCode) { effects.append(asked.refusal(code)) }
    guard groups[id]?.isKnown == true, var group = take(id) else { return refuse(.groupIdNotFound) }
    if group.share != nil {
      do { try beginOrder(asked, &group, at: time, into: &effects) } catch { refuse(error.code) }
    } else if !group.hasMembers {
      // Member ids given out before are no longer valid. Their owners will get an error and ask for a new one.
      group.classic.removePendingMembers()
      delete(&group, for: asked.token, at: time, into: &effects)
    } else {
      refuse(.nonEmptyGroup)
    }
    keep(group)
  }

  /// Writes tombstones for a group's offsets, and in the last batch for the group itself. If they need several batches,
  /// the next one follows in another turn, once this one is replicated.
  mutating func delete(
    _ group: inout Group, for request: RequestToken?, at time: Moment, into effects: inout [GroupEffect]
  ) {
    var offsets = Heap(partitions(of: group, topics: nil))
    var changes = nextTombstones(from: &offsets, group: group.id)
    if offsets.isEmpty { changes += group.consumer?.removal.map { .consumer($0) } ?? [.metadata(nil)] }
    group.deletion = append(changes, to: group.id, for: .deletion(request), at: time, into: &effects)
  }

  /// Goes on with one group that has more offsets than one batch could delete.
  mutating func continueDeletion(at time: Moment, into effects: inout [GroupEffect]) {
    guard !unfinishedDeletions.isEmpty else { return }
    let next = unfinishedDeletions.removeFirst()
    guard var group = take(next.group) else { return }
    delete(&group, for: next.request, at: time, into: &effects)
    keep(group)
  }

  /// KIP-496: offsets can be deleted only for topics that the group does not read.
  mutating func offsetDelete(
    _ token: RequestToken, _ request: OffsetDeleteRequest, at time: Moment, into effects: inout [GroupEffect]
  ) {
    func refuse(_ code: ErrorCode) { effects.append(.reply(token, .offsetDelete(.refusal(code)))) }
    let id = request.groupId
    guard !id.isEmpty else { return refuse(.invalidGroupId) }
    guard groups[id]?.isKnown == true, let group = groups[id] else { return refuse(.groupIdNotFound) }
    let isConsuming = group.protocolType == ClassicGroup.consumerProtocolType
    guard !group.hasMembers || isConsuming else {
      return refuse(.nonEmptyGroup)
    }
    let inFlight = offsetsInFlight(of: id)
    var response = OffsetDeleteResponse()
    var changes: [StoredChange] = []
    // If the subscriptions are unknown, all topics count as read, as in Kafka.
    let subscribed = group.subscribedTopics
    for topic in request.topics {
      let isRead = subscribed?.contains(topic.name) ?? isConsuming
      let code: ErrorCode = isRead ? .groupSubscribedToTopic : .none
      var answer = OffsetDeleteResponse.OffsetDeleteResponseTopic()
      answer.name = topic.name
      answer.partitions = topic.partitions.map { partition in
        var result = OffsetDeleteResponse.OffsetDeleteResponsePartition()
        result.partitionIndex = partition.partitionIndex
        result.errorCode = code.rawValue
        return result
      }
      response.topics.append(answer)
      guard code == .none else { continue }
      for index in topic.partitions.lazy.map(\.partitionIndex) {
        let name = TopicPartition(topic.name, PartitionID(index))
        guard group.offsets.contains(name) || inFlight.contains(name) else { continue }
        changes.append(.offset(topic: topic.name, partition: index, nil))
      }
    }
    if changes.isEmpty {
      effects.append(.reply(token, .offsetDelete(response)))
    } else {
      append(changes, to: group.id, for: .offsetDeletion(token, response), at: time, into: &effects)
    }
  }

  /// Deletes the offsets of deleted topics. A new topic with the same name must start without offsets.
  mutating func removeOffsets(ofTopics gone: Set<String>, at time: Moment, into effects: inout [GroupEffect]) {
    if case .loading = phase { deletedDuringLoad.formUnion(gone) }
    guard servingEpoch != nil else { return }
    for id in ids(at: { openAppends[groups.keys[$0]] != nil || groups.values[$0].offsets.contains(anyOf: gone) }) {
      deletedTopics[id] = deletedTopics[id]?.union(gone) ?? gone
    }
    deletionQueue = Heap(deletedTopics.keys)
    removeDeletedTopics(at: time, into: &effects)
  }

  /// Only a part in each turn, so requests do not wait.
  mutating func removeDeletedTopics(at time: Moment, into effects: inout [GroupEffect]) {
    var left = Self.offsetsAtOnce
    for _ in 0..<Self.groupsAtOnce where left > 0 {
      guard let id = deletionQueue.popFirst() else { return }
      left -= removeDeletedTopics(from: id, at: time, into: &effects)
    }
  }

  /// Returns the number of offsets.
  @discardableResult
  mutating func removeDeletedTopics(from id: String, at time: Moment, into effects: inout [GroupEffect]) -> Int {
    guard let gone = deletedTopics.removeValue(forKey: id), let group = groups[id] else { return 0 }
    var offsets = Heap(partitions(of: group, topics: gone))
    let count = offsets.count
    while !offsets.isEmpty {
      let changes = nextTombstones(from: &offsets, group: id)
      append(changes, to: group.id, for: .offsetDeletion(nil, OffsetDeleteResponse()), at: time, into: &effects)
    }
    return count
  }

  /// The partitions for which a group has offsets in these topics (nil: in all). They include those whose append or
  /// transaction is not finished yet.
  private func partitions(of group: Group, topics: Set<String>?) -> [TopicPartition] {
    func isWanted(_ topic: String) -> Bool { topics?.contains(topic) ?? true }
    var partitions: [TopicPartition] = []
    for (topic, offsets) in group.offsets.committed where isWanted(topic) {
      for index in offsets.keys { partitions.append(TopicPartition(topic, PartitionID(index))) }
    }
    for name in offsetsInFlight(of: group.id).union(group.offsets.pending.keys)
    where isWanted(name.topic) && group.offsets.committed[name.topic]?[name.partition.rawValue] == nil {
      partitions.append(name)
    }
    return partitions
  }

  /// Takes the first partitions and returns tombstones for their offsets: as many as one batch holds and one turn can
  /// write. At least one, if there is any.
  func nextTombstones(from partitions: inout Heap<TopicPartition>, group: String) -> [StoredChange] {
    var changes: [StoredChange] = []
    var left = budget.batchBytes / 2
    while changes.count < Self.offsetsAtOnce, let next = partitions.first {
      let change = StoredChange.offset(topic: next.topic, partition: next.partition.rawValue, nil)
      left -= change.recordBytes(group: group)
      if left < 0, !changes.isEmpty { break }
      changes.append(change)
      _ = partitions.popFirst()
    }
    return changes
  }

  /// How many offsets one batch deletes, and one turn. This takes about ten milliseconds.
  private static let offsetsAtOnce = 5000
}
