import Primitives
import Wire

/// Whether a leader's log may lack acknowledged records (KIP-704).
public enum LeaderRecoveryState: Int8, Sendable {
  case recovered = 0
  /// After an unclean election. The leader's next AlterPartition clears this.
  case recovering = 1
}

/// A partition in the metadata.
public struct PartitionRegistration: Equatable, Sendable {
  /// The preferred leader first.
  public var replicas: [BrokerID]
  public var directories: [UUID128]
  public var isr: [BrokerID]
  /// Eligible leader replicas: not in the ISR, but known to have all committed records (KIP-966).
  public var elr: [BrokerID]
  /// The leader at the time when the ISR became empty. Elected if there is no other (KIP-966).
  public var lastKnownElr: [BrokerID]
  public var addingReplicas: [BrokerID]
  public var removingReplicas: [BrokerID]
  /// `.none` if there is no leader.
  public var leader: BrokerID
  public var leaderRecoveryState: LeaderRecoveryState
  /// Increases with every record that names a leader, even the same one.
  public var leaderEpoch: LeaderEpoch
  /// Increases with every change of the partition.
  public var partitionEpoch: PartitionEpoch
  /// A deletion that the winner of an election of last resort may have missed.
  package var deleted: DeletedRecords?
  /// Set by an unclean election until the leader has recovered, and so has recorded the loss. A leader is also
  /// `recovering` if it has the longest log after all replicas crashed, which is no loss.
  package var mayHaveLostRecords: Bool

  public var hasLeader: Bool { leader != .none }
  public var isReassigning: Bool { !addingReplicas.isEmpty || !removingReplicas.isEmpty }
  /// The replicas once the reassignment is complete.
  package var targetReplicas: [BrokerID] {
    removingReplicas.isEmpty ? replicas : replicas.filter { !removingReplicas.contains($0) }
  }
  public var preferredLeader: BrokerID { replicas.first ?? .none }
  /// Whether no replica is known to have all committed records.
  public var isLastResort: Bool { !hasLeader && isr.isEmpty && elr.isEmpty }
  /// Members of ISR and ELR, and the last known leader.
  var members: [BrokerID] { elr.isEmpty && lastKnownElr.isEmpty ? isr : isr + elr + lastKnownElr }
  package func hasMember(_ id: BrokerID) -> Bool { isr.contains(id) || elr.contains(id) || lastKnownElr.contains(id) }

  init(_ record: PartitionRecord) {
    replicas = record.replicas.map { BrokerID($0) }
    directories = record.directories
    isr = record.isr.map { BrokerID($0) }
    elr = (record.eligibleLeaderReplicas ?? []).map { BrokerID($0) }
    lastKnownElr = (record.lastKnownElr ?? []).map { BrokerID($0) }
    addingReplicas = record.addingReplicas.map { BrokerID($0) }
    removingReplicas = record.removingReplicas.map { BrokerID($0) }
    leader = BrokerID(record.leader)
    leaderRecoveryState = LeaderRecoveryState(rawValue: record.leaderRecoveryState) ?? .recovered
    leaderEpoch = LeaderEpoch(record.leaderEpoch)
    partitionEpoch = PartitionEpoch(record.partitionEpoch)
    deleted = record.unknownTags.deletedRecords
    mayHaveLostRecords = record.unknownTags.marksLoss
  }

  /// Applies a change. Fields that are not in the record stay as they are.
  package mutating func merge(_ record: PartitionChangeRecord) {
    if let isr = record.isr { self.isr = isr.map { BrokerID($0) } }
    if let replicas = record.replicas { self.replicas = replicas.map { BrokerID($0) } }
    if let removing = record.removingReplicas { removingReplicas = removing.map { BrokerID($0) } }
    if let adding = record.addingReplicas { addingReplicas = adding.map { BrokerID($0) } }
    if let directories = record.directories { self.directories = directories }
    if let elr = record.eligibleLeaderReplicas { self.elr = elr.map { BrokerID($0) } }
    if let last = record.lastKnownElr { lastKnownElr = last.map { BrokerID($0) } }
    if let state = LeaderRecoveryState(rawValue: record.leaderRecoveryState) { leaderRecoveryState = state }
    if let deleted = record.unknownTags.deletedRecords { self.deleted = deleted }
    mayHaveLostRecords = (mayHaveLostRecords || record.unknownTags.marksLoss) && leaderRecoveryState == .recovering
    // The leader epoch increases only if the record names a leader. −2 means that it does not.
    if record.leader != -2 {
      leader = BrokerID(record.leader)
      leaderEpoch = leaderEpoch.next
    }
    partitionEpoch = partitionEpoch.next
  }

  /// The record that creates the partition in its current state.
  func record(topic: TopicID, partition: Int) -> PartitionRecord {
    var record = PartitionRecord()
    record.partitionId = Int32(truncatingIfNeeded: partition)
    record.topicId = topic
    record.replicas = replicas.map(\.rawValue)
    record.directories = directories
    record.isr = isr.map(\.rawValue)
    record.eligibleLeaderReplicas = elr.isEmpty ? nil : elr.map(\.rawValue)
    record.lastKnownElr = lastKnownElr.isEmpty ? nil : lastKnownElr.map(\.rawValue)
    record.addingReplicas = addingReplicas.map(\.rawValue)
    record.removingReplicas = removingReplicas.map(\.rawValue)
    record.leader = leader.rawValue
    record.leaderRecoveryState = leaderRecoveryState.rawValue
    record.leaderEpoch = leaderEpoch.rawValue
    record.partitionEpoch = partitionEpoch.rawValue
    if deleted != nil { record.unknownTags.deletedRecords = deleted }
    if mayHaveLostRecords { record.unknownTags.markLoss() }
    return record
  }
}

/// A topic and its partitions, sorted by index.
public struct TopicRegistration: Equatable, Sendable {
  public var id: TopicID
  public var name: String
  public var partitions: [PartitionRegistration]
}
