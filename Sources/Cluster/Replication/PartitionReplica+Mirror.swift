import Primitives

extension PartitionReplica {
  /// A follower that is ahead of a new leader truncates, and the leader then copies the same records again. So a second
  /// Fetch from before the truncation would fit the log, and acknowledge records that the follower no longer has.
  ///
  /// - Parameter offset: that of the Fetch. None for an empty log.
  /// - Returns: where the follower was told to end, unless it has obeyed.
  mutating func unconfirmedTruncation(of id: BrokerID, at offset: Offset, leaderEnd: Offset) -> Offset? {
    let due = withLeader { leader -> Offset in
      guard let index = leader.followers.firstIndex(where: { $0.id == id }) else { return .none }
      let ordered = leader.followers[index].truncatesTo
      if ordered != .none, offset > ordered { return ordered }
      leader.followers[index].truncatesTo = offset > leaderEnd ? leaderEnd : .none
      return .none
    }
    return due == Offset.none ? nil : due
  }

  /// Called after a mirror's log was cut, or has begun again at another offset.
  public mutating func logWasCut(_ log: some ReplicaLog, into effects: inout [ReplicationEffect]) {
    highWatermark = max(min(highWatermark, log.logEndOffset), log.logStartOffset)
    effects.append(.truncated(to: log.logEndOffset, belowHighWatermark: false))
    effects.append(.highWatermarkAdvanced(highWatermark))
  }

  /// Called after the log was replaced by an empty one that continues the records in a bucket. Those are committed.
  public mutating func continueAfterBucket(_ log: some ReplicaLog, into effects: inout [ReplicationEffect]) {
    highWatermark = log.logEndOffset
    logWasCut(log, into: &effects)
  }
}
