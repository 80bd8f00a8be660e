import Primitives

/// Voters that change (KIP-853).
///
/// A set of voters counts as soon as it is in the log, and a truncation undoes it. A leader does not remove itself: it
/// resigns, and its successor does it. A removed voter is an observer at once, and observers get only committed records.
/// So no node has the best log while it wrongly believes that it must not lead.
extension RaftNode {
  /// Takes the voters from the log, after records were added or removed.
  mutating func readVoters(_ log: some RaftLog, _ effects: inout [RaftEffect]) {
    guard log.voters != storedVoters else { return }
    storedVoters = log.voters
    voters = storedVoters?.voters.map { Voter(id: $0.id) } ?? configuredVoters
    for voter in storedVoters?.voters ?? [] { addresses[voter.id] = voter }
    effects.append(.votersChanged)
  }

  // MARK: the leader

  mutating func changeVoters(
    _ token: RequestToken, _ change: VoterChange, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    guard case .leader(var leadership) = state else {
      return effects.append(.proposalRefused(token, .notLeader(leaderID: leaderID, epoch: epoch)))
    }
    let next: [QuorumVoter]
    switch voters(after: change, leadership) {
    case .success(let result): next = result
    case .failure(let refusal): return effects.append(.proposalRefused(token, refusal))
    }
    if change == .remove(identity.id) {
      resign(log, &effects)
      return effects.append(.proposalRefused(token, .notLeader(leaderID: nil, epoch: epoch)))
    }
    _ = try log.appendVoters(next, epoch: epoch)
    try log.flush()
    effects.append(.proposed(token, end: log.end))
    readVoters(log, &effects)
    // A node may be listed with the disk that it had before, too.
    let all = (leadership.voters + leadership.observers).sorted { $0.lastFetch ?? .zero > $1.lastFetch ?? .zero }
    leadership.voters = voters.filter { $0.id != identity.id }.map { voter in
      all.first { $0.replica.id == voter.id } ?? ReplicaProgress(replica: voter)
    }
    leadership.observers.removeAll { observer in voters.contains { $0.id == observer.replica.id } }
    state = .leader(leadership)
    advanceHighWatermark(log, &effects)
    try answerParkedFetches(log, &effects)
  }

  private func voters(after change: VoterChange, _ leadership: Leadership) -> Result<[QuorumVoter], ProposalRefusal> {
    func refused(_ reason: VoterRefusal) -> Result<[QuorumVoter], ProposalRefusal> { .failure(.voters(reason)) }
    // Without the first condition, two leaders could each add another voter to the same set.
    var isSettled = highWatermark > leadership.epochStartOffset && storedVoters?.offset ?? .none < highWatermark
    if flaw("voters change before the last change is committed") { isSettled = true }
    guard isSettled else { return refused(.changeUnderWay) }
    var next = voterAddresses
    let inSync = nodesInSync
    switch change {
    case .store: break
    case .add(let voter):
      guard !next.contains(where: { $0.id == voter.id }) else { return refused(.alreadyVoter) }
      guard inSync.contains(voter.id) else { return refused(.notInSync) }
      next.append(voter)
    case .remove(let id):
      guard let index = next.firstIndex(where: { $0.id == id }) else { return refused(.notVoter) }
      guard next.count > 1 else { return refused(.lastVoter) }
      next.remove(at: index)
    case .move(let voter):
      guard let index = next.firstIndex(where: { $0.id == voter.id }) else { return refused(.notVoter) }
      next[index] = voter
    }
    return next.count { inSync.contains($0.id) } > next.count / 2 ? .success(next) : refused(.noMajority)
  }

  /// This leader, and the voters and observers that had all of its records a moment ago. Empty on other nodes.
  public var nodesInSync: Set<BrokerID> {
    guard case .leader(let leadership) = state else { return [] }
    let recent = (leadership.voters + leadership.observers).filter { replica in
      replica.lastCaughtUp.map { now - $0 <= configuration.fetchTimeout / 2 } ?? false
    }
    return Set(recent.map(\.replica.id) + [identity.id])
  }

  /// Whether a controller that must copy everything has done so. It is complete only when one more record is committed.
  public var hasFollowerAwaitingRecord: Bool {
    guard case .leader(let leadership) = state else { return false }
    return leadership.parked.contains { $0.request.replica.id == .none }
  }

  /// Up to where a replica may read. A Fetch without an id comes from a controller that must copy everything.
  func readableEnd(for replica: ReplicaKey, _ log: some RaftLog) -> Offset {
    replica.id == .none || voters.contains { $0.id == replica.id } ? log.endOffset : highWatermark
  }

  // MARK: what others say

  /// The voters with their addresses.
  public var voterAddresses: [QuorumVoter] {
    voters.map { addresses[$0.id] ?? QuorumVoter(id: $0.id, host: "", port: 0) }
  }

  /// Nil for a node that was never named as a voter.
  public func address(of id: BrokerID) -> QuorumVoter? { addresses[id] }

  /// The voters according to this node and to those that it has asked, sorted. If this node's log is behind or empty,
  /// only the others know a new candidate or leader.
  public var possibleVoters: [BrokerID] { Set(voters.map(\.id) + reports.values.flatMap(\.voters)).sorted() }

  /// The nodes to ask for the leader.
  var searchable: [BrokerID] { possibleVoters.filter { $0 != identity.id } + bootstrapServers }

  /// Records the voters that a node has named in a response.
  mutating func note(voters named: [QuorumVoter], from peer: BrokerID, logEnd: OffsetAndEpoch?, _ log: some RaftLog) {
    guard !named.isEmpty else { return }
    reports[peer, default: VoterReport()].voters = named.map(\.id)
    reports[peer]?.votersAt = logEnd
    // Each node may have addresses of its own in its settings. Only a newer log replaces them.
    let isNewer = storedVoters != nil && logEnd.map { $0 > log.end } ?? true
    for voter in named where isNewer || addresses[voter.id] == nil { addresses[voter.id] = voter }
  }

  /// Call it when the log is up to date, so that former voters are no longer asked.
  mutating func forgetReportedVoters() {
    guard !voters.isEmpty else { return }
    for (peer, report) in reports where !report.voters.isEmpty { reports[peer]?.voters = [] }
  }
}
