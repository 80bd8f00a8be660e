import Primitives

/// An operation on the log failed. The replica goes offline, because it cannot guarantee anything any more.
public struct ReplicaLogFailure: Error, Hashable, Sendable {
  public var reason: String
  public init(_ reason: String) { self.reason = reason }
}

/// A partition's log as ``PartitionReplica`` sees it: offsets and epochs, but no records.
///
/// All calls are synchronous. Truncation and a new epoch always change the epoch index, even if no record is removed
/// (KAFKA-10706).
public protocol ReplicaLog {
  /// The first offset that can be read.
  var logStartOffset: Offset { get }
  /// The offset after the last record.
  var logEndOffset: Offset { get }
  /// The newest epoch in the epoch index. Nil if it is empty.
  var latestEpoch: LeaderEpoch? { get }
  /// The largest known epoch that is not above `epoch`, and its end. Nil if unknown (KIP-101, KIP-279).
  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)?
  /// Adds `epoch` to the epoch index. It starts at the log's end.
  mutating func beginEpoch(_ epoch: LeaderEpoch) throws(ReplicaLogFailure)
  /// Removes everything from `offset` on.
  mutating func truncate(to offset: Offset) throws(ReplicaLogFailure)
  /// Removes everything and starts again at `offset`.
  mutating func truncateFully(startingAt offset: Offset) throws(ReplicaLogFailure)
  /// Removes everything below `offset` from the readable log.
  mutating func advanceLogStart(to offset: Offset) throws(ReplicaLogFailure)
}
