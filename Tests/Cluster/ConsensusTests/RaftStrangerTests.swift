import Consensus
import Primitives
import Testing

private let last = LeaderEpoch(.max)

/// Goal: no request raises this node's epoch or removes its leader, unless the named voter confirms the epoch itself.
@Test func requestsRaiseNoEpoch() {
  var bench = RaftBench()
  let ask = RequestToken(50)
  let vote = bench.handle(.request(ask, bench.vote(epoch: .max)))
  #expect(vote.vote(ask) == nil, "the candidate is asked first")
  #expect(bench.confirm(vote, epoch: 0).vote(ask)?.isGranted == false)
  let preVote = RequestToken(51)
  let effects = bench.handle(.request(preVote, bench.vote(epoch: .max, isPreVote: true)))
  #expect(bench.confirm(effects, epoch: 0).vote(preVote)?.isGranted == false)
  let begin = BeginQuorumEpochRequest(
    clusterID: nil, target: ReplicaKey(id: .none), leaderID: BrokerID(2), epoch: last)
  _ = bench.confirm(bench.handle(.request(RequestToken(52), .beginQuorumEpoch(begin))), epoch: 0)
  let end = EndQuorumEpochRequest(clusterID: nil, leaderID: BrokerID(2), epoch: last, preferredCandidates: [])
  _ = bench.confirm(bench.handle(.request(RequestToken(53), .endQuorumEpoch(end))), epoch: 0)
  #expect(bench.node.epoch == .zero && bench.node.leaderID == nil)
  #expect(!bench.lead().isEmpty)
  _ = bench.handle(.request(RequestToken(54), bench.vote(epoch: 2)))
  #expect(bench.node.role == .leader, "it leads until another voter confirms a higher epoch")
}

/// Goal: a candidate that cannot be reached gets no vote, but its request gets a response.
@Test func anUnreachableCandidateGetsNoVote() {
  var bench = RaftBench()
  let ask = RequestToken(60)
  let effects = bench.handle(.request(ask, bench.vote(epoch: 1)))
  for case .send(let peer, let id, .fetch) in effects {
    #expect(bench.handle(.requestFailed(to: peer, id)).vote(ask)?.isGranted == false)
  }
  #expect(bench.node.epoch == .zero && bench.node.votedFor == nil)
}

/// Goal: forged vote requests in the name of a silent voter do not prevent votes for other candidates. Method: a
/// thousand such requests wait when another candidate sends its request.
@Test func votesForASilentVoterHoldUpNobody() {
  var bench = RaftBench()
  for token in UInt64(100)..<1100 {
    _ = bench.handle(.request(RequestToken(token), bench.vote(epoch: 1, candidate: 3)))
  }
  let ask = RequestToken(60)
  #expect(bench.confirm(bench.handle(.request(ask, bench.vote(epoch: 1))), epoch: 1).vote(ask)?.isGranted == true)
}

/// Goal: a single voter can raise the epoch only as fast as real elections could, in one step or in many. Two voters
/// together are believed, up to a limit.
@Test func oneVoterCannotUseUpTheEpochs() {
  func hear(_ bench: inout RaftBench, from peer: Int32, epoch: Int32) {
    let begin = BeginQuorumEpochRequest(
      clusterID: nil, target: ReplicaKey(id: .none), leaderID: BrokerID(peer), epoch: LeaderEpoch(epoch))
    _ = bench.confirm(
      bench.handle(.request(RequestToken(70), .beginQuorumEpoch(begin))), epoch: epoch, answersSearch: false)
  }
  var bench = RaftBench()
  hear(&bench, from: 2, epoch: 5_000_000)
  #expect(bench.node.epoch == .zero)
  for epoch in Int32(1)...3000 { hear(&bench, from: 2, epoch: epoch) }
  #expect(bench.node.epoch == LeaderEpoch(1000))
  bench.now = bench.now + .seconds(1)
  for epoch in Int32(1001)...3000 { hear(&bench, from: 2, epoch: epoch) }
  #expect(bench.node.epoch == LeaderEpoch(1010))
  hear(&bench, from: 2, epoch: 5_000_000)
  hear(&bench, from: 3, epoch: 5_000_000)
  #expect(bench.node.epoch == LeaderEpoch(5_000_000))
  hear(&bench, from: 2, epoch: .max)
  hear(&bench, from: 3, epoch: .max)
  #expect(bench.node.epoch == LeaderEpoch(5_000_000), "above the highest allowed epoch")
}

/// Goal: if elections cannot have reached the epoch on disk, the node uses the epoch of its log, and counts as
/// incomplete.
@Test func anAbsurdEpochOnDiskIsHealed() {
  let bench = RaftBench(persisted: QuorumState(epoch: last, votedFor: ReplicaKey(id: BrokerID(2))))
  #expect(bench.node.epoch == .zero && bench.node.votedFor == nil && bench.node.isIncomplete)
  let sound = QuorumState(epoch: LeaderEpoch(70), votedFor: ReplicaKey(id: BrokerID(2)))
  #expect(RaftBench(persisted: sound).node.epoch == LeaderEpoch(70))
}

/// Goal: a voter with a new disk votes only after all others have reported, and only for the best log.
@Test func aNewDiskVotesOnlyWhenAllWereHeard() {
  let better = OffsetAndEpoch(offset: Offset(9), epoch: LeaderEpoch(1))
  for (others, isGranted) in [(nil, false), (better, false), (OffsetAndEpoch.zero, true)] {
    var bench = RaftBench(persisted: QuorumState(isIncomplete: true))
    if let others {
      // The node asks all voters while it looks for a leader.
      for _ in 0..<4 { _ = bench.confirm(bench.search(), epoch: 1, end: others) }
    }
    let ask = RequestToken(80)
    let end = OffsetAndEpoch(offset: Offset(5), epoch: LeaderEpoch(1))
    let effects = bench.confirm(bench.handle(.request(ask, bench.vote(epoch: 2, end: end))), epoch: 2, end: end)
    #expect(effects.vote(ask)?.isGranted == isGranted, "\(others.map { "\($0)" } ?? "no reports")")
  }
}
