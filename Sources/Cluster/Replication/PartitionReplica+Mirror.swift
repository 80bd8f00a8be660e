import Primitives

/// A follower that is ahead of a mirror's new leader truncates, and the leader then copies the same records again. So a
/// late Fetch from before the truncation would fit the log, and acknowledge records that the follower no longer has.
/// Until it has them again, only the connection on which it was told, and has obeyed, can say that it has more.
struct OrderedTruncation: Sendable {
  /// No record from here on was counted.
  var end: Offset
  /// No late Fetch has a higher offset.
  let formerEnd: Offset
  /// Where the follower was told last.
  let connection: Int
  var isObeyed = false
}

extension FollowerProgress {
  /// - Parameter offset: that of the Fetch. None for an empty log.
  /// - Returns: where the follower must end, if this Fetch may be from before a truncation.
  fileprivate mutating func doubtFetch(at offset: Offset, on connection: Int, leaderEnd: Offset) -> Offset? {
    let formerEnd = max(offset, truncation?.formerEnd ?? .none)
    if let ordered = truncation, offset > ordered.end, !ordered.isObeyed || connection != ordered.connection {
      truncation = OrderedTruncation(end: ordered.end, formerEnd: formerEnd, connection: connection)
      return ordered.end
    }
    if offset > leaderEnd {
      truncation = OrderedTruncation(end: leaderEnd, formerEnd: formerEnd, connection: connection)
    } else if var ordered = truncation, connection == ordered.connection {
      ordered.isObeyed = true
      ordered.end = max(offset, ordered.end)
      truncation = offset < formerEnd ? ordered : nil
    }
    return nil
  }
}

extension PartitionReplica {
  /// Where a follower must end, if its Fetch may be from before an ``OrderedTruncation``.
  mutating func unconfirmedTruncation(of id: BrokerID, at offset: Offset, on connection: Int, leaderEnd: Offset)
    -> Offset?
  {
    withLeader { leader -> Offset? in
      guard let index = leader.followers.firstIndex(where: { $0.id == id }) else { return nil }
      return leader.followers[index].doubtFetch(at: offset, on: connection, leaderEnd: leaderEnd)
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
