import CommitLog
import Primitives
import Replication

/// Connects a partition's log to the replication core.
struct ReplicaLogAdapter: ReplicaLog {
  private let log: PartitionLog
  init(_ log: PartitionLog) { self.log = log }

  var logStartOffset: Offset { log.logStartOffset }
  /// If damage destroyed records in a follower's log, the log ends before them until they are copied again.
  var logEndOffset: Offset { log.copiedUpTo }
  var latestEpoch: LeaderEpoch? { log.copiedEpoch }
  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? { log.endOffset(for: epoch) }

  mutating func beginEpoch(_ epoch: LeaderEpoch) throws(ReplicaLogFailure) {
    try run { () throws(LogError) in try log.beginEpoch(epoch) }
  }
  mutating func truncate(to offset: Offset) throws(ReplicaLogFailure) {
    try run { () throws(LogError) in try log.truncate(to: offset) }
  }
  mutating func truncateFully(startingAt offset: Offset) throws(ReplicaLogFailure) {
    try run { () throws(LogError) in try log.truncateFully(startingAt: offset) }
  }
  mutating func advanceLogStart(to offset: Offset) throws(ReplicaLogFailure) {
    try run { () throws(LogError) in try log.advanceLogStart(to: offset) }
  }

  private func run(_ work: () throws(LogError) -> Void) throws(ReplicaLogFailure) {
    do throws(LogError) { try work() } catch { throw ReplicaLogFailure("\(error)") }
  }
}
