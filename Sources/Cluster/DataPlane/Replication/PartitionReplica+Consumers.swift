import Primitives

/// How to answer a consumer's Fetch.
public enum ConsumerFetchDecision: Hashable, Sendable {
  /// Return whole batches below `upTo`, if there are any. For `read_committed`, the shell lowers `upTo` to the last
  /// stable offset.
  case read(from: Offset, upTo: Offset, highWatermark: Offset, logStartOffset: Offset)
  case error(ErrorCode)
}

extension PartitionReplica {
  /// Handles a consumer's Fetch. The leader and (since KIP-392) followers return records below their own high
  /// watermark. It changes nothing, but without `mutating` each call would copy the replica.
  public mutating func consumerFetch(
    currentLeaderEpoch: LeaderEpoch, offset: Offset, log: some ReplicaLog
  ) -> ConsumerFetchDecision {
    guard isLeader || isFollower else { return .error(failure == nil ? .notLeaderOrFollower : .kafkaStorageError) }
    if let code = checkEpoch(currentLeaderEpoch) { return .error(code) }
    guard offset >= log.logStartOffset, offset <= log.logEndOffset else { return .error(.offsetOutOfRange) }
    if isFollower, offset > highWatermark { return .error(.offsetNotAvailable) }
    return .read(
      from: offset, upTo: highWatermark, highWatermark: highWatermark, logStartOffset: log.logStartOffset)
  }

  /// The first and last offset for ListOffsets, from the leader. For a consumer, the last offset is the high watermark.
  /// It is not available until it has reached the start of the leader's epoch, because it could be lower than an
  /// earlier answer. For a replica, the last offset is the log's end.
  public func listOffsets(
    currentLeaderEpoch: LeaderEpoch, forReplica: Bool, log: some ReplicaLog
  ) -> Result<(earliest: Offset, latest: Offset), ErrorCode> {
    guard case .leader(let leader) = role else {
      return .failure(failure == nil ? .notLeaderOrFollower : .kafkaStorageError)
    }
    if let code = checkEpoch(currentLeaderEpoch) { return .failure(code) }
    if forReplica { return .success((log.logStartOffset, log.logEndOffset)) }
    guard highWatermark >= leader.epochStartOffset else { return .failure(.offsetNotAvailable) }
    return .success((log.logStartOffset, highWatermark))
  }

  /// Answers OffsetForLeaderEpoch as the leader. Epoch and offset are −1 if unknown.
  public func offsetForLeaderEpoch(
    currentLeaderEpoch: LeaderEpoch, _ epoch: LeaderEpoch, log: some ReplicaLog
  ) -> Result<(epoch: LeaderEpoch, endOffset: Offset), ErrorCode> {
    guard isLeader else { return .failure(failure == nil ? .notLeaderOrFollower : .kafkaStorageError) }
    if let code = checkEpoch(currentLeaderEpoch) { return .failure(code) }
    guard let known = log.endOffset(for: epoch) else { return .success((.none, .none)) }
    return .success((known.epoch, known.offset))
  }
}
