import Primitives
import Replication
import Testing

/// A follower asks its leader where the leader's log begins and ends. Its own log may change before the response
/// arrives.
@Suite struct LateAnswers {
  /// A log that has only a start and an end.
  private struct Ends: ReplicaLog {
    var logStartOffset = Offset.zero
    var logEndOffset: Offset
    var latestEpoch: LeaderEpoch? = LeaderEpoch(1)
    func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? { (epoch, logEndOffset) }
    mutating func beginEpoch(_ epoch: LeaderEpoch) { latestEpoch = epoch }
    mutating func truncate(to offset: Offset) { logEndOffset = min(logEndOffset, offset) }
    mutating func truncateFully(startingAt offset: Offset) { (logStartOffset, logEndOffset) = (offset, offset) }
    mutating func advanceLogStart(to offset: Offset) { logStartOffset = offset }
  }

  @Test func aMirrorsLeaderCountsNoFetchFromBeforeATruncation() {
    let brokers = [BrokerID(1), BrokerID(2)]
    var log = Ends(logEndOffset: Offset(46))
    var effects: [ReplicationEffect] = []
    var leader = PartitionReplica(
      partition: TopicIDPartition(.metadataTopic, PartitionID(0)), localID: BrokerID(1), brokerEpoch: BrokerEpoch(1),
      configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 1))
    leader.isMirror = true
    let metadata = PartitionMetadata(
      replicas: brokers.map { ReplicaBroker(id: $0, brokerEpoch: BrokerEpoch(1), isEligible: true) }, isr: brokers,
      leader: BrokerID(1), leaderEpoch: LeaderEpoch(100_000), partitionEpoch: PartitionEpoch(1))
    leader.apply(metadata, at: .zero, log: &log, into: &effects)
    func truncation(afterFetchAt offset: Int64, on connection: Int = 2) -> Offset? {
      let decision = leader.followerFetch(
        from: BrokerID(2), on: connection, brokerEpoch: BrokerEpoch(1), currentLeaderEpoch: .none,
        fetchOffset: Offset(offset), lastFetchedEpoch: LeaderEpoch(1), logStartOffset: .zero, at: .zero, log: log,
        into: &effects)
      return if case .diverging(_, let end, _, _) = decision { end } else { nil }
    }
    #expect(truncation(afterFetchAt: 50) == Offset(46))
    log.logEndOffset = Offset(50)
    #expect(truncation(afterFetchAt: 50) == Offset(46))
    #expect(leader.highWatermark < Offset(50))
    #expect(truncation(afterFetchAt: 46) == nil)
    #expect(truncation(afterFetchAt: 48) == nil)
    #expect(truncation(afterFetchAt: 50, on: 1) == Offset(48))
    #expect(truncation(afterFetchAt: 50) == Offset(48))
    #expect(leader.highWatermark == Offset(48))
    #expect(truncation(afterFetchAt: 48, on: 3) == nil)
    #expect(truncation(afterFetchAt: 50, on: 3) == nil)
    #expect(leader.highWatermark == Offset(50))
    log.logEndOffset = Offset(55)
    #expect(truncation(afterFetchAt: 55, on: 4) == nil)
  }

  private func follower(_ log: inout Ends) -> PartitionReplica {
    let brokers = [BrokerID(1), BrokerID(2)]
    var replica = PartitionReplica(
      partition: TopicIDPartition(.metadataTopic, PartitionID(0)), localID: BrokerID(2), brokerEpoch: BrokerEpoch(1),
      configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 1))
    var effects: [ReplicationEffect] = []
    replica.apply(
      PartitionMetadata(
        replicas: brokers.map { ReplicaBroker(id: $0, brokerEpoch: BrokerEpoch(1), isEligible: true) }, isr: brokers,
        leader: BrokerID(1),
        leaderEpoch: LeaderEpoch(1), partitionEpoch: PartitionEpoch(1)),
      at: .zero, log: &log, into: &effects)
    return replica
  }

  @Test func boundsCutALogThatIsBeyondTheLeaders() throws {
    var log = Ends(logEndOffset: Offset(100))
    var replica = follower(&log)
    let asked = try #require(replica.nextFetch(log: log))
    var effects: [ReplicationEffect] = []
    replica.leaderBounds(for: asked, logStartOffset: .zero, logEndOffset: Offset(60), log: &log, into: &effects)
    #expect(log.logEndOffset == Offset(60))
  }

  @Test(arguments: [(0, 100, true), (1, 100, false), (0, 99, false)])
  func recordsThatTheLeaderCannotCompareAreRemoved(epoch: Int32, leaderStart: Int64, isRemoved: Bool) throws {
    var log = Ends(logEndOffset: Offset(100), latestEpoch: LeaderEpoch(epoch))
    var replica = follower(&log)
    let asked = try #require(replica.nextFetch(log: log))
    let answer = FetchAnswer(
      error: .none, divergingEpoch: .none, divergingEndOffset: .none, highWatermark: Offset(120),
      logStartOffset: Offset(leaderStart))
    var effects: [ReplicationEffect] = []
    let isDropped = replica.dropUncompared(answer, to: asked, log: &log, into: &effects)
    #expect(isDropped == isRemoved && log.logStartOffset == Offset(isRemoved ? 100 : 0))
  }

  @Test func boundsThatComeLateDoNotCutWhatHasGrownSince() throws {
    var log = Ends(logEndOffset: Offset(100))
    var replica = follower(&log)
    let asked = try #require(replica.nextFetch(log: log))
    log.logEndOffset = Offset(130)
    var effects: [ReplicationEffect] = []
    replica.leaderBounds(for: asked, logStartOffset: .zero, logEndOffset: Offset(110), log: &log, into: &effects)
    replica.leaderBounds(for: asked, logStartOffset: Offset(500), logEndOffset: Offset(600), log: &log, into: &effects)
    #expect(log.logEndOffset == Offset(130) && effects.isEmpty)
  }
}
