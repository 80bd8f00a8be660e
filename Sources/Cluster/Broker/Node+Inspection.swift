import CommitLog
import Controller
import Primitives

/// State that simulations compare between two turns of a node's loops. Not for loops that run on threads of their own.
extension Node {
  /// The committed metadata that this node has applied, and its end offset.
  package var metadata: (image: MetadataImage, end: Offset) { (control.image, control.quorum.appliedOffset) }
  /// The end offset and epoch of the newest metadata snapshot.
  package var metadataSnapshot: (end: Offset, epoch: LeaderEpoch)? {
    control.quorum.metadataLog.latestSnapshot.map { ($0.offset, $0.epoch) }
  }
  package var isRunning: Bool { control.lifecycle?.state == .running }
  /// None until the controller has registered this start of the broker.
  package var brokerEpoch: BrokerEpoch { control.lifecycle?.epoch ?? .none }
  package var isActiveController: Bool { control.controller.isActive }
  /// The epoch in which this node leads the quorum. Nil if it does not lead.
  package var quorumLeadership: LeaderEpoch? { control.quorum.raft.role == .leader ? control.quorum.raft.epoch : nil }
  /// The quorum's role, epoch and end of the log, in words.
  package var quorumState: String {
    "\(control.quorum.raft.role) in epoch \(control.quorum.raft.epoch), log to \(control.quorum.metadataLog.endOffset)"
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

  /// Sorted by id.
  package var replicas: [Replica] {
    data.partitions.values.map {
      Replica(
        id: $0.id, name: $0.name, log: $0.log, isLeader: $0.isLeader, leaderEpoch: $0.leaderEpoch,
        highWatermark: $0.highWatermark, isr: $0.replica.isr)
    }.sorted { $0.id < $1.id }
  }

  /// The brokers that this node, as a leader, has asked the controller to add to an ISR.
  package var joiners: [BrokerID] {
    data.partitions.values.sorted { $0.id < $1.id }.flatMap { partition in
      (partition.proposalToSend?.isr ?? []).map(\.id).filter { !partition.replica.isr.contains($0) }
    }
  }

  /// The number of logs found at the start that no partition has claimed.
  package var unclaimedLogs: Int { storage.unclaimedCount }

  /// Whether another thread is checking a batch or searching one.
  package var hasLargeBatch: Bool { data.largeBatches.isBusy }
  /// A batch that decompresses to more bytes than this is checked on another thread.
  package static var quickBytes: Int { HostedPartition.quickBytes }
  /// The same for a batch that the broker has to compress.
  package static var quickBytesToCompress: Int { HostedPartition.quickBytesToCompress }
}
