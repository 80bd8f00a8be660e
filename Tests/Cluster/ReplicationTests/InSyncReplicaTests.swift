import Primitives
import Replication
import Testing

/// A leader's ISR proposals, and what it learns from its followers' fetches.
@Suite struct InSyncReplicaTests {
  private struct EmptyLog: ReplicaLog {
    var logStartOffset = Offset.zero
    var logEndOffset = Offset.zero
    var latestEpoch: LeaderEpoch? { nil }
    func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? { nil }
    mutating func beginEpoch(_ epoch: LeaderEpoch) {}
    mutating func truncate(to offset: Offset) {}
    mutating func truncateFully(startingAt offset: Offset) {}
    mutating func advanceLogStart(to offset: Offset) {}
  }

  private let start = Instant.milliseconds(100_000)
  private var log = EmptyLog()
  private var effects: [ReplicationEffect] = []

  /// A new leader with ISR [1]. Follower 2 has not fetched yet.
  private mutating func leader(since now: Instant) -> PartitionReplica {
    var replica = PartitionReplica(
      partition: TopicIDPartition(UUID128(high: 1, low: 1), PartitionID(0)), localID: BrokerID(1),
      brokerEpoch: BrokerEpoch(5), configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 1))
    replica.apply(
      PartitionMetadata(
        replicas: [1, 2].map { ReplicaBroker(id: BrokerID($0), brokerEpoch: BrokerEpoch(5), isEligible: true) },
        isr: [BrokerID(1)], leader: BrokerID(1), leaderEpoch: LeaderEpoch(3), partitionEpoch: PartitionEpoch(7)),
      at: now, log: &log, into: &effects)
    return replica
  }

  /// The same leader. Follower 2 has just fetched everything, so the leader proposes to add it.
  private mutating func leaderWithProposal() -> PartitionReplica {
    var replica = leader(since: start)
    #expect(replica.proposalToSend == nil)
    _ = replica.followerFetch(
      from: BrokerID(2), brokerEpoch: BrokerEpoch(5), currentLeaderEpoch: LeaderEpoch(3), fetchOffset: .zero,
      lastFetchedEpoch: .none, logStartOffset: .zero, at: start, log: log, into: &effects)
    #expect(replica.proposalToSend?.isr.map(\.id) == [BrokerID(1), BrokerID(2)])
    return replica
  }

  /// Goal: DeleteRecords is complete only when no live replica could bring the records back.
  @Test func theLowWatermarkIsThatOfTheSlowestLiveReplica() {
    var test = self
    var replica = test.leaderWithProposal()
    let start = Offset(7)
    // The controller may have let it into the ISR, so it counts even if it looks dead.
    let before = [true, false].map { isLive in replica.promiseLowWatermark(logStart: start) { _ in isLive } }
    #expect(before == [.zero, .zero])
    _ = replica.followerFetch(
      from: BrokerID(2), brokerEpoch: BrokerEpoch(5), currentLeaderEpoch: LeaderEpoch(3), fetchOffset: .zero,
      lastFetchedEpoch: .none, logStartOffset: start, at: test.start, log: test.log, into: &test.effects)
    let after = replica.promiseLowWatermark(logStart: start) { _ in true }
    #expect(after == start)
  }

  @Test func aFollowerThatHasMissedADeletionJoinsOnlyAfterIt() {
    var test = self
    var replica = test.leader(since: start)
    (test.log.logStartOffset, test.log.logEndOffset) = (Offset(7), Offset(7))
    let promised = replica.promiseLowWatermark(logStart: Offset(7)) { _ in false }
    #expect(promised == Offset(7))
    for own in [Offset.zero, Offset(7)] {
      _ = replica.followerFetch(
        from: BrokerID(2), brokerEpoch: BrokerEpoch(5), currentLeaderEpoch: LeaderEpoch(3), fetchOffset: Offset(7),
        lastFetchedEpoch: .none, logStartOffset: own, at: start, log: test.log, into: &test.effects)
      #expect((replica.proposalToSend != nil) == (own == Offset(7)))
    }
  }

  /// Goal: no client can speak for a follower by its id alone. Method: fetches from the log's end
  /// in the name of the only follower, without its epoch and with a wrong one; then its own.
  @Test func whoDoesNotKnowTheFollowersEpochAcknowledgesNothing() {
    var test = self
    var replica = test.leaderWithProposal()
    test.log.logEndOffset = Offset(10)
    for epoch in [-1, 99, 5] as [Int64] {
      _ = replica.followerFetch(
        from: BrokerID(2), brokerEpoch: BrokerEpoch(epoch), currentLeaderEpoch: .none, fetchOffset: Offset(10),
        lastFetchedEpoch: .none, logStartOffset: .zero, at: start, log: test.log, into: &test.effects)
      #expect(replica.highWatermark == (epoch == 5 ? Offset(10) : .zero))
    }
  }

  /// Goal: with `flush.messages`, a record is committed only when the leader has it on disk, too. Method: the follower
  /// has ten records, and the leader has synced four of them.
  @Test func aLeaderCountsItsCopyOnceItIsSynced() {
    var test = self
    var replica = test.leaderWithProposal()
    test.log.logEndOffset = Offset(10)
    replica.unsyncedFrom = Offset(4)
    _ = replica.followerFetch(
      from: BrokerID(2), brokerEpoch: BrokerEpoch(5), currentLeaderEpoch: .none, fetchOffset: Offset(10),
      lastFetchedEpoch: .none, logStartOffset: .zero, at: start, log: test.log, into: &test.effects)
    #expect(replica.highWatermark == Offset(4))
    replica.unsyncedFrom = nil
    replica.appended(logEndOffset: Offset(10), at: start, into: &test.effects)
    #expect(replica.highWatermark == Offset(10))
  }

  /// Goal: writes do not wait for a restarted replica that still has to copy records. Method: replica 3 returns a
  /// second after it was in sync, but far behind, while replica 2 follows.
  @Test func aRestartedReplicaHoldsNothingUp() {
    var log = EmptyLog()
    var effects: [ReplicationEffect] = []
    var replica = PartitionReplica(
      partition: TopicIDPartition(UUID128(high: 1, low: 1), PartitionID(0)), localID: BrokerID(1),
      brokerEpoch: BrokerEpoch(5), configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 2))
    var metadata = PartitionMetadata(
      replicas: [1, 2, 3].map { ReplicaBroker(id: BrokerID($0), brokerEpoch: BrokerEpoch(5), isEligible: true) },
      isr: [1, 2, 3].map { BrokerID($0) }, leader: BrokerID(1), leaderEpoch: LeaderEpoch(3),
      partitionEpoch: PartitionEpoch(7))
    func fetch(by id: BrokerID, _ epoch: BrokerEpoch, from offset: Offset, at now: Instant) {
      _ = replica.followerFetch(
        from: id, brokerEpoch: epoch, currentLeaderEpoch: LeaderEpoch(3), fetchOffset: offset, lastFetchedEpoch: .none,
        logStartOffset: .zero, at: now, log: log, into: &effects)
    }
    replica.apply(metadata, at: start, log: &log, into: &effects)
    log.logEndOffset = Offset(100)
    fetch(by: BrokerID(2), BrokerEpoch(5), from: Offset(100), at: start)
    fetch(by: BrokerID(3), BrokerEpoch(5), from: Offset(100), at: start)
    #expect(replica.highWatermark == Offset(100))

    metadata.isr = [BrokerID(1), BrokerID(2)]
    metadata.replicas[2].brokerEpoch = BrokerEpoch(9)
    metadata.partitionEpoch = PartitionEpoch(8)
    replica.apply(metadata, at: start, log: &log, into: &effects)
    let later = start + .seconds(1)
    log.logEndOffset = Offset(1000)
    fetch(by: BrokerID(2), BrokerEpoch(5), from: Offset(1000), at: later)
    fetch(by: BrokerID(3), BrokerEpoch(9), from: Offset(100), at: later)
    log.logEndOffset = Offset(1100)
    fetch(by: BrokerID(2), BrokerEpoch(5), from: Offset(1100), at: later)
    #expect(replica.highWatermark == Offset(1100))
  }

  /// Goal: a leader that is alone in the ISR waits for nobody. Method: it appends records in the turn of the loop in
  /// which it became the leader. The append has the time at which the turn began, which is earlier.
  @Test func aNewLeaderDoesNotWaitForAReplicaOutOfSync() {
    var test = self
    var replica = test.leader(since: start + .milliseconds(1))
    replica.appended(logEndOffset: Offset(10), at: start, into: &test.effects)
    #expect(replica.highWatermark == Offset(10))
  }

  /// Goal: if a node rejects a proposal because it is no longer the controller, the proposal is sent to the next
  /// controller.
  @Test(arguments: [
    (ErrorCode.notController, true), (.requestTimedOut, true), (.fencedLeaderEpoch, false),
    (.invalidUpdateVersion, false), (.newLeaderElected, false), (.ineligibleReplica, false),
  ])
  func whoIsNoControllerIsNoLongerAskedButItsSuccessorIs(code: ErrorCode, isAskedAgain: Bool) {
    var test = self
    var replica = test.leaderWithProposal()
    guard let proposal = replica.proposalToSend else { return }
    replica.alterPartitionResult(
      .failure(code), to: proposal, at: start, logEndOffset: .zero, into: &test.effects)
    #expect((replica.proposalToSend == proposal) == isAskedAgain)
  }
}
