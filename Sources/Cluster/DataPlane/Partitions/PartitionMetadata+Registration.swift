import Metadata
import Primitives
import Replication

extension PartitionMetadata {
  /// A partition's metadata for the replication core, from the metadata that this broker has applied.
  init(_ registration: PartitionRegistration, in image: MetadataImage) {
    self.init(
      replicas: registration.replicas.map { id in
        let broker = image.broker(id)
        return ReplicaBroker(id: id, brokerEpoch: broker?.epoch ?? .none, isEligible: broker?.isActive ?? false)
      },
      isr: registration.isr, elr: registration.elr, leader: registration.leader, leaderEpoch: registration.leaderEpoch,
      partitionEpoch: registration.partitionEpoch,
      leaderRecoveryState: registration.leaderRecoveryState == .recovering ? .recovering : .recovered)
    guard let deleted = registration.deleted else { return }
    deletedBelow = deleted.below
    deletedInEpoch = deleted.epoch
  }
}
