import Primitives

extension GroupShard {
  /// Applies a replicated record to a group. The group must not be taken.
  mutating func apply(_ change: StoredChange, to id: String, by producer: ProducerID?) {
    addIfMissing(id)
    guard let place = groups.index(forKey: id) else { return }
    consumerMembers -= groups.values[place].consumerMembers
    heldBytes += groups.values[place].apply(change, by: producer)
    consumerMembers += groups.values[place].consumerMembers
    guard let producer, case .offset(let topic, let partition, _?) = change else { return }
    transactions[producer, default: [:]][id, default: []].insert(TopicPartition(topic, PartitionID(partition)))
  }

  mutating func addIfMissing(_ id: String) {
    guard groups.index(forKey: id) == nil else { return }
    groups[id] = Group(id: id)
    heldBytes += Group(id: id).heldBytes
  }

  /// Applies a marker: the producer's offsets become committed, or are dropped.
  mutating func endTransaction(
    of producer: ProducerID, isCommit: Bool, at time: Moment, into effects: inout [GroupEffect]
  ) {
    // The marker is replicated, and so is all that came before it.
    settleAppends(through: lastReportedAppend, at: time, into: &effects)
    for (id, partitions) in transactions.removeValue(forKey: producer) ?? [:] {
      guard var group = take(id) else { continue }
      for name in partitions { group.offsets.endTransaction(of: producer, for: name, isCommit: isCommit) }
      keep(group)
    }
  }

  /// Partitions with a commit or a tombstone that is not replicated yet.
  func offsetsInFlight(of id: String, where fits: (PendingAppend) -> Bool = { _ in true }) -> Set<TopicPartition> {
    var partitions: Set<TopicPartition> = []
    for token in openAppends[id] ?? [] {
      guard let append = appends[token], fits(append) else { continue }
      for case .offset(let topic, let partition, _) in append.changes {
        partitions.insert(TopicPartition(topic, PartitionID(partition)))
      }
    }
    return partitions
  }
}
