import Consensus
import Primitives
import Testing

/// Goal: an invalid vote request gets Kafka's error code and does not change the node.
@Test func wrongVoteRequestsAreRefusedWithKafkasCodes() {
  var bench = RaftBench(persisted: QuorumState(epoch: LeaderEpoch(5)))
  let other = ReplicaKey(id: BrokerID(1), directoryID: UUID128(high: 9, low: 9))
  #expect(bench.ask(bench.vote(epoch: 6, cluster: "elsewhere")).error == .inconsistentClusterId)
  #expect(bench.ask(bench.vote(epoch: 6, target: ReplicaKey(id: BrokerID(3)))).error == .invalidVoterKey)
  #expect(bench.ask(bench.vote(epoch: 6, target: other)).error == .invalidVoterKey)
  #expect(bench.ask(bench.vote(epoch: 4)).error == .fencedLeaderEpoch)
  #expect(bench.ask(bench.vote(epoch: 6, candidate: 8)).error == .inconsistentVoterSet)
  let boast = OffsetAndEpoch(offset: Offset(1), epoch: LeaderEpoch(6))
  #expect(bench.ask(bench.vote(epoch: 6, end: boast)).error == .invalidRequest)
  #expect(bench.node.epoch == LeaderEpoch(5))
  #expect(bench.node.votedFor == nil)
}

/// Goal: a node votes once in each epoch, and writes the vote before it answers. A pre-vote writes nothing.
@Test func voteIsWrittenBeforeItIsGiven() {
  var bench = RaftBench()
  let preVote = bench.handle(.request(RequestToken(90), bench.vote(epoch: 0, isPreVote: true)))
  #expect(!preVote.contains { if case .persist = $0 { true } else { false } })
  let effects = bench.confirm(bench.handle(.request(RequestToken(91), bench.vote(epoch: 1))), epoch: 1)
  let vote = QuorumState(epoch: LeaderEpoch(1), votedFor: ReplicaKey(id: BrokerID(2)))
  let written = effects.firstIndex(of: .persist(vote))
  let replied = effects.firstIndex { if case .reply = $0 { true } else { false } }
  #expect(written.flatMap { first in replied.map { first < $0 } } == true, "\(effects)")
  let other = bench.confirm(bench.handle(.request(RequestToken(92), bench.vote(epoch: 1, candidate: 3))), epoch: 1)
  #expect(other.vote(RequestToken(92))?.isGranted == false)
  #expect(bench.ask(bench.vote(epoch: 1, candidate: 2)).isGranted)
}

/// Goal: `quorum-state` names an epoch's leader until the next epoch, because Apache Kafka relies on it. Method: the
/// leader resigns and asks for pre-votes. Then it starts again. None of this may write the file.
@Test func aLeaderThatResignedStaysInItsFile() {
  func writes(_ effects: [RaftEffect]) -> Bool { effects.contains { if case .persist = $0 { true } else { false } } }
  var bench = RaftBench()
  let elected = bench.lead()
  let led = bench.node.quorumState
  #expect(led.leaderID == BrokerID(1))
  #expect(elected.contains(.persist(led)))
  var effects = bench.handle(.resign)
  #expect(bench.node.leaderID == nil)
  for _ in 0..<50 where bench.node.role == .resigned { effects += bench.timer() }
  #expect(bench.node.role == .prospective)
  #expect(!writes(effects), "\(effects)")
  var restarted = RaftBench(persisted: led)
  let started = restarted.search()
  #expect(restarted.node.leaderID == nil)
  #expect(!writes(started), "\(started)")
}

/// Goal: a single voter commits what is on its own disk, without messages.
@Test func singleVoterCommitsAfterItsOwnFlush() {
  var bench = RaftBench(voters: [1])
  let started = bench.timer()
  #expect(started.contains(.becameLeader(epoch: LeaderEpoch(1), epochStartOffset: .zero)))
  #expect(started.contains(.committed(upTo: Offset(1))))
  let effects = bench.handle(.propose(RequestToken(1), epoch: nil, batches: [[1], [2]]))
  #expect(
    effects == [
      .proposed(RequestToken(1), end: OffsetAndEpoch(offset: Offset(3), epoch: LeaderEpoch(1))),
      .committed(upTo: Offset(3)),
    ])
  #expect(bench.log.flushedOffset == Offset(3))
}

/// Goal: the leader answers a Fetch according to its epoch and offset: with Kafka's error codes, a diverging epoch, or
/// records.
@Test func leaderAnswersFetchesByEpochAndOffset() {
  var bench = RaftBench()
  #expect(bench.ask(bench.fetch(epoch: 0)).error == .notLeaderOrFollower)
  #expect(!bench.lead().isEmpty)
  #expect(bench.ask(bench.fetch(epoch: 0)).error == .fencedLeaderEpoch)
  #expect(bench.ask(bench.fetch(epoch: 2)).error == .unknownLeaderEpoch)
  #expect(bench.ask(bench.fetch(cluster: "elsewhere")).error == .inconsistentClusterId)
  #expect(bench.ask(bench.fetch(offset: -1)).error == .invalidRequest)
  #expect(bench.ask(bench.fetch(from: 1)).error == .invalidRequest)
  guard case .fetch(let records)? = bench.ask(bench.fetch()) else { return #expect(Bool(false), "no answer") }
  #expect(!records.records.isEmpty)
  guard case .fetch(let diverging)? = bench.ask(bench.fetch(offset: 7, lastEpoch: 1)) else {
    return #expect(Bool(false), "no answer")
  }
  #expect(diverging.divergingEpoch == OffsetAndEpoch(offset: Offset(1), epoch: LeaderEpoch(1)))
}

/// Goal (KIP-1166): a delayed Fetch is answered as soon as the high watermark is above the one in the request. If the
/// request has none, it is answered when there are records. An observer gets only committed ones.
@Test func highWatermarkWakesTheFetchThatDoesNotKnowIt() {
  var bench = RaftBench()
  #expect(!bench.lead().isEmpty)
  let informed = RequestToken(101)
  let silent = RequestToken(102)
  #expect(bench.handle(.request(silent, bench.fetch(from: 8, offset: 1, lastEpoch: 1))).isEmpty)
  #expect(
    bench.handle(.request(informed, bench.fetch(from: 3, offset: 1, lastEpoch: 1, highWatermark: 1))).contains {
      $0 == .committed(upTo: Offset(1))
    })
  let effects = bench.handle(.propose(RequestToken(1), epoch: nil, batches: [[1]]))
  #expect(effects.contains { if case .reply(informed, _) = $0 { true } else { false } })
  #expect(!effects.contains { if case .reply(silent, _) = $0 { true } else { false } })
  // Now all nodes have the record, and only the high watermark changes.
  let waiting = RequestToken(103)
  #expect(bench.handle(.request(waiting, bench.fetch(from: 7, offset: 2, lastEpoch: 1, highWatermark: 1))).isEmpty)
  #expect(bench.handle(.request(RequestToken(104), bench.fetch(from: 9, offset: 2, lastEpoch: 1))).isEmpty)
  let commit = bench.handle(.request(RequestToken(105), bench.fetch(from: 2, offset: 2, lastEpoch: 1)))
  #expect(commit.contains(.committed(upTo: Offset(2))))
  #expect(commit.contains { if case .reply(silent, _) = $0 { true } else { false } })
  #expect(commit.contains { if case .reply(waiting, _) = $0 { true } else { false } })
  #expect(!commit.contains { if case .reply(RequestToken(104), _) = $0 { true } else { false } })
  #expect(bench.node.observerProgress.map(\.replica.id) == [BrokerID(7), BrokerID(8), BrokerID(9)])
  #expect(bench.node.voterProgress.map(\.endOffset) == [Offset(2), Offset(1)])
}

/// Goal: a broker that looks for the leader gets its answer after the first commit, or when it has waited long enough.
@Test func aSearchForTheLeaderWaitsForTheElection() {
  var bench = RaftBench()
  func search(milliseconds: Int64) -> RaftRequest {
    .fetch(
      FetchRequest(
        clusterID: "here", replica: ReplicaKey(id: .none), currentLeaderEpoch: .zero, fetchOffset: .zero,
        lastFetchedEpoch: .zero, maxWait: .milliseconds(milliseconds), maxBytes: 0))
  }
  func answers(_ effects: [RaftEffect], to token: UInt64) -> [BrokerID?] {
    effects.compactMap { if case .reply(RequestToken(token), .fetch(let answer)) = $0 { .some(answer.leaderID) } else { nil } }
  }
  #expect(bench.ask(search(milliseconds: 0)) != nil)
  #expect(bench.handle(.request(RequestToken(101), search(milliseconds: 1))).isEmpty)
  #expect(bench.node.nextDeadline <= bench.now + .milliseconds(1))
  #expect(answers(bench.search(), to: 101) == [nil])
  #expect(!bench.lead().isEmpty)
  #expect(bench.handle(.request(RequestToken(102), search(milliseconds: 100))).isEmpty)
  let commit = bench.handle(.request(RequestToken(103), bench.fetch(offset: 1, lastEpoch: 1)))
  #expect(answers(commit, to: 102) == [BrokerID(1)])
  #expect(bench.ask(search(milliseconds: 100)) != nil)
}

/// Goal: if its disk fails, the node stops at once and acknowledges nothing more.
@Test func failingDiskSilencesTheNode() {
  var bench = RaftBench()
  #expect(!bench.lead().isEmpty)
  bench.log.isBroken = true
  let effects = bench.handle(.propose(RequestToken(1), epoch: nil, batches: [[1]]))
  #expect(effects.contains(.lostLeadership(epoch: LeaderEpoch(1))))
  #expect(!effects.contains { if case .proposed = $0 { true } else { false } })
  #expect(bench.node.failure != nil)
  #expect(bench.node.nextDeadline == .distantFuture)
  #expect(bench.handle(.timer).isEmpty)
}

/// Goal: a node appends a proposal only while it leads the epoch that the proposal names.
@Test func proposalsOfAnotherEpochAreRefused() {
  var bench = RaftBench()
  let refused = RaftEffect.proposalRefused(RequestToken(1), .notLeader(leaderID: nil, epoch: .zero))
  #expect(bench.handle(.propose(RequestToken(1), epoch: nil, batches: [[1]])) == [refused])
  #expect(!bench.lead().isEmpty)
  let stale = bench.handle(.propose(RequestToken(2), epoch: LeaderEpoch(9), batches: [[1]]))
  #expect(stale == [.proposalRefused(RequestToken(2), .notLeader(leaderID: BrokerID(1), epoch: LeaderEpoch(1)))])
  #expect(bench.log.endOffset == Offset(1))
}

/// Goal: a node follows its leader again after an outdated report that the leader's process is gone. Method: the report
/// arrives after the election. Then all voters only respond to requests.
@Test func aLeaderThatWasBelievedGoneIsFollowedAgain() {
  var bench = RaftBench()
  let leader = BrokerID(2)
  let epoch = LeaderEpoch(1)
  func answer(_ effects: [RaftEffect]) {
    for case .send(let peer, let id, let request) in effects {
      if case .vote = request {
        let refusal = VoteResponse(error: .none, leaderID: leader, epoch: epoch, isGranted: false)
        _ = bench.handle(.response(from: peer, id, .vote(refusal)))
      } else if case .fetch = request {
        let error = peer == leader ? ErrorCode.none : .notLeaderOrFollower
        _ = bench.handle(.response(from: peer, id, .fetch(FetchResponse(error: error, leaderID: leader, epoch: epoch))))
      }
    }
  }
  answer(bench.search())
  #expect(bench.node.leaderID == leader)
  _ = bench.handle(.peerUnreachable(leader))
  let effects = bench.timer()
  #expect(bench.node.leaderID == nil)
  answer(effects)
  #expect(bench.node.leaderID == leader)
}

/// Goal: two voters that ask for pre-votes at the same time do not both become candidates.
@Test func ofTwoVotersThatAskAtOnceTheLowerIdGoesOn() {
  let better = OffsetAndEpoch(offset: Offset(1), epoch: .zero)
  for (other, end, isGranted) in [(Int32(2), OffsetAndEpoch.zero, false), (0, .zero, true), (2, better, true)] {
    var bench = RaftBench(voters: [0, 1, 2])
    for _ in 0..<50 where bench.node.role != .prospective { _ = bench.timer() }
    #expect(bench.node.role == .prospective)
    #expect(bench.ask(bench.vote(epoch: 0, candidate: other, end: end, isPreVote: true)).isGranted == isGranted)
  }
}
