import Primitives

/// A follower's next Fetch from its leader.
public struct NextFetch: Hashable, Sendable {
  public var fetchOffset: Offset
  /// −1 for an empty log.
  public var lastFetchedEpoch: LeaderEpoch
  public var currentLeaderEpoch: LeaderEpoch
  public var logStartOffset: Offset

  @usableFromInline init(
    fetchOffset: Offset, lastFetchedEpoch: LeaderEpoch, currentLeaderEpoch: LeaderEpoch, logStartOffset: Offset
  ) {
    self.fetchOffset = fetchOffset
    self.lastFetchedEpoch = lastFetchedEpoch
    self.currentLeaderEpoch = currentLeaderEpoch
    self.logStartOffset = logStartOffset
  }
}

/// A leader's response to a follower's Fetch, without its records.
public struct FetchAnswer: Hashable, Sendable {
  public var error: ErrorCode
  public var diverging: (epoch: LeaderEpoch, endOffset: Offset)? {
    divergingEpoch == .none ? nil : (divergingEpoch, divergingEndOffset)
  }
  /// −1 if the logs agree.
  public var divergingEpoch: LeaderEpoch
  public var divergingEndOffset: Offset
  public var highWatermark: Offset
  public var logStartOffset: Offset

  public init(
    error: ErrorCode = .none, divergingEpoch: LeaderEpoch = .none, divergingEndOffset: Offset = .none,
    highWatermark: Offset, logStartOffset: Offset
  ) {
    self.error = error
    self.divergingEpoch = divergingEpoch
    self.divergingEndOffset = divergingEndOffset
    self.highWatermark = highWatermark
    self.logStartOffset = logStartOffset
  }
}

/// What to do with a leader's response.
public enum FetchAnswerDecision: Hashable, Sendable {
  /// Append the records, if there are any, then call `appendedFromLeader`.
  case append
  /// The log was truncated. Discard the records and fetch again at once.
  case truncated
  /// The response belongs to another epoch or offset. Discard it.
  case ignore
  /// Ask the leader for its first and last offset (ListOffsets), then call `leaderBounds`.
  case outOfRange
  /// Wait a little, then fetch again. New metadata may arrive first.
  case retryLater(ErrorCode)
}

extension PartitionReplica {
  /// The next Fetch. Nil if this replica is not a follower.
  @inlinable public func nextFetch(log: some ReplicaLog) -> NextFetch? {
    guard case .follower(let follower) = role else { return nil }
    return NextFetch(
      fetchOffset: log.logEndOffset, lastFetchedEpoch: log.latestEpoch ?? .none,
      currentLeaderEpoch: follower.leaderEpoch, logStartOffset: log.logStartOffset)
  }

  /// Checks the response to `request` before its records are appended.
  public mutating func fetchResponse(
    _ answer: FetchAnswer, to request: NextFetch, log: inout some ReplicaLog,
    into effects: inout [ReplicationEffect]
  ) -> FetchAnswerDecision {
    guard isCurrent(request, log) else { return .ignore }
    switch answer.error {
    case .none: break
    case .offsetOutOfRange: return .outOfRange
    default: return .retryLater(answer.error)
    }
    guard let diverging = answer.diverging else { return .append }
    // Truncate to the end of the largest common epoch, whichever end is smaller. If the epochs differ, the next Fetch
    // compares again.
    var target = min(diverging.endOffset, log.logEndOffset)
    if let local = log.endOffset(for: diverging.epoch) {
      target = local.epoch == diverging.epoch ? min(target, local.offset) : min(local.offset, log.logEndOffset)
    }
    return truncate(to: target, log: &log, into: &effects) ? .truncated : .ignore
  }

  /// Empties the log if it ends in an older epoch exactly where the leader's begins. The leader cannot tell where that
  /// epoch ended, so the records after the high watermark may never have been committed. To hide them is not enough:
  /// a crash may move the log's start back. Returns whether the response must be dropped.
  public mutating func dropUncompared(
    _ answer: FetchAnswer, to request: NextFetch, log: inout some ReplicaLog, into effects: inout [ReplicationEffect]
  ) -> Bool {
    let end = request.fetchOffset
    guard answer.logStartOffset == end, highWatermark < end, request.lastFetchedEpoch != request.currentLeaderEpoch,
      !isMirror
    else { return false }
    restart(at: end, log: &log, into: &effects)
    return true
  }

  /// Called after the response's records, if any, were appended. Takes over the leader's log start and high watermark.
  public mutating func appendedFromLeader(
    _ answer: FetchAnswer, log: inout some ReplicaLog, into effects: inout [ReplicationEffect]
  ) {
    guard isFollower else { return }
    if answer.logStartOffset > log.logStartOffset, answer.logStartOffset <= log.logEndOffset {
      do { try log.advanceLogStart(to: answer.logStartOffset) } catch { return fail(error, into: &effects) }
    }
    var known = max(min(answer.highWatermark, log.logEndOffset), log.logStartOffset)
    if flaw("a follower counts its whole log as committed") { known = log.logEndOffset }
    guard known > highWatermark else { return }
    highWatermark = known
    effects.append(.highWatermarkAdvanced(known))
  }

  /// Whether the log has not changed since `request` was sent. Otherwise the response must not change it.
  private func isCurrent(_ request: NextFetch, _ log: some ReplicaLog) -> Bool {
    guard case .follower(let follower) = role else { return false }
    return follower.leaderEpoch == request.currentLeaderEpoch && request.fetchOffset == log.logEndOffset
      && request.lastFetchedEpoch == log.latestEpoch ?? .none
  }

  /// Handles the leader's offsets after `outOfRange`. If this log ends before the leader's begins, it restarts there.
  /// If it ends after the leader's, it is truncated. Does nothing if the log has changed since `request`.
  public mutating func leaderBounds(
    for request: NextFetch, logStartOffset: Offset, logEndOffset: Offset, log: inout some ReplicaLog,
    into effects: inout [ReplicationEffect]
  ) {
    guard isCurrent(request, log) else { return }
    if logEndOffset < log.logEndOffset {
      _ = truncate(to: logEndOffset, log: &log, into: &effects)
    } else if logStartOffset > log.logEndOffset {
      restart(at: logStartOffset, log: &log, into: &effects)
    }
  }

  private mutating func restart(at start: Offset, log: inout some ReplicaLog, into effects: inout [ReplicationEffect]) {
    do { try log.truncateFully(startingAt: start) } catch { return fail(error, into: &effects) }
    highWatermark = start
    effects.append(.truncated(to: start, belowHighWatermark: false))
  }

  private mutating func truncate(
    to offset: Offset, log: inout some ReplicaLog, into effects: inout [ReplicationEffect]
  ) -> Bool {
    invariant(isFollower, "\(partition) truncates to a leader that it does not follow")
    let isBelow = offset < highWatermark
    do { try log.truncate(to: offset) } catch {
      fail(error, into: &effects)
      return false
    }
    highWatermark = min(highWatermark, log.logEndOffset)
    effects.append(.truncated(to: offset, belowHighWatermark: isBelow))
    return true
  }
}
