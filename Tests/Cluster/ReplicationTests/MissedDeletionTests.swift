import Primitives
import Replication
import Testing

/// A log with the offsets 0 to 49 of epoch 1, and 50 to 99 of epoch 3.
private struct TwoEpochs: ReplicaLog {
  var logStartOffset = Offset.zero
  let logEndOffset = Offset(100)
  var latestEpoch: LeaderEpoch? = LeaderEpoch(3)

  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? {
    epoch < LeaderEpoch(3) ? (LeaderEpoch(1), Offset(50)) : (LeaderEpoch(3), logEndOffset)
  }

  mutating func beginEpoch(_ epoch: LeaderEpoch) { latestEpoch = epoch }
  mutating func advanceLogStart(to offset: Offset) { logStartOffset = offset }
  func truncate(to offset: Offset) { Issue.record("a leader truncates nothing") }
  func truncateFully(startingAt offset: Offset) { Issue.record("a leader truncates nothing") }
}

/// The log's start after an election that names a deletion.
private func start(afterDeletionBelow offset: Int64, inEpoch epoch: Int32) -> Offset {
  let id = BrokerID(1)
  var metadata = PartitionMetadata(
    replicas: [ReplicaBroker(id: id, brokerEpoch: BrokerEpoch(1), isEligible: true)], isr: [id], leader: id,
    leaderEpoch: LeaderEpoch(4), partitionEpoch: PartitionEpoch(1))
  metadata.deletedBelow = Offset(offset)
  metadata.deletedInEpoch = LeaderEpoch(epoch)
  var replica = PartitionReplica(
    partition: TopicIDPartition(.metadataTopic, PartitionID(0)), localID: id, brokerEpoch: BrokerEpoch(1),
    configuration: .init(replicaLagTimeMax: .seconds(30), minInSyncReplicas: 1))
  var log = TwoEpochs()
  var effects: [ReplicationEffect] = []
  replica.apply(metadata, at: .zero, log: &log, into: &effects)
  return log.logStartOffset
}

@Test func aNewLeaderDeletesWhatAnotherReplicaHasDeleted() {
  #expect(start(afterDeletionBelow: 40, inEpoch: 1) == Offset(40))
  #expect(start(afterDeletionBelow: 100, inEpoch: 3) == Offset(100))
}

@Test func itKeepsOtherRecordsThatHaveTheSameOffsets() {
  #expect(start(afterDeletionBelow: 60, inEpoch: 1) == .zero)
  #expect(start(afterDeletionBelow: 40, inEpoch: 2) == .zero)
}
