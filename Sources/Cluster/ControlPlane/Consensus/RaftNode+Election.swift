import Primitives

extension RaftNode {
  /// Asks for pre-votes. A single voter becomes a candidate at once.
  mutating func standForElection(_ log: inout some RaftLog, _ effects: inout [RaftEffect]) throws(RaftLogError) {
    if majority == 1 || flaw("elections begin without a pre-vote") { return try becomeCandidate(&log, &effects) }
    become(.prospective(ballot()), knownLeaderState, &effects)
    try requestVotes(isPreVote: true, &log, &effects)
  }

  /// The quorum state for an election. Forgets a leader that is gone, but keeps one that was only silent, to return to
  /// it.
  private var knownLeaderState: QuorumState {
    guard case .follower(let following) = state, !following.leaderIsGone else {
      return QuorumState(epoch: epoch, votedFor: votedFor)
    }
    return quorumState
  }

  private mutating func becomeCandidate(
    _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    guard epoch.next > epoch else { return loseElection(&effects) }
    become(.candidate(ballot()), QuorumState(epoch: epoch.next, votedFor: identity), &effects)
    if majority == 1 { return try becomeLeader(granting: [identity], &log, &effects) }
    try requestVotes(isPreVote: false, &log, &effects)
  }

  private mutating func ballot() -> Ballot {
    Ballot(
      deadline: now + electionTimeout(), undecided: voters.filter { $0.id != identity.id }.map(\.id),
      granted: [identity])
  }

  private mutating func requestVotes(
    isPreVote: Bool, of peer: BrokerID? = nil, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    try log.flushIfBehind()
    for voter in voters where voter.id != identity.id && (peer ?? voter.id) == voter.id {
      let request = VoteRequest(
        clusterID: clusterID, target: voter, candidate: identity, epoch: epoch, logEnd: log.end, isPreVote: isPreVote)
      _ = send(to: voter.id, .vote(request), &effects)
    }
  }

  mutating func handleVote(
    _ token: RequestToken, _ request: VoteRequest, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    var error = ErrorCode.none
    var isGranted = false
    if isOtherCluster(request.clusterID) {
      error = .inconsistentClusterId
    } else if request.target.id != .none, !request.target.matches(identity) {
      error = .invalidVoterKey
    } else if request.epoch < epoch {
      error = .fencedLeaderEpoch
    } else if !isWellFormed(request) {
      error = .invalidRequest
    } else if !mayBeVoter(request.candidate) || request.candidate.id == identity.id {
      error = .inconsistentVoterSet
    } else if needsConfirmation(request) {
      // This applies to pre-votes as well: a sender that has really been in that epoch cannot follow a leader of an
      // older one.
      return try confirm(token, request, &log, &effects)
    } else if request.isPreVote, request.epoch == epoch, goesBefore(request, log.end) {
      // Its answer may be a refusal from the time when it still had a leader, so it is asked again.
      inFlight.removeAll { $0.to == request.candidate.id }
      try requestVotes(isPreVote: true, of: request.candidate.id, &log, &effects)
    } else {
      if request.epoch > epoch { becomeUnattached(epoch: request.epoch, &effects) }
      try log.flushIfBehind()
      let isUpToDate = request.logEnd >= log.end || flaw("candidates with older logs get votes")
      isGranted =
        isUpToDate && mayJudge(request) && (request.isPreVote ? mayGrantPreVote : mayGrantVote(request.candidate))
      if isGranted && request.isPreVote {
        giveWay()
      } else if isGranted {
        become(
          .unattached(Unattached(electionDeadline: now + electionTimeout(), search: FetchSchedule(due: nil))),
          QuorumState(epoch: epoch, votedFor: request.candidate), &effects)
      }
    }
    reply(
      token,
      .vote(VoteResponse(error: error, leaderID: leaderID, epoch: epoch, isGranted: isGranted)), &effects)
  }

  private func mayBeVoter(_ key: ReplicaKey) -> Bool {
    voters.first { $0.id == key.id }?.matches(key) ?? possibleVoters.contains(key.id)
  }

  /// A candidate's log must end before its new epoch. For a pre-vote, the log may end in the current epoch.
  private func isWellFormed(_ request: VoteRequest) -> Bool {
    request.logEnd.offset >= .zero && request.logEnd.epoch >= .zero
      && (request.isPreVote ? request.logEnd.epoch <= request.epoch : request.logEnd.epoch < request.epoch)
  }

  /// KIP-996: the leader, and followers that have fetched from it, see no need for an election.
  private var mayGrantPreVote: Bool {
    switch state {
    case .leader: false
    case .follower(let following): !following.hasFetched || following.leaderIsGone
    case .unattached, .prospective, .candidate, .resigned: true
    }
  }

  /// Two voters that ask each other at the same time would both become candidates, and split the votes. So with equal
  /// logs, only the one with the lower id goes on.
  private func goesBefore(_ request: VoteRequest, _ logEnd: OffsetAndEpoch) -> Bool {
    guard case .prospective(let ballot) = state, ballot.undecided.contains(request.candidate.id) else { return false }
    return request.logEnd == logEnd && identity.id < request.candidate.id
  }

  /// Leaves the voter that got a pre-vote some time to ask for the vote, before this one starts an election.
  private mutating func giveWay() {
    let earliest = now + configuration.electionTimeout / 4
    switch state {
    case .follower(var following):
      following.fetchDeadline = max(following.fetchDeadline, earliest)
      state = .follower(following)
    case .unattached(var unattached):
      unattached.electionDeadline = max(unattached.electionDeadline, earliest)
      state = .unattached(unattached)
    default: break
    }
  }

  /// One vote in each epoch, and none if the epoch's leader is known.
  private func mayGrantVote(_ candidate: ReplicaKey) -> Bool {
    if flaw("a voter votes twice in an epoch"), leaderID == nil { return true }
    return switch state {
    case .unattached, .prospective: leaderID == nil && (votedFor == nil || votedFor == candidate)
    case .candidate, .leader, .follower, .resigned: false
    }
  }

  mutating func handleVoteResponse(
    _ peer: BrokerID, _ response: VoteResponse, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    guard !learn(response.epoch, leaderID: response.leaderID, &effects) else { return }
    try countVote(peer, isGranted: response.isGranted && response.error == .none, &log, &effects)
  }

  /// Counts a response. No response counts as a refusal. After a lost election, the next attempt waits for a back-off.
  mutating func countVote(
    _ peer: BrokerID, isGranted: Bool, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    var ballot: Ballot
    let isPreVote: Bool
    switch state {
    case .prospective(let current): (ballot, isPreVote) = (current, true)
    case .candidate(let current): (ballot, isPreVote) = (current, false)
    default: return
    }
    guard let index = ballot.undecided.firstIndex(of: peer) else { return }
    ballot.undecided.remove(at: index)
    if isGranted, let voter = voters.first(where: { $0.id == peer }) { ballot.granted.append(voter) }
    if !isPreVote { stopWaitingForSilentLeader(&ballot) }
    state = isPreVote ? .prospective(ballot) : .candidate(ballot)
    if ballot.granted.count >= majority {
      if isPreVote {
        try becomeCandidate(&log, &effects)
      } else {
        try becomeLeader(granting: ballot.granted, &log, &effects)
      }
    } else if ballot.granted.count + ballot.undecided.count < majority {
      loseElection(&effects)
    }
  }

  mutating func loseElection(_ effects: inout [RaftEffect]) {
    if case .prospective = state, let leaderID {
      return follow(leaderID, epoch: epoch, &effects)
    }
    lostElections += 1
    let retry = Unattached(electionDeadline: now + electionBackoff(), search: FetchSchedule(due: now))
    become(.unattached(retry), QuorumState(epoch: epoch, votedFor: votedFor), &effects)
  }
}

extension RaftLog {
  /// Flushes if anything is not flushed yet.
  mutating func flushIfBehind() throws(RaftLogError) {
    if flushedOffset < endOffset { try flush() }
  }
}
