import Primitives

extension PartitionReplica {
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
