import Primitives

/// What another voter reported about itself, in a response to a request that this node sent to the voter's configured
/// address.
struct VoterReport: Sendable {
  var epoch = LeaderEpoch.none
  /// The end of its log, and the time of the report.
  var logEnd: (end: OffsetAndEpoch, at: Instant)?
  /// The voters that it has named, and where its log ended then.
  var voters: [BrokerID] = []
  var votersAt: OffsetAndEpoch?
}

/// A vote request whose candidate has not confirmed its epoch yet.
struct UnconfirmedVote: Sendable {
  var token: RequestToken
  var request: VoteRequest
}

/// Nobody is authenticated, so anyone can send a request. What a request claims about its sender (an epoch, a
/// leadership) changes nothing in this node. Instead, this node asks the voter itself, over its own connection.
extension RaftNode {
  var believesStrangers: Bool { flaw("a voter believes what requests claim about their sender") }

  /// Whether the candidate must first confirm that it is in the epoch of its request.
  func needsConfirmation(_ request: VoteRequest) -> Bool {
    if believesStrangers { return false }
    if request.epoch > epoch { return true }
    return !request.isPreVote && (reports[request.candidate.id]?.epoch ?? .none) < request.epoch
  }

  /// Delays the response until the candidate has answered. This costs one more round trip for each election.
  mutating func confirm(
    _ token: RequestToken, _ request: VoteRequest, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    // Each candidate has its own limit. So requests in the name of a voter that does not respond cannot keep others
    // from being elected.
    guard unconfirmed.filter({ $0.request.candidate.id == request.candidate.id }).count < 64 else {
      return refuse(token, &effects)
    }
    unconfirmed.append(UnconfirmedVote(token: token, request: request))
    try inquire(request.candidate.id, &log, &effects)
  }

  private mutating func refuse(_ token: RequestToken, _ effects: inout [RaftEffect]) {
    reply(token, .vote(VoteResponse(error: .none, leaderID: leaderID, epoch: epoch, isGranted: false)), &effects)
  }

  /// Asks a voter for its epoch, its leader and the end of its log, unless such a request is already in flight. Sends a
  /// Fetch that requests no records and acknowledges none.
  mutating func inquire(
    _ peer: BrokerID, maxWait: TimeSpan = .zero, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    guard !inquiries.contains(where: { $0.to == peer }) else { return }
    if mayVote { try log.flushIfBehind() }
    var request = FetchRequest(
      clusterID: clusterID, replica: ReplicaKey(id: .none), currentLeaderEpoch: epoch, fetchOffset: log.endOffset,
      lastFetchedEpoch: log.lastEpoch, maxWait: maxWait, maxBytes: 0)
    // A leader of an older release would wait for records, unless it has news of the high watermark.
    if maxWait > .zero { request.highWatermark = .none }
    _ = send(to: peer, .fetch(request), &effects)
    // Unlike other requests, this one stays valid when the role changes.
    inquiries.append(inFlight.removeLast())
  }

  mutating func handleInquiryResponse(
    _ peer: BrokerID, _ response: RaftResponse, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    if case .fetch(let answer) = response { _ = learn(answer.epoch, leaderID: answer.leaderID, &effects) }
    try settleUnconfirmed(from: peer, &log, &effects)
  }

  /// Decides the delayed votes for a candidate that has answered or does not respond.
  mutating func settleUnconfirmed(
    from peer: BrokerID, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    let settled = unconfirmed.filter { $0.request.candidate.id == peer }
    unconfirmed.removeAll { $0.request.candidate.id == peer }
    for vote in settled {
      if needsConfirmation(vote.request) {
        refuse(vote.token, &effects)
      } else {
        try handleVote(vote.token, vote.request, &log, &effects)
      }
    }
  }

  /// Records what a voter reported about itself.
  mutating func note(_ response: RaftResponse, from peer: BrokerID, _ log: some RaftLog) {
    let (epoch, leaderID) =
      switch response {
      case .vote(let answer): (answer.epoch, answer.leaderID)
      case .beginQuorumEpoch(let answer), .endQuorumEpoch(let answer): (answer.epoch, answer.leaderID)
      case .fetch(let answer): (answer.epoch, answer.leaderID)
      case .fetchSnapshot(let answer): (answer.epoch, answer.leaderID)
      }
    reports[peer, default: VoterReport()].epoch = epoch
    if silentLeader?.id == peer { silentLeader = nil }
    if case .fetch(let answer) = response {
      if let end = answer.logEnd { reports[peer]?.logEnd = (end, now) }
      note(voters: answer.voters, from: peer, logEnd: answer.logEnd, log)
    }
    // The voter itself says that it is the leader. So the news that it had stepped down was wrong, or older than this
    // epoch.
    if epoch == self.epoch, leaderID == peer, departedLeader == peer { departedLeader = nil }
  }

  /// Whether elections can have reached a higher epoch that a voter claims. Two voters that claim it are always
  /// believed: this node may have been down for long, or may have lost its disk.
  mutating func isPlausible(_ claimed: LeaderEpoch) -> Bool {
    if believesStrangers { return true }
    guard claimed <= EpochAllowance.ceiling else { return false }
    // A bootstrap server is one of the voters under another name.
    let witnesses = reports.count { $0.key > .none && $0.value.epoch >= claimed }
    if witnesses > 1 || (witnesses == 1 && possibleVoters.count == 1) { return true }
    return allowance.take(Int64(claimed.rawValue) - Int64(epoch.rawValue), at: now)
  }
}
