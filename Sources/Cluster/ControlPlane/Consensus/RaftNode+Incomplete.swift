import Primitives

/// Rules for a voter that may have forgotten votes or acknowledged records, because its disk is new or was damaged.
///
/// The others relied on it, so it must not help to elect a candidate that lacks what it forgot. Until it has copied
/// everything that it can ever have acknowledged, it does not vote or start elections, and its fetches acknowledge
/// nothing.
///
/// There is one exception: it takes part if it has heard from *all* other voters and none has a better log than the
/// candidate, unless that log lacks records that this voter knows to be committed. This is so in a new cluster, or after
/// a majority has lost its disks.
extension RaftNode {
  /// Whether this node may not vote or acknowledge records yet. With an empty log, a controller cannot know whether it
  /// is a voter. So this holds for all controllers.
  public var isIncomplete: Bool {
    quorumState.isIncomplete && mayVote && !flaw("a voter with a new disk votes")
  }

  /// How long a voter's report about its log is valid.
  private var reportLifetime: TimeSpan { configuration.fetchTimeout * 2 }

  /// Whether all voters except `candidate` and this node reported recently, and none has a log better than `end` or has
  /// reached `epoch`. In an epoch that was reached, this node may have voted for another candidate and forgotten it.
  private func isBest(_ end: OffsetAndEpoch, in epoch: LeaderEpoch, candidate: BrokerID) -> Bool {
    guard end.offset >= configuration.knownCommitted else { return false }
    guard let electorate = voters(of: candidate, at: end) else { return false }
    return electorate.allSatisfy { voter in
      if voter == identity.id || voter == candidate { return true }
      guard let report = reports[voter], let logEnd = report.logEnd, now < logEnd.at + reportLifetime else {
        return false
      }
      return logEnd.end <= end && report.epoch < epoch
    }
  }

  /// Whether all other voters have reported, and neither their logs nor this one has all committed records.
  package func hasQuorumLostRecords(_ log: some RaftLog) -> Bool {
    let committed = configuration.knownCommitted
    guard isIncomplete, log.endOffset < committed, case .unattached = state, !searchable.isEmpty else { return false }
    return searchable.allSatisfy { voter in
      guard let logEnd = reports[voter]?.logEnd else { return false }
      return now < logEnd.at + reportLifetime && logEnd.end.offset < committed
    }
  }

  /// The voters according to a candidate whose log ends at `end`. Nil if they are not known.
  private func voters(of candidate: BrokerID, at end: OffsetAndEpoch) -> [BrokerID]? {
    let report = reports[candidate]
    if let report, !report.voters.isEmpty { return report.votersAt == end ? report.voters : nil }
    // A candidate that reports its log without voters is of a version in which they never change.
    let hasOurs = candidate == identity.id || end == .zero || (report?.logEnd?.end == end && storedVoters == nil)
    return hasOurs && !voters.isEmpty ? voters.map(\.id) : nil
  }

  func mayStand(_ log: some RaftLog) -> Bool {
    isVoter && !wouldFoundSecondCluster && (!isIncomplete || isBest(log.end, in: epoch.next, candidate: identity.id))
  }

  func mayJudge(_ request: VoteRequest) -> Bool {
    let epoch = request.isPreVote ? request.epoch.next : request.epoch
    return !isIncomplete || isBest(request.logEnd, in: epoch, candidate: request.candidate.id)
  }

  /// The voter to ask next while no leader is known. An incomplete voter must hear from all others, so it asks them in
  /// turn.
  mutating func nextToSearch() -> BrokerID? {
    let others = searchable
    guard isIncomplete, !others.isEmpty else { return others.randomElement(using: &random) }
    searched = (searched + 1) % others.count
    return others[searched]
  }

  /// Called after another voter has answered. Once all have reported, the voter of a new cluster with the best log
  /// starts an election without further delay. If logs are equal, the voter with the lowest id comes first.
  mutating func advanceSearch(_ log: some RaftLog) {
    guard isIncomplete, isVoter, case .unattached(var unattached) = state else { return }
    let others = searchable
    guard !others.isEmpty else { return }
    if unattached.search.inFlight == nil, reports[others[(searched + 1) % others.count]]?.logEnd == nil {
      unattached.search.due = now
    }
    if lostElections == 0, mayStand(log) {
      let before = voters.count { $0.id < identity.id && reports[$0.id]?.logEnd?.end == log.end }
      unattached.electionDeadline = min(
        unattached.electionDeadline, now + configuration.electionTimeout / 4 * Int64(before))
    }
    state = .unattached(unattached)
  }

  /// Checks whether a fetch from the leader has made this voter complete. There are two proofs:
  ///
  /// - This voter voted for the leader after it had lost its disk, so the leader had the best log of all. It also has a
  ///   record of the leader's epoch, so it has everything before that record.
  /// - This voter once had everything that the leader had, and later records have been committed since. Its own fetches
  ///   acknowledge nothing, so a majority of the others has these records. Therefore no newer leader had been elected
  ///   before it lost its disk.
  mutating func judgeCompleteness(hasAll: Bool, _ log: some RaftLog) {
    guard isIncomplete, case .follower(var following) = state else { return }
    if hasAll, following.caughtUpAt == nil { following.caughtUpAt = log.endOffset }
    state = .follower(following)
    let hasVotedForIt = votedFor?.id == following.leaderID && log.lastEpoch == epoch
    guard hasVotedForIt || following.caughtUpAt.map({ $0 < highWatermark }) == true else { return }
    quorumState.isIncomplete = false
    // This node may have voted in this epoch before. From now on, that vote counts as one for the leader.
    if votedFor == nil { quorumState.votedFor = ReplicaKey(id: following.leaderID) }
  }

  /// Checks the epoch on disk. If elections cannot have reached it, a stranger has raised it. Then the epoch of the log
  /// replaces it, and the voter counts as incomplete.
  static func healed(_ state: QuorumState, lastEpoch: LeaderEpoch) -> QuorumState {
    guard Int64(state.epoch.rawValue) - Int64(lastEpoch.rawValue) > longestGap else { return state }
    return QuorumState(epoch: lastEpoch, isIncomplete: true)
  }

  /// How many elections in a row can fail before one leaves a record in the log.
  static var longestGap: Int64 { 100_000 }
}
