import Primitives

extension RaftNode {
  /// Learns from another voter's response: a higher epoch, or the leader of the current one. Returns true if the
  /// response does not belong to this node's current epoch and role, so the caller must ignore the rest of it.
  mutating func learn(_ epoch: LeaderEpoch, leaderID: BrokerID?, _ effects: inout [RaftEffect]) -> Bool {
    if epoch < self.epoch { return true }
    if epoch > self.epoch, !isPlausible(epoch) { return true }
    let leader = leaderID.flatMap { id in id != identity.id && possibleVoters.contains(id) ? id : nil }
    if epoch > self.epoch {
      if let leader { follow(leader, epoch: epoch, &effects) } else { becomeUnattached(epoch: epoch, &effects) }
      return true
    }
    guard let leader, leader != departedLeader else { return false }
    switch state {
    case .unattached, .candidate:
      follow(leader, epoch: epoch, &effects)
      return true
    case .prospective where quorumState.leaderID == nil:
      follow(leader, epoch: epoch, &effects)
      return true
    default: return false
    }
  }

  mutating func becomeUnattached(epoch: LeaderEpoch, _ effects: inout [RaftEffect]) {
    // A higher epoch alone does not delay this node's own election.
    let deadline: Instant
    switch state {
    case .unattached(let unattached): deadline = unattached.electionDeadline
    case .prospective(let ballot), .candidate(let ballot): deadline = ballot.deadline
    case .follower(let following): deadline = following.fetchDeadline
    case .resigned(let old): deadline = old
    case .leader: deadline = now + electionTimeout()
    }
    become(
      .unattached(
        Unattached(electionDeadline: isVoter ? deadline : .distantFuture, search: FetchSchedule(due: now))),
      QuorumState(epoch: epoch, votedFor: epoch == self.epoch ? votedFor : nil), &effects)
  }

  mutating func follow(_ leader: BrokerID, epoch: LeaderEpoch, _ effects: inout [RaftEffect]) {
    (lostElections, searchRounds) = (0, 0)
    hasCompany = true
    if silentLeader?.id != leader { silentLeader = nil }
    become(
      .follower(
        Following(
          leaderID: leader, fetchDeadline: nextFetchDeadline(), fetch: FetchSchedule(due: now))),
      QuorumState(epoch: epoch, leaderID: leader, votedFor: epoch == self.epoch ? votedFor : nil), &effects)
  }

  /// Changes the role. All changes go through this function. It forgets the old role's requests and answers delayed
  /// fetches.
  mutating func become(_ new: RoleState, _ newQuorumState: QuorumState, _ effects: inout [RaftEffect]) {
    invariant(newQuorumState.epoch >= epoch, "epoch goes back from \(epoch) to \(newQuorumState.epoch)")
    if newQuorumState.epoch > epoch { departedLeader = nil }
    let old = state
    let oldQuorumState = quorumState
    state = new
    quorumState = newQuorumState
    quorumState.isIncomplete = oldQuorumState.isIncomplete
    // The rules of elections ensure that the new leader has the best log.
    if case .leader = new { quorumState.isIncomplete = false }
    inFlight = []
    if case .leader(let leadership) = old {
      effects.append(.lostLeadership(epoch: oldQuorumState.epoch))
      for fetch in leadership.parked {
        let response = fetchError(.notLeaderOrFollower)
        reply(fetch.token, .fetch(response), &effects)
      }
    }
    if oldQuorumState.leaderID != leaderID || oldQuorumState.epoch != epoch {
      effects.append(.leaderChanged(leaderID, epoch: epoch))
    }
  }

  mutating func reply(_ token: RequestToken, _ response: RaftResponse, _ effects: inout [RaftEffect]) {
    persistBeforeMessage(&effects)
    effects.append(.reply(token, response))
  }

  mutating func send(to peer: BrokerID, _ request: RaftRequest, _ effects: inout [RaftEffect]) -> RequestID {
    persistBeforeMessage(&effects)
    lastRequestID = RequestID(lastRequestID.rawValue.adding(clamping: 1))
    var deadline = now + configuration.requestTimeout
    // The peer may delay its response to a Fetch for this time.
    if case .fetch(let fetch) = request { deadline = deadline + fetch.maxWait }
    inFlight.append(InFlight(id: lastRequestID, to: peer, deadline: deadline))
    effects.append(.send(to: peer, lastRequestID, request))
    return lastRequestID
  }

  /// Epoch and vote must be durable before a message is sent (Raft §5.1). The leader's id need not be: a leader already
  /// has a majority of the votes in its epoch, so there cannot be a second one.
  private mutating func persistBeforeMessage(_ effects: inout [RaftEffect]) {
    if flaw("votes are sent before they are durable") { return }
    if persisted.epoch != epoch || persisted.votedFor != votedFor { persistIfChanged(&effects) }
  }

  /// The file keeps an epoch's leader until the next epoch, even if this leader has resigned or is gone. Otherwise,
  /// Apache Kafka would start the former leader as a candidate of the epoch that it led, and end it with an error.
  mutating func persistIfChanged(_ effects: inout [RaftEffect]) {
    var state = quorumState
    if state.leaderID == nil, state.epoch == persisted.epoch { state.leaderID = persisted.leaderID }
    guard persisted != state else { return }
    persisted = state
    effects.append(.persist(state))
  }

  func isOtherCluster(_ clusterID: String?) -> Bool {
    guard let clusterID else { return false }
    return clusterID != self.clusterID
  }

  /// Advances the high watermark and reports it.
  mutating func commit(upTo offset: Offset, _ effects: inout [RaftEffect]) {
    guard offset > highWatermark else { return }
    highWatermark = offset
    effects.append(.committed(upTo: offset))
  }
}
