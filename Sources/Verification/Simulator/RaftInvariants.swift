import Consensus
import Primitives

/// Observes all nodes and checks Raft's promises after every step:
///
/// - R1: each epoch has at most one leader.
/// - R2: while a node keeps its disk, its epoch never goes back, and it votes at most once in an epoch.
/// - R3: a node's high watermark only increases while its process runs, and a leader moves it only past its epoch's
///   start.
/// - R4: a majority of the voters has all committed records on disk.
/// - R5: a new leader has all records that were committed in earlier epochs.
/// - R6: two logs with the same epoch at the same offset are equal up to there.
/// - R7: no node truncates its log below its own high watermark.
/// - R8: a log has at most one set of voters that is not committed, and a node uses the last set in its log.
/// - R9: a snapshot ends at a committed offset and has its epoch. The log does not begin after it. A leader installs
///   none.
/// - R10: at each offset, all nodes have the same state.
/// - R11: no message relies on data that is not durable.
///
/// At the end, when all faults have ended (see `RaftSimulation`):
///
/// - R12: there is a leader after a limited number of election timeouts.
/// - R13: every proposal is acknowledged or rejected, or its result is unknown because its leader lost the leadership.
/// - R14: epochs do not increase because a node is cut off.
/// - R15: a leader that is cut off resigns within one and a half fetch timeouts.
///
/// - R16: no node accepts an epoch that appears only in forged requests.
///
/// At any time, at most a minority of the voters has lost its disk.
final class RaftInvariants {
  struct Position: Hashable {
    var offset: Offset
    var epoch: LeaderEpoch
  }

  private(set) var violation: String?
  /// The state's hash and the epoch after each committed offset, from the node that committed it first.
  private(set) var committed: [RaftSimulatedLog.Entry] = []
  /// The epoch of the leader that committed each of them. It is not lower than the record's own epoch.
  private var committedIn: [LeaderEpoch] = []
  private var leaders: [LeaderEpoch: BrokerID] = [:]
  private var promised: [QuorumState]
  private var highWatermarks: [Offset]
  private var chains: [Position: UInt64] = [:]
  /// The last committed voters.
  private var voters: [BrokerID]
  private let changesVoters: Bool

  init(nodes: Int, voters: Int, changesVoters: Bool) {
    promised = Array(repeating: QuorumState(), count: nodes)
    highWatermarks = Array(repeating: .zero, count: nodes)
    self.voters = (1...voters).map { BrokerID(Int32($0)) }
    self.changesVoters = changesVoters
  }

  var committedEnd: Offset { Offset(Int64(committed.count)) }

  func broken(_ text: @autoclosure () -> String) {
    if violation == nil { violation = text() }
  }

  func require(_ holds: Bool, _ text: @autoclosure () -> String) {
    if !holds { broken(text()) }
  }

  private func committedChain(at offset: Offset) -> UInt64? {
    if offset == .zero { return 0 }
    guard offset > .zero, offset <= committedEnd else { return nil }
    return committed[Int(offset.rawValue) - 1].chain
  }

  func started(_ node: Int, highWatermark: Offset) { highWatermarks[node] = highWatermark }

  func persisted(_ node: Int, _ state: QuorumState) {
    let old = promised[node]
    require(state.epoch >= old.epoch, "R2: node \(node + 1) went back from epoch \(old.epoch) to \(state.epoch)")
    if state.epoch == old.epoch, let vote = old.votedFor {
      require(state.votedFor == vote, "R2: node \(node + 1) changed its vote of epoch \(state.epoch)")
    }
    require(state.epoch.rawValue < 10_000, "R16: node \(node + 1) accepted the forged epoch \(state.epoch)")
    promised[node] = state
  }

  /// A node that loses its disk also loses its promises.
  func lostDisk(_ node: Int) { promised[node] = QuorumState() }

  func becameLeader(_ node: RaftSimulatedNode, epoch: LeaderEpoch) {
    let id = node.id
    require(leaders[epoch] ?? id == id, "R1: \(id) and \(leaders[epoch] ?? .none) both lead epoch \(epoch)")
    leaders[epoch] = id
    // A leader may have been paused during its own election. Then later epochs may have committed records that it
    // lacks, of its own epoch or older ones. This is harmless, because it can no longer commit anything. But it must
    // have everything that was committed in earlier epochs.
    var count = committed.count
    while count > 0, committedIn[count - 1] >= epoch { count -= 1 }
    let end = Offset(Int64(count))
    guard let known = committedChain(at: end), node.log.startOffset <= end else { return }
    require(node.log.chain(at: end) == known, "R5: leader \(id) of epoch \(epoch) lacks records below \(end)")
  }

  func truncated(_ node: RaftSimulatedNode, to offset: Offset) {
    require(
      offset >= highWatermarks[node.index],
      "R7: node \(node.id) truncated to \(offset), below its high watermark \(highWatermarks[node.index])")
  }

  func committed(_ node: RaftSimulatedNode, upTo offset: Offset, by leaderStart: Offset?) {
    let old = highWatermarks[node.index]
    require(offset > old, "R3: high watermark of \(node.id) went from \(old) to \(offset)")
    highWatermarks[node.index] = offset
    if let leaderStart {
      require(offset > leaderStart, "R3: \(node.id) committed \(offset) before its epoch's start \(leaderStart)")
    }
    while committedEnd < offset {
      guard let entry = node.log.entry(at: committedEnd) else {
        return broken("R10: \(node.id) committed up to \(offset) but has no record \(committedEnd)")
      }
      committed.append(entry)
      if let next = RaftSimulatedLog.voters(in: entry.value) { voters = next.map(\.id) }
      committedIn.append(node.raft?.epoch ?? entry.epoch)
    }
    require(
      node.log.chain(at: offset) == committedChain(at: offset),
      "R10: the state of \(node.id) at \(offset) differs from what was committed there")
  }

  func snapshot(_ node: RaftSimulatedNode, _ id: SnapshotID) {
    require(id.offset <= committedEnd, "R9: snapshot \(id) of \(node.id) beyond what is committed")
    require(node.log.startOffset <= id.offset, "R9: log of \(node.id) begins after snapshot \(id)")
    guard violation == nil, id.offset > .zero else { return }
    require(
      committed[Int(id.offset.rawValue) - 1].epoch == id.epoch, "R9: snapshot \(id) of \(node.id) has a wrong epoch")
    require(
      node.log.snapshotChain == committedChain(at: id.offset), "R10: snapshot \(id) of \(node.id) differs")
  }

  func installed(_ node: RaftSimulatedNode, _ id: SnapshotID) {
    require(node.raft?.role != .leader, "R9: leader \(node.id) loaded snapshot \(id)")
    require(id.offset >= highWatermarks[node.index], "R7: snapshot \(id) reverts \(node.id)")
    snapshot(node, id)
  }

  /// R4: checks the disks of all voters, after each commit and after each possible loss of records. A voter that lost
  /// its disk counts as one that has the records, until it reports that it has them again.
  func checkMajority(_ nodes: [RaftSimulatedNode]) {
    guard let known = committedChain(at: committedEnd) else { return }
    let end = committedEnd
    var holders = 0
    for node in nodes where voters.contains(node.id) {
      let holds = node.log.durableOffset >= end && node.log.chain(at: end) == known
      if node.disk.isIncomplete || node.log.startOffset > end || holds { holders += 1 }
    }
    // A newer set may have committed the records. Then half of this one is enough: every majority has one of them.
    require(
      holders * 2 > voters.count - (changesVoters ? 1 : 0),
      "R4: only \(holders) of \(voters.count) voters hold \(end) on disk")
  }

  /// R6: checks the records that the node has written since the last check.
  func checkNewRecords(_ node: RaftSimulatedNode) {
    var offset = max(node.log.uncheckedFrom, node.log.startOffset)
    node.log.uncheckedFrom = node.log.endOffset
    if changesVoters { checkVoters(of: node) }
    while let entry = node.log.entry(at: offset) {
      let position = Position(offset: offset, epoch: entry.epoch)
      if let known = chains[position] {
        require(known == entry.chain, "R6: the log of \(node.id) differs before \(offset) of epoch \(entry.epoch)")
      } else {
        chains[position] = entry.chain
      }
      offset = offset + 1
    }
  }

  private func checkVoters(of node: RaftSimulatedNode) {
    let log = node.log
    let pending = log.entries.dropFirst(max(0, Int(committedEnd - log.startOffset))).count { $0.value >> 62 == 1 }
    require(pending <= 1, "R8: \(node.id) has \(pending) sets of voters that are not committed")
    guard let last = log.entries.last(where: { $0.value >> 62 == 1 }), let used = node.raft?.voters.map(\.id) else { return }
    require(
      used == RaftSimulatedLog.voters(in: last.value)?.map(\.id), "R8: \(node.id) uses the voters \(used), unlike its log")
  }

  func sent(_ node: RaftSimulatedNode, _ request: RaftRequest) {
    let disk = node.disk
    switch request {
    case .vote(let vote):
      require(disk.epoch >= vote.epoch, "R11: \(node.id) asks for votes in epoch \(vote.epoch), not yet written")
      require(vote.isPreVote || disk.votedFor?.id == node.id, "R11: \(node.id) is a candidate without a written vote")
      require(node.log.flushedOffset >= vote.logEnd.offset, "R11: \(node.id) announces unflushed records")
    case .beginQuorumEpoch(let begin):
      require(disk.epoch >= begin.epoch, "R11: \(node.id) leads epoch \(begin.epoch), not yet written")
    case .endQuorumEpoch(let end):
      require(disk.epoch >= end.epoch, "R11: \(node.id) ends epoch \(end.epoch), not yet written")
    case .fetch(let fetch):
      require(disk.epoch >= fetch.currentLeaderEpoch, "R11: \(node.id) fetches in an epoch not yet written")
      require(node.log.flushedOffset >= fetch.fetchOffset, "R11: \(node.id) acknowledges unflushed records")
    case .fetchSnapshot(let fetch):
      require(disk.epoch >= fetch.currentLeaderEpoch, "R11: \(node.id) fetches in an epoch not yet written")
    }
  }

  func replied(_ node: RaftSimulatedNode, to request: RaftRequest, _ response: RaftResponse) {
    guard case .vote(let vote) = request, case .vote(let answer) = response else { return }
    guard answer.isGranted, !vote.isPreVote else { return }
    require(
      node.disk.epoch == vote.epoch && node.disk.votedFor == vote.candidate,
      "R11: \(node.id) voted for \(vote.candidate) in epoch \(vote.epoch) before it was written")
  }
}
