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

  /// A mirror's new leader, whose log ends at 46.
  private struct MirrorLeader {
    var log = Ends(logEndOffset: Offset(46))
    var replica = PartitionReplica(
      partition: TopicIDPartition(.metadataTopic, PartitionID(0)), localID: BrokerID(1), brokerEpoch: BrokerEpoch(1),
      configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 1))
    private var effects: [ReplicationEffect] = []

    init(followerIsInSync: Bool) {
      let brokers = [BrokerID(1), BrokerID(2)]
      replica.isMirror = true
      let metadata = PartitionMetadata(
        replicas: brokers.map { ReplicaBroker(id: $0, brokerEpoch: BrokerEpoch(1), isEligible: true) },
        isr: followerIsInSync ? brokers : [BrokerID(1)], leader: BrokerID(1), leaderEpoch: LeaderEpoch(100_000),
        partitionEpoch: PartitionEpoch(1))
      replica.apply(metadata, at: .zero, log: &log, into: &effects)
    }

    mutating func fetch(at offset: Int64, truncations: Int64, brokerEpoch: Int64 = 1) -> String {
      let decision = replica.followerFetch(
        from: BrokerID(2), brokerEpoch: BrokerEpoch(brokerEpoch), truncations: truncations, currentLeaderEpoch: .none,
        fetchOffset: Offset(offset), lastFetchedEpoch: LeaderEpoch(1), logStartOffset: .zero, at: .zero, log: log,
        into: &effects)
      return switch decision {
      case .diverging(_, let end, _, _): "end at \(end.rawValue)"
      case .read: "read"
      case .error: "later"
      }
    }
  }

  @Test(arguments: [true, false]) func aMirrorsLeaderCountsNoFetchFromBeforeATruncation(isInSync: Bool) {
    var leader = MirrorLeader(followerIsInSync: isInSync)
    #expect(leader.fetch(at: 50, truncations: 0) == "end at 46")
    leader.log.logEndOffset = Offset(50)
    #expect(leader.fetch(at: 50, truncations: 0) == "end at 46")
    #expect(leader.fetch(at: 46, truncations: 1) == "read")
    #expect(leader.fetch(at: 50, truncations: 0) == "later")
    #expect(leader.replica.highWatermark < Offset(50))
    #expect(leader.fetch(at: 50, truncations: 1) == "read")
    #expect(leader.replica.highWatermark == Offset(50))
  }

  @Test func aMirrorsLeaderOrdersNoTruncationThatItCannotRemember() {
    var leader = MirrorLeader(followerIsInSync: false)
    #expect(leader.fetch(at: 50, truncations: 0, brokerEpoch: 2) == "later")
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
