import CommitLog
import Groups
import Metadata
import Partitions
import Primitives
import Sharing
import Transactions

/// State that simulations compare between two turns of a node's loops. Not for loops that run on threads of their own.
extension Node {
  /// The committed metadata that this node has applied, and its end offset.
  package var metadata: (image: MetadataImage, end: Offset) { (quorum.image, quorum.appliedOffset) }
  /// The end offset and epoch of the newest metadata snapshot.
  package var metadataSnapshot: (end: Offset, epoch: LeaderEpoch)? {
    quorum.metadataLog.latestSnapshot.map { ($0.offset, $0.epoch) }
  }
  package var isRunning: Bool { broker.map { $0.lifecycle.state == .running } ?? (quorum.hasCaughtUp && !isStopping) }
  /// None until the controller has registered this start of the broker.
  package var brokerEpoch: BrokerEpoch { broker?.lifecycle.epoch ?? .none }
  package var isActiveController: Bool { controller?.host.isActive ?? false }
  /// The epoch in which this node leads the quorum. Nil if it does not lead.
  package var quorumLeadership: LeaderEpoch? { quorum.raft.role == .leader ? quorum.raft.epoch : nil }
  /// The voters according to this node's log, committed or not.
  package var voters: [BrokerID] { quorum.raft.voters.map(\.id) }

  /// Whether it is a controller that may lack votes or records.
  package var isIncomplete: Bool { quorum.raft.isIncomplete }

  /// The quorum's role, epoch and end of the log, in words.
  package var quorumState: String {
    "\(quorum.raft.role) in epoch \(quorum.raft.epoch), log to \(quorum.metadataLog.endOffset)"
  }

  /// A replica of a partition on this node.
  package struct Replica {
    package let id: TopicIDPartition
    package let name: TopicPartition
    package let log: PartitionLog
    package let isLeader: Bool
    package let leaderEpoch: LeaderEpoch
    package let highWatermark: Offset
    package let isr: [BrokerID]
  }

  /// The numbers of a replica. They are cheap enough to compare after every turn.
  package struct ReplicaFigures: Equatable {
    package let id: TopicIDPartition
    package let isLeader: Bool
    package let leaderEpoch: LeaderEpoch
    package let highWatermark: Offset
    package let start: Offset
    package let localStart: Offset
    package let end: Offset
    package let cleanedUpTo: Offset
  }

  /// In no particular order.
  package var replicaFigures: [ReplicaFigures] {
    guard let broker else { return [] }
    return broker.partitions.all.map { partition in
      let log = partition.log
      return ReplicaFigures(
        id: partition.id, isLeader: partition.isLeader, leaderEpoch: partition.leaderEpoch,
        highWatermark: partition.highWatermark, start: log.logStartOffset, localStart: log.localStartOffset,
        end: log.logEndOffset, cleanedUpTo: log.cleanedUpTo)
    }
  }

  package func replica(_ id: TopicIDPartition) -> Replica? { broker?.partitions[id].map(Self.replica) }

  package func replica(named name: TopicPartition) -> Replica? {
    broker?.partitions.all.first { $0.name == name }.map(Self.replica)
  }

  /// Sorted by id.
  package var replicas: [Replica] {
    guard let broker else { return [] }
    return broker.partitions.all.sorted { $0.id < $1.id }.map(Self.replica)
  }

  private static func replica(of partition: HostedPartition) -> Replica {
    Replica(
      id: partition.id, name: partition.name, log: partition.log, isLeader: partition.isLeader,
      leaderEpoch: partition.leaderEpoch, highWatermark: partition.highWatermark, isr: partition.isr)
  }

  /// The keys and values that its transaction coordinator has in memory. Nil unless it serves the partition, and all its
  /// appends have their results.
  package func transactionRecords(in partition: PartitionID) -> [[UInt8]: [UInt8]]? {
    broker?.handlers.transactions.host.coordinator.read(partition, \.settledRecords) ?? nil
  }

  /// What its share coordinator has in memory, for each partition whose appends all have their results.
  package var shareStates: [PartitionID: ShareStates] {
    guard let coordinator = broker?.handlers.shareStates.coordinator else { return [:] }
    var states: [PartitionID: ShareStates] = [:]
    for id in coordinator.partitions {
      states[id] = coordinator.read(id) { $0.servingEpoch != nil && $0.isSettled ? $0.states : nil } ?? nil
    }
    return states
  }

  /// A copy of its group coordinator's state. Nil unless it serves the partition.
  package func groupShard(_ partition: PartitionID) -> GroupShard? {
    broker?.handlers.groupHost.coordinator.read(partition) { $0.servingEpoch == nil ? nil : $0 } ?? nil
  }

  /// The brokers that this node, as a leader, has asked the controller to add to an ISR.
  package var joiners: [BrokerID] {
    broker?.partitions.all.sorted { $0.id < $1.id }.flatMap(\.joiners) ?? []
  }

  /// The number of logs found at the start that no partition has claimed.
  package var unclaimedLogs: Int { broker?.data.storage.unclaimedCount ?? 0 }

  /// Whether another thread is checking a batch or searching one.
  package var hasLargeBatch: Bool { broker?.handlers.largeBatches.isBusy ?? false }
  /// A batch that decompresses to more bytes than this is checked on another thread.
  package static var quickBytes: Int { BatchRules.quickBytes }
  /// The same for a batch that the broker has to compress.
  package static var quickBytesToCompress: Int { BatchRules.quickBytesToCompress }
}
