import Primitives

/// A follower that is ahead of a mirror's new leader truncates, and the leader then copies the same records again. So a
/// late Fetch from before the truncation would fit the log, and acknowledge records that the follower no longer has.
struct FollowerTruncations: Sendable {
  enum Doubt {
    /// The follower was told to end here, and has not yet fetched from there.
    case mustEnd(Offset)
    /// A Fetch from after a later truncation has arrived before this one.
    case overtaken
  }

  private var brokerEpoch = BrokerEpoch.none
  private var count: Int64 = 0
  private var orderedEnd = Offset.none

  /// - Parameter offset: that of the Fetch. None for an empty log.
  /// - Parameter truncations: how many the follower's broker had made when it sent the Fetch.
  mutating func doubtFetch(at offset: Offset, after truncations: Int64, in epoch: BrokerEpoch, leaderEnd: Offset)
    -> Doubt?
  {
    if epoch != brokerEpoch { (brokerEpoch, count, orderedEnd) = (epoch, 0, .none) }
    guard truncations >= count else { return .overtaken }
    count = truncations
    if orderedEnd != .none, offset > orderedEnd { return .mustEnd(orderedEnd) }
    orderedEnd = offset > leaderEnd ? leaderEnd : .none
    return nil
  }
}

extension PartitionReplica {
  /// Nil if the Fetch is not from before a truncation.
  mutating func doubtFetch(
    from id: BrokerID, at offset: Offset, after truncations: Int64, in epoch: BrokerEpoch, leaderEnd: Offset
  ) -> FollowerTruncations.Doubt? {
    withLeader { leader -> FollowerTruncations.Doubt? in
      guard let index = leader.followers.firstIndex(where: { $0.id == id }) else { return nil }
      return leader.followers[index].truncations.doubtFetch(
        at: offset, after: truncations, in: epoch, leaderEnd: leaderEnd)
    } ?? nil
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
