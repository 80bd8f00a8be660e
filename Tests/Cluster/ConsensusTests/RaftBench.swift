import Consensus
import Primitives
import Simulator
import Testing

/// One node with its own log. A test sends each event.
struct RaftBench {
  var node: RaftNode
  var log = RaftSimulatedLog()
  var now = Instant.zero
  private var token: UInt64 = 0

  static let directory = UUID128(high: 7, low: 7)

  init(voters: [Int32] = [1, 2, 3], persisted: QuorumState = QuorumState()) {
    node = RaftNode(
      identity: ReplicaKey(id: BrokerID(1), directoryID: Self.directory), clusterID: "here",
      voters: voters.map { Voter(id: BrokerID($0)) }, configuration: .simulated, persisted: persisted,
      log: log, random: RandomSource(seed: 1), now: .zero)
  }

  mutating func handle(_ event: RaftEvent) -> [RaftEffect] {
    var effects: [RaftEffect] = []
    node.handle(event, at: now, log: &log, into: &effects)
    return effects
  }

  /// The response to a request. Nil while it is delayed.
  mutating func ask(_ request: RaftRequest) -> RaftResponse? {
    token += 1
    for case .reply(RequestToken(token), let response) in handle(.request(RequestToken(token), request)) {
      return response
    }
    return nil
  }

  /// Advances the time to the node's next deadline. Returns the effects.
  mutating func timer() -> [RaftEffect] {
    now = max(now, node.nextDeadline)
    return handle(.timer)
  }

  /// Advances the time a little, but not to an election. Returns the effects.
  mutating func search() -> [RaftEffect] {
    now = now + .milliseconds(20)
    return handle(.timer)
  }

  /// Elects node 1 with the vote of node 2.
  mutating func lead() -> [RaftEffect] {
    for _ in 0..<50 {
      var effects = timer()
      while case .send(_, let id, .vote(let vote))? = effects.first(where: { $0.isVoteRequest(to: BrokerID(2)) }) {
        let granted = VoteResponse(error: .none, leaderID: nil, epoch: node.epoch, isGranted: true)
        effects = handle(.response(from: BrokerID(2), id, .vote(granted)))
        #expect(vote.candidate.id == BrokerID(1))
      }
      if node.role == .leader { return effects }
    }
    return []
  }

  /// Answers the node's inquiries: the voter is in `epoch`, knows no leader, and its log ends at `end`. If
  /// `answersSearch` is true, also answers requests that look for a leader. Returns all effects.
  mutating func confirm(
    _ effects: [RaftEffect], epoch: Int32, end: OffsetAndEpoch = .zero, answersSearch: Bool = true
  ) -> [RaftEffect] {
    let answer = FetchResponse(error: .notLeaderOrFollower, leaderID: nil, epoch: LeaderEpoch(epoch), logEnd: end)
    var all = effects
    var next = 0
    while next < min(all.count, 100) {
      if case .send(let peer, let id, .fetch(let fetch)) = all[next], answersSearch || fetch.maxBytes == 0 {
        all += handle(.response(from: peer, id, .fetch(answer)))
      }
      next += 1
    }
    return all
  }

  func fetch(
    from id: Int32 = 2, epoch: Int32 = 1, offset: Int64 = 0, lastEpoch: Int32 = 0, cluster: String? = "here",
    highWatermark: Int64 = .max
  ) -> RaftRequest {
    .fetch(
      FetchRequest(
        clusterID: cluster, replica: ReplicaKey(id: BrokerID(id), directoryID: UUID128(high: 1, low: 1)),
        currentLeaderEpoch: LeaderEpoch(epoch), fetchOffset: Offset(offset), lastFetchedEpoch: LeaderEpoch(lastEpoch),
        maxWait: .milliseconds(500), maxBytes: 1000, highWatermark: Offset(highWatermark)))
  }

  func vote(
    epoch: Int32, target: ReplicaKey = ReplicaKey(id: BrokerID(1)), candidate: Int32 = 2, cluster: String? = "here",
    end: OffsetAndEpoch = .zero, isPreVote: Bool = false
  ) -> RaftRequest {
    .vote(
      VoteRequest(
        clusterID: cluster, target: target, candidate: ReplicaKey(id: BrokerID(candidate)),
        epoch: LeaderEpoch(epoch), logEnd: end, isPreVote: isPreVote))
  }
}

extension RaftEffect {
  func isVoteRequest(to peer: BrokerID) -> Bool {
    if case .send(peer, _, .vote) = self { true } else { false }
  }
}

extension RaftResponse? {
  var error: ErrorCode? {
    switch self {
    case .vote(let answer)?: answer.error
    case .fetch(let answer)?: answer.error
    case .fetchSnapshot(let answer)?: answer.error
    case .beginQuorumEpoch(let answer)?, .endQuorumEpoch(let answer)?: answer.error
    case nil: nil
    }
  }

  var isGranted: Bool {
    if case .vote(let answer)? = self { answer.isGranted } else { false }
  }
}

extension [RaftEffect] {
  /// The response to a vote request. Nil if there is none yet.
  func vote(_ token: RequestToken) -> VoteResponse? {
    for case .reply(token, .vote(let response)) in self { return response }
    return nil
  }
}
