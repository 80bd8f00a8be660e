import Primitives

/// One member of the metadata quorum: Raft as in Kafka (KIP-595), with pre-vote (KIP-996), check-quorum, voters that
/// change (KIP-853) and snapshots (KIP-630). It replicates bytes and knows nothing about
/// topics.
///
/// A pure core. The shell passes in events and performs the effects *in order*. The core calls the log synchronously,
/// and flushes it before any effect that depends on this. So when an effect is performed, everything before it is
/// durable.
///
/// | from | on | to |
/// |-|-|-|
/// | unattached | election timeout | prospective |
/// | unattached | a leader becomes known | follower |
/// | prospective | pre-votes from a majority | candidate (epoch + 1) |
/// | prospective | majority impossible, or timeout | follower if the leader is known and alive, else unattached |
/// | candidate | votes from a majority | leader |
/// | candidate | majority impossible, or timeout | prospective, after a back-off |
/// | leader | no majority fetched for 1.5 fetch timeouts; asked to resign | resigned |
/// | follower | fetch timeout; leader resigned or gone | prospective |
/// | resigned | election timeout | prospective |
/// | any | a voter answers with a higher epoch | unattached, or follower if its leader is named |
///
/// Requests from other nodes never raise the epoch or name a leader: see `RaftNode+Confirmation`. Special rules apply
/// to a voter with a new disk: see `RaftNode+Incomplete`.
public struct RaftNode: Sendable {
  public let identity: ReplicaKey
  public let clusterID: String
  /// Sorted by id.
  public internal(set) var voters: [Voter]
  /// False for a node that is only a broker. Nothing relies on its disk, so it need not wait for a sync.
  public let mayVote: Bool
  public let configuration: RaftConfiguration

  /// The current epoch, leader and vote. Written to disk before anything that depends on them.
  public internal(set) var quorumState: QuorumState
  /// All records below this offset are committed.
  public internal(set) var highWatermark: Offset
  /// Set when the node has failed. It then ignores all events.
  public internal(set) var failure: RaftFailure?

  /// The last leader, if this node's fetches to it timed out and it has not answered since.
  public internal(set) var silentLeader: SilentLeader?

  /// They count while the log names none.
  let configuredVoters: [Voter]
  /// `knownCommitted` if the log still had those records at the start, otherwise zero.
  let committedAtStart: Offset
  var storedVoters: VoterSet?
  var addresses: [BrokerID: QuorumVoter]
  let bootstrapServers: [BrokerID]
  /// How often this observer has asked for the leader since it last had one.
  var searchRounds: Int64 = 0
  var state: RoleState
  var persisted: QuorumState
  var random: RandomSource
  var now: Instant
  var inFlight: [InFlight] = []
  var lastRequestID = RequestID(0)
  /// The leader of the current epoch, if it resigned or its process is gone. Other nodes may still name it.
  var departedLeader: BrokerID?
  /// The number of lost elections since a leader was last known.
  var lostElections: Int64 = 0
  var reports: [BrokerID: VoterReport] = [:]
  var unconfirmed: [UnconfirmedVote] = []
  /// Requests that ask voters about themselves, at most one for each voter.
  var inquiries: [InFlight] = []
  /// Observers' inquiries that wait for a leader.
  var searches: [ParkedFetch] = []
  var allowance: EpochAllowance
  /// The index, among the other voters, of the last one that was asked for the leader.
  var searched = 0
  /// Whether this node knows that its cluster goes beyond its own disk. See `RaftNode+Founding`.
  public internal(set) var hasCompany: Bool

  /// Creates a node from what it has on disk: its quorum state and its log. The newest snapshot is committed, but there
  /// is no `committed` effect for it. The shell must load it first.
  ///
  /// `voters` may be empty. `addresses` are theirs, and those of bootstrap servers.
  public init(
    identity: ReplicaKey, clusterID: String, voters: [Voter], addresses: [QuorumVoter] = [], mayVote: Bool = true,
    configuration: RaftConfiguration, persisted: QuorumState, log: some RaftLog, random: RandomSource, now: Instant
  ) {
    self.identity = identity
    self.clusterID = clusterID
    self.voters = voters.sorted()
    configuredVoters = self.voters
    committedAtStart = configuration.knownCommitted <= log.endOffset ? configuration.knownCommitted : .zero
    self.addresses = Dictionary(addresses.map { ($0.id, $0) }) { first, _ in first }
    bootstrapServers = addresses.map(\.id).filter { $0 < .none }
    self.mayVote = mayVote
    self.configuration = configuration
    self.persisted = persisted
    self.random = random.stream("raft-\(identity.id)")
    self.now = now
    allowance = EpochAllowance(at: now)
    hasCompany = persisted.isIncomplete && persisted.leaderID ?? identity.id != identity.id
    quorumState = Self.healed(persisted, lastEpoch: log.lastEpoch)
    if log.lastEpoch > quorumState.epoch {
      quorumState = QuorumState(epoch: log.lastEpoch, isIncomplete: quorumState.isIncomplete)
    }
    // The node starts without a leader, because the earlier one may be gone.
    quorumState.leaderID = nil
    highWatermark = max(log.startOffset, log.latestSnapshot?.offset ?? .zero)
    state = .unattached(Unattached(electionDeadline: .distantFuture, search: FetchSchedule(due: now)))
    var unneeded: [RaftEffect] = []
    readVoters(log, &unneeded)
    if isVoter { state = .unattached(firstWait()) }
  }

  public var role: RaftRole {
    switch state {
    case .unattached: .unattached
    case .prospective: .prospective
    case .candidate: .candidate
    case .leader: .leader
    case .follower: .follower
    case .resigned: .resigned
    }
  }

  public var epoch: LeaderEpoch { quorumState.epoch }
  public var leaderID: BrokerID? { quorumState.leaderID }
  public var votedFor: ReplicaKey? { quorumState.votedFor }
  /// Whether this node is a voter. Otherwise it is an observer.
  public var isVoter: Bool { mayVote && voters.contains { $0.matches(identity) } }

  /// The progress of the other voters. Empty if this node is not the leader.
  public var voterProgress: [ReplicaProgress] {
    guard case .leader(let leadership) = state else { return [] }
    return leadership.voters
  }

  /// The progress of the observers, sorted by id. Empty if this node is not the leader.
  public var observerProgress: [ReplicaProgress] {
    guard case .leader(let leadership) = state else { return [] }
    return leadership.observers
  }

  /// The offset of this leader's LeaderChange record. Nil if this node is not the leader.
  public var epochStartOffset: Offset? {
    guard case .leader(let leadership) = state else { return nil }
    return leadership.epochStartOffset
  }

  /// Handles one event at the time `now` and appends to `effects`.
  public mutating func handle(
    _ event: RaftEvent, at now: Instant, log: inout some RaftLog, into effects: inout [RaftEffect]
  ) {
    guard failure == nil else { return }
    self.now = max(now, self.now)
    do throws(RaftLogError) {
      switch event {
      case .timer: try handleTimer(&log, &effects)
      case .request(let token, let request): try handleRequest(token, request, &log, &effects)
      case .response(let peer, let id, let response): try handleResponse(peer, id, response, &log, &effects)
      case .requestFailed(let peer, let id): try handleRequestFailed(peer, id, &log, &effects)
      case .peerUnreachable(let peer): try handlePeerUnreachable(peer, &log, &effects)
      case .stalled(let span): excuseSilence(for: span)
      case .propose(let token, let epoch, let batches): try propose(token, epoch, batches, &log, &effects)
      case .changeVoters(let token, let change): try changeVoters(token, change, &log, &effects)
      case .snapshotCreated(let id, let bound): try handleSnapshotCreated(id, deleteLogBefore: bound, &log)
      case .resign: resign(log, &effects)
      }
      try answerSearches(&log, &effects)
      persistIfChanged(&effects)
    } catch {
      fail(.storage("\(error)"), &effects)
    }
  }

  private mutating func handleRequest(
    _ token: RequestToken, _ request: RaftRequest, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    switch request {
    case .vote(let request): try handleVote(token, request, &log, &effects)
    case .beginQuorumEpoch(let request): try handleBeginQuorumEpoch(token, request, &log, &effects)
    case .endQuorumEpoch(let request): try handleEndQuorumEpoch(token, request, &log, &effects)
    case .fetch(let request): if !holdSearch(token, request) { try handleFetch(token, request, &log, &effects) }
    case .fetchSnapshot(let request): try handleFetchSnapshot(token, request, log, &effects)
    }
  }

  private mutating func handleResponse(
    _ peer: BrokerID, _ id: RequestID, _ response: RaftResponse, _ log: inout some RaftLog,
    _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    // A node of another cluster answered at this voter's address. Ignore what it says.
    if response.error == .inconsistentClusterId { return try handleRequestFailed(peer, id, &log, &effects) }
    if let index = inquiries.firstIndex(where: { $0.id == id && $0.to == peer }) {
      inquiries.remove(at: index)
      note(response, from: peer, log)
      try handleInquiryResponse(peer, response, &log, &effects)
      return try sendDueFetch(&log, &effects)
    }
    // The request is from an earlier role or has timed out, so the response is not needed.
    guard let index = inFlight.firstIndex(where: { $0.id == id && $0.to == peer }) else { return }
    inFlight.remove(at: index)
    note(response, from: peer, log)
    switch response {
    case .vote(let response): try handleVoteResponse(peer, response, &log, &effects)
    case .beginQuorumEpoch(let response), .endQuorumEpoch(let response):
      _ = learn(response.epoch, leaderID: response.leaderID, &effects)
    case .fetch(let response): try handleFetchResponse(id, response, &log, &effects)
    case .fetchSnapshot(let response): try handleFetchSnapshotResponse(id, response, &log, &effects)
    }
    advanceSearch(log)
    try sendDueFetch(&log, &effects)
  }

  private mutating func handleRequestFailed(
    _ peer: BrokerID, _ id: RequestID, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    if let index = inquiries.firstIndex(where: { $0.id == id && $0.to == peer }) {
      inquiries.remove(at: index)
      return try settleUnconfirmed(from: peer, &log, &effects)
    }
    guard let index = inFlight.firstIndex(where: { $0.id == id && $0.to == peer }) else { return }
    inFlight.remove(at: index)
    switch state {
    case .prospective, .candidate: try countVote(peer, isGranted: false, &log, &effects)
    case .unattached, .follower: retryFetch(id)
    case .leader, .resigned: break
    }
  }

  /// Kafka would wait for the fetch timeout. Starting an election early is safe: it costs at most one pre-vote.
  private mutating func handlePeerUnreachable(
    _ peer: BrokerID, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    switch state {
    case .follower(let following) where following.leaderID == peer && !isVoter:
      departedLeader = peer
      becomeUnattached(epoch: epoch, &effects)
      try sendDueFetch(&log, &effects)
    case .follower(var following) where following.leaderID == peer:
      departedLeader = peer
      following.leaderIsGone = true
      following.fetchDeadline = min(following.fetchDeadline, now + jitter())
      state = .follower(following)
    case .prospective, .candidate: try countVote(peer, isGranted: false, &log, &effects)
    default: break
    }
  }

  mutating func fail(_ failure: RaftFailure, _ effects: inout [RaftEffect]) {
    if case .leader = state { effects.append(.lostLeadership(epoch: epoch)) }
    self.failure = failure
    inFlight = []
    inquiries = []
    unconfirmed = []
    searches = []
    state = .unattached(Unattached(electionDeadline: .distantFuture, search: FetchSchedule()))
    effects.append(.failed(failure))
  }
}
