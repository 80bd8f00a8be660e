import Primitives

extension PartitionReplica {
  /// Whether a follower may join the ISR: its broker is registered, not fenced and not shutting down, and has fetched
  /// since its last start (KIP-903).
  func isEligible(_ follower: FollowerProgress) -> Bool {
    guard let broker = metadata?.broker(follower.id), broker.isEligible else { return false }
    return follower.brokerEpoch == broker.brokerEpoch || follower.brokerEpoch == .none
  }

  /// Proposes to add a follower to the ISR. It must have everything below the high watermark. This may lag after an
  /// election, so the follower also needs everything that was in the log when this epoch began.
  mutating func expandISR(with id: BrokerID, at now: Instant, into effects: inout [ReplicationEffect]) {
    var needed = highWatermark
    if flaw("a follower joins the ISR without the committed records") { needed = .zero }
    guard case .leader(let leader) = role, leader.pending == nil, !leader.isr.contains(id),
      leader.recoveryState == .recovered, let follower = leader.followers.first(where: { $0.id == id }),
      follower.logEndOffset >= needed, follower.logEndOffset >= leader.epochStartOffset, isEligible(follower),
      // As leader, it would bring deleted records back.
      max(.zero, follower.logStartOffset) >= leader.promisedStart ?? .zero
    else { return }
    propose(leader.isr + [id], at: now, into: &effects)
  }

  /// Proposes to remove followers that have not been caught up within `replica.lag.time.max.ms`.
  mutating func shrinkISR(at now: Instant, logEnd: Offset, into effects: inout [ReplicationEffect]) {
    guard case .leader(let leader) = role, leader.pending == nil else { return }
    let lagMax = configuration.replicaLagTimeMax
    let kept = leader.isr.filter { id in
      leader.followers.first { $0.id == id }?.isCaughtUp(leaderEnd: logEnd, now: now, lagMax: lagMax) ?? true
    }
    if kept.count < leader.isr.count { propose(kept, at: now, into: &effects) }
  }

  /// Sends a proposal. It affects the high watermark at once, and until new metadata confirms or replaces it.
  mutating func propose(_ isr: [BrokerID], at now: Instant, into effects: inout [ReplicationEffect]) {
    let ownEpoch = brokerEpoch
    let localID = localID
    let retryAt = now + configuration.alterPartitionRetry
    _ = withLeader { leader in
      let members = isr.map { id in
        AlterPartitionProposal.Member(
          id: id,
          brokerEpoch: id == localID
            ? ownEpoch : leader.followers.first { $0.id == id }?.brokerEpoch ?? .none)
      }
      let proposal = AlterPartitionProposal(
        leaderEpoch: leader.leaderEpoch, partitionEpoch: leader.partitionEpoch, isr: members,
        leaderRecoveryState: .recovered)
      leader.pending = PendingChange(proposal: proposal, retryAt: retryAt)
      effects.append(.alterPartition(proposal))
    }
  }

  /// Handles the controller's response to `proposal`: the partition's new state, or an error. Ignored unless this
  /// proposal is in flight.
  ///
  /// If a member is not eligible, the proposal is withdrawn. After other final errors, new metadata will arrive, and
  /// the proposal counts until then. After all other errors it is sent again.
  public mutating func alterPartitionResult(
    _ result: Result<(isr: [BrokerID], partitionEpoch: PartitionEpoch, leaderEpoch: LeaderEpoch), ErrorCode>,
    to proposal: AlterPartitionProposal, at now: Instant, logEndOffset: Offset,
    into effects: inout [ReplicationEffect]
  ) {
    guard case .leader(let current) = role, current.pending?.proposal == proposal else { return }
    let retryAt = now + configuration.alterPartitionRetry
    switch result {
    case .success(let state):
      guard state.leaderEpoch == current.leaderEpoch, state.partitionEpoch >= current.partitionEpoch else { return }
      _ = withLeader { leader in
        leader.isr = state.isr
        leader.partitionEpoch = state.partitionEpoch
        leader.recoveryState = proposal.leaderRecoveryState
        leader.pending = nil
      }
      metadata?.isr = state.isr
      metadata?.partitionEpoch = state.partitionEpoch
      metadata?.leaderRecoveryState = proposal.leaderRecoveryState
      advanceHighWatermark(at: now, logEnd: logEndOffset, into: &effects)
    case .failure(.ineligibleReplica):
      _ = withLeader { $0.pending = nil }
      advanceHighWatermark(at: now, logEnd: logEndOffset, into: &effects)
    case .failure(.fencedLeaderEpoch), .failure(.invalidUpdateVersion), .failure(.invalidRequest),
      .failure(.newLeaderElected), .failure(.unknownTopicId), .failure(.unknownTopicOrPartition):
      _ = withLeader { $0.pending?.retryAt = .distantFuture }
    case .failure:
      _ = withLeader { $0.pending?.retryAt = retryAt }
    }
  }

  /// The proposal to send to the controller. Nil if there is none, or if it waits for new metadata.
  public var proposalToSend: AlterPartitionProposal? {
    guard case .leader(let leader) = role, let pending = leader.pending, pending.retryAt < .distantFuture else {
      return nil
    }
    return pending.proposal
  }

  /// To be called regularly: answers produce requests after their timeout, removes slow followers from the ISR and
  /// repeats unanswered proposals.
  public mutating func tick(at now: Instant, logEndOffset: Offset, into effects: inout [ReplicationEffect]) {
    guard case .leader(let leader) = role else { return }
    let retryAt = now + configuration.alterPartitionRetry
    _ = withLeader { leader in
      leader.waiting.expire(at: now, .requestTimedOut, into: &effects)
      if let pending = leader.pending, pending.retryAt <= now {
        leader.pending?.retryAt = retryAt
        effects.append(.alterPartition(pending.proposal))
      }
    }
    if leader.pending == nil { shrinkISR(at: now, logEnd: logEndOffset, into: &effects) }
    advanceHighWatermark(at: now, logEnd: logEndOffset, into: &effects)
  }

  /// When `tick` must be called next. Nil if nothing depends on the time. Slow followers are looked for every half
  /// `replica.lag.time.max.ms`, counted from `now`.
  public func nextDeadline(after now: Instant) -> Instant? {
    guard case .leader(let leader) = role else { return nil }
    var next = now + configuration.replicaLagTimeMax / 2
    next = min(next, leader.waiting.earliestDeadline)
    if let pending = leader.pending { next = min(next, pending.retryAt) }
    return next
  }
}
