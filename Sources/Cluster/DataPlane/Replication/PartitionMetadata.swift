import Primitives

/// `recovering` after an unclean leader election, until the leader reports that it has recovered (KIP-704).
public enum LeaderRecoveryState: Int8, Hashable, Sendable {
  case recovered = 0
  case recovering = 1
}

/// A replica's broker, from the metadata.
public struct ReplicaBroker: Hashable, Sendable {
  public var id: BrokerID
  /// The epoch of the broker's registration. `.none` if it is not registered.
  public var brokerEpoch: BrokerEpoch
  /// Whether it may join the ISR: it is neither fenced nor shutting down.
  public var isEligible: Bool

  public init(id: BrokerID, brokerEpoch: BrokerEpoch, isEligible: Bool) {
    self.id = id
    self.brokerEpoch = brokerEpoch
    self.isEligible = isEligible
  }
}

/// The metadata of one partition and of the brokers with its replicas.
public struct PartitionMetadata: Hashable, Sendable {
  /// The preferred leader first.
  public var replicas: [ReplicaBroker]
  public var isr: [BrokerID]
  /// Replicas outside the ISR that may still be elected (KIP-966).
  public var elr: [BrokerID]
  /// `.none` if there is no leader.
  public var leader: BrokerID
  public var leaderEpoch: LeaderEpoch
  public var partitionEpoch: PartitionEpoch
  public var leaderRecoveryState: LeaderRecoveryState
  /// A leader must not serve the records below this offset, if its log has `deletedInEpoch` up to there.
  package var deletedBelow = Offset.zero
  package var deletedInEpoch = LeaderEpoch.none

  public init(
    replicas: [ReplicaBroker], isr: [BrokerID], elr: [BrokerID] = [], leader: BrokerID, leaderEpoch: LeaderEpoch,
    partitionEpoch: PartitionEpoch, leaderRecoveryState: LeaderRecoveryState = .recovered
  ) {
    self.replicas = replicas
    self.isr = isr
    self.elr = elr
    self.leader = leader
    self.leaderEpoch = leaderEpoch
    self.partitionEpoch = partitionEpoch
    self.leaderRecoveryState = leaderRecoveryState
  }

  func broker(_ id: BrokerID) -> ReplicaBroker? { replicas.first { $0.id == id } }
}
