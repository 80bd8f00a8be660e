import Primitives

/// How to answer a follower's Fetch.
public enum FollowerFetchDecision: Hashable, Sendable {
  case read(from: Offset, upTo: Offset, highWatermark: Offset, logStartOffset: Offset)
  /// The follower's log diverges. It must truncate to this epoch and end offset (`DivergingEpoch` of KIP-595).
  case diverging(epoch: LeaderEpoch, endOffset: Offset, highWatermark: Offset, logStartOffset: Offset)
  case error(ErrorCode)
}

extension PartitionReplica {
  /// Checks whether a batch may be appended now. The log checks sequence numbers afterwards. `acks` is −1, 0 or 1.
  ///
  /// Do not apply this to a batch that is already in the log: it must wait like its first copy, even with too few
  /// in-sync replicas. Kafka rejects it. Then librdkafka assumes that the batch was never written, and may send its
  /// records again in other batches. Their sequence numbers do not match, so the records are written twice.
  @inlinable @inline(__always)
  public func checkProduce(acks: Int16, currentEpoch: LeaderEpoch = .none) -> ErrorCode? {
    guard (-1...1).contains(acks) else { return .invalidRequiredAcks }
    guard case .leader(let leader) = role else {
      return failure == nil ? .notLeaderOrFollower : .kafkaStorageError
    }
    if let code = checkEpoch(currentEpoch) { return code }
    return acks == -1 && leader.isr.count < effectiveMinInSyncReplicas ? .notEnoughReplicas : nil
  }

  /// Called after the leader's log was appended to. `logEndOffset` is its new end.
  public mutating func appended(
    logEndOffset: Offset, at now: Instant, into effects: inout [ReplicationEffect]
  ) {
    advanceHighWatermark(at: now, logEnd: logEndOffset, into: &effects)
  }

  /// Answers `token` once everything below `upTo` is committed, after a timeout, or when another broker becomes leader.
  /// Also for duplicates, because their original may not be committed yet. Calls must be in the order of offsets,
  /// except for duplicates, which may wait a little longer.
  ///
  /// Like Kafka, it also waits while there are fewer in-sync replicas than `min.insync.replicas`. They may return, and
  /// a client without a response does not send again what is already in the log. If the records are committed but there
  /// are too few in-sync replicas now, the response says so.
  public mutating func awaitReplication(
    token: UInt64, upTo: Offset, deadline: Instant, into effects: inout [ReplicationEffect]
  ) {
    let isCommitted = upTo <= highWatermark
    let least = effectiveMinInSyncReplicas
    let isLeading: Void? = withLeader { leader in
      if isCommitted {
        let code = leader.isr.count < least ? ErrorCode.notEnoughReplicasAfterAppend : .none
        effects.append(.acknowledge(token: token, code))
      } else {
        leader.waiting.append(token: token, upTo: upTo, deadline: deadline)
      }
    }
    if isLeading == nil { effects.append(.acknowledge(token: token, .notLeaderOrFollower)) }
  }

  /// No waiting request times out before this. `distantFuture` if none waits.
  public var acknowledgementDeadline: Instant {
    if case .leader(let leader) = role { leader.waiting.earliestDeadline } else { .distantFuture }
  }

  /// Handles a follower's Fetch. Records its progress, which may advance the high watermark and the ISR, and says what
  /// to send. `lastFetchedEpoch` is −1 for an empty log. Where there is authentication, the sender must have been
  /// authenticated as a broker (CVE-2018-1288).
  public mutating func followerFetch(
    from id: BrokerID, brokerEpoch: BrokerEpoch, truncations: Int64 = 0, currentLeaderEpoch: LeaderEpoch,
    fetchOffset: Offset, lastFetchedEpoch: LeaderEpoch, logStartOffset: Offset, at now: Instant, log: some ReplicaLog,
    into effects: inout [ReplicationEffect]
  ) -> FollowerFetchDecision {
    guard isLeader else { return .error(failure == nil ? .notLeaderOrFollower : .kafkaStorageError) }
    if let code = checkEpoch(currentLeaderEpoch) { return .error(code) }
    // KIP-903: a fetch that a broker sent before it restarted says nothing about its current log.
    guard let broker = metadata?.broker(id), id != localID, brokerEpoch == .none || brokerEpoch >= broker.brokerEpoch
    else { return .error(.notLeaderOrFollower) }
    let end = log.logEndOffset
    // A truncation is remembered only for a broker epoch that the metadata confirms.
    if isMirror, brokerEpoch > broker.brokerEpoch, fetchOffset > end { return .error(.notLeaderOrFollower) }
    if isMirror, brokerEpoch == broker.brokerEpoch {
      let offset = lastFetchedEpoch == .none ? .none : fetchOffset
      switch doubtFetch(from: id, at: offset, after: truncations, in: brokerEpoch, leaderEnd: end) {
      case .mustEnd(let cut):
        return .diverging(
          epoch: lastFetchedEpoch, endOffset: cut, highWatermark: highWatermark, logStartOffset: log.logStartOffset)
      case .overtaken: return .error(.notLeaderOrFollower)
      case nil: break
      }
    }
    if isMirror, lastFetchedEpoch > log.latestEpoch ?? .none {
      // A mirror's leader has no epoch of its own, so a follower may know a newer one.
      if let latest = log.latestEpoch {
        return .diverging(
          epoch: latest, endOffset: end, highWatermark: highWatermark, logStartOffset: log.logStartOffset)
      }
    } else if lastFetchedEpoch != .none {
      guard var known = log.endOffset(for: lastFetchedEpoch) else { return .error(.offsetOutOfRange) }
      if flaw("a leader compares only the length of a follower's log") { known = (lastFetchedEpoch, end) }
      if known.epoch < lastFetchedEpoch || known.offset < fetchOffset {
        return .diverging(
          epoch: known.epoch, endOffset: known.offset, highWatermark: highWatermark,
          logStartOffset: log.logStartOffset)
      }
    }
    guard fetchOffset >= log.logStartOffset, fetchOffset <= end else { return .error(.offsetOutOfRange) }
    // Without authentication, any client can claim to be a follower, but it is unlikely to know the broker's epoch.
    // An epoch that this leader does not know yet counts as soon as the metadata confirms it.
    guard brokerEpoch == broker.brokerEpoch else {
      return .read(from: fetchOffset, upTo: end, highWatermark: highWatermark, logStartOffset: log.logStartOffset)
    }
    let start = log.logStartOffset
    let isInSync = withLeader { leader -> Bool in
      guard let index = leader.followers.firstIndex(where: { $0.id == id }) else { return false }
      var follower = leader.followers[index]
      // A restarted broker may have much to copy, so writes wait for it only when it has caught up again.
      if follower.brokerEpoch != brokerEpoch, !leader.isInMaximalISR(id) {
        follower = FollowerProgress(id: id, lastCaughtUp: FollowerProgress.never, truncations: follower.truncations)
      }
      follower.brokerEpoch = brokerEpoch
      follower.logStartOffset = logStartOffset
      follower.record(fetchOffset: fetchOffset, leaderEnd: end, now: now)
      leader.followers[index] = follower
      leader.promisedStart = min(leader.promisedStart ?? start, start)
      return leader.isr.contains(id)
    }
    if isInSync == true {
      // The high watermark cannot pass what a member of the ISR has.
      if fetchOffset > highWatermark { advanceHighWatermark(at: now, logEnd: end, into: &effects) }
    } else {
      expandISR(with: id, at: now, into: &effects)
      advanceHighWatermark(at: now, logEnd: end, into: &effects)
    }
    return .read(from: fetchOffset, upTo: end, highWatermark: highWatermark, logStartOffset: log.logStartOffset)
  }

  /// The smallest log start offset of this leader, which is `logStart`, and of the followers that live or could be
  /// elected. From now on, no follower with an earlier start joins the ISR. −1 if one of them has not fetched yet, nil
  /// if this replica is not the leader.
  public mutating func promiseLowWatermark(logStart: Offset, isLive: (BrokerID) -> Bool) -> Offset? {
    let least = effectiveMinInSyncReplicas
    return withLeader { leader in
      var lowest = logStart
      // With too few in-sync replicas, those that have left stay eligible (KIP-966).
      for follower in leader.followers
      where isLive(follower.id) || leader.isInMaximalISR(follower.id) || leader.isr.count < least {
        lowest = min(lowest, follower.logStartOffset)
      }
      leader.promisedStart = max(leader.promisedStart ?? logStart, lowest)
      return lowest
    }
  }

  /// Sets the high watermark to the smallest log end of all replicas in the maximal ISR and of all eligible replicas
  /// that are caught up, because these may join the ISR at any moment. It does not move beyond `unsyncedFrom`, nor
  /// while there are fewer in-sync replicas than `min.insync.replicas` (KIP-966), and never decreases.
  mutating func advanceHighWatermark(at now: Instant, logEnd: Offset, into effects: inout [ReplicationEffect]) {
    guard let next = nextHighWatermark(at: now, logEnd: logEnd) else { return }
    invariant(next > highWatermark && next <= logEnd, "high watermark \(next) of \(partition) is out of range")
    invariant(next <= unsyncedFrom ?? next, "\(partition) commits records before the leader's fsync")
    invariant(isOnAllInSyncReplicas(below: next), "\(partition) commits records that its ISR lacks")
    highWatermark = next
    effects.append(.highWatermarkAdvanced(next))
    _ = withLeader { $0.waiting.complete(upTo: next, .none, into: &effects) }
  }

  private func isOnAllInSyncReplicas(below end: Offset) -> Bool {
    // The simulation must find this bug by its effect.
    if flaw("the high watermark does not wait for the last follower") { return true }
    guard case .leader(let leader) = role else { return false }
    return leader.followers.allSatisfy { $0.logEndOffset >= end || !leader.isr.contains($0.id) }
  }

  /// Whether writes wait for this follower, although it may not be in the ISR yet.
  public func waits(for id: BrokerID, logEnd: Offset, at now: Instant) -> Bool {
    guard case .leader(let leader) = role, let follower = leader.followers.first(where: { $0.id == id }) else {
      return false
    }
    return leader.isInMaximalISR(id)
      || follower.isCaughtUp(leaderEnd: logEnd, now: now, lagMax: configuration.replicaLagTimeMax)
  }

  /// Nil if the high watermark stays where it is.
  private func nextHighWatermark(at now: Instant, logEnd: Offset) -> Offset? {
    var least = effectiveMinInSyncReplicas
    if flaw("records commit with too few in-sync replicas") { least = 1 }
    guard logEnd > highWatermark, case .leader(let leader) = role, leader.isr.count >= least else {
      return nil
    }
    var candidate = min(logEnd, unsyncedFrom ?? logEnd)
    guard candidate > highWatermark else { return nil }
    for follower in leader.followers where follower.logEndOffset < candidate {
      if flaw("the high watermark does not wait for the last follower"), follower.id == leader.isr.last { continue }
      if leader.isInMaximalISR(follower.id)
        || (isEligible(follower)
          && follower.isCaughtUp(leaderEnd: logEnd, now: now, lagMax: configuration.replicaLagTimeMax))
      {
        candidate = follower.logEndOffset
        guard candidate > highWatermark else { return nil }
      }
    }
    return candidate
  }
}
