import Primitives

/// One broker's replica of one partition, as leader or follower: ISR, high watermark, truncation by leader epoch.
///
/// A pure core, owned by one event loop. Records do not pass through it: the shell asks it for a decision, appends to
/// the log and reports the log's new end. The log itself detects duplicates of idempotent producers.
///
/// | from | metadata with a newer epoch names | to |
/// |-|-|-|
/// | any | this broker as leader | leader; the epoch begins at the log's end |
/// | any | another leader, and this broker as replica | follower |
/// | any | no leader, or not this broker | offline |
/// | any | (after an error of the log) | offline until the process restarts |
///
/// Functions that the shell calls for each request are `@inlinable`. Otherwise each call would copy the whole replica.
///
/// Sources: KIP-101, KIP-279, KIP-320, KIP-392, KIP-497, KIP-903, KIP-966.
public struct PartitionReplica: Sendable {
  public let partition: TopicIDPartition
  public let localID: BrokerID
  /// This broker's current registration. Update it when the broker registers again.
  public var brokerEpoch: BrokerEpoch
  /// May change at any time. The next event uses the new values.
  public var configuration: ReplicationConfiguration
  /// The newest applied metadata.
  public internal(set) var metadata: PartitionMetadata?
  /// Records below this offset are committed, as far as this replica knows.
  public internal(set) var highWatermark: Offset
  /// A leader's own copy of the records from here on must be synced before they are committed. Nil if all of it counts.
  public var unsyncedFrom: Offset?
  /// Why the replica's log failed. Nil if it works. The replica stays offline until the process restarts.
  public internal(set) var failure: ReplicaLogFailure?
  /// Whether all records come from another cluster, with their epochs. Then a leader adds no epoch to the log. It may
  /// change only together with the leader epoch.
  public var isMirror = false
  @usableFromInline var role: ReplicaRole = .offline

  /// - Parameter highWatermark: from the last checkpoint. Consumers can read up to it at once. Truncation never uses
  ///   it.
  public init(
    partition: TopicIDPartition, localID: BrokerID, brokerEpoch: BrokerEpoch,
    configuration: ReplicationConfiguration, highWatermark: Offset = .zero
  ) {
    self.partition = partition
    self.localID = localID
    self.brokerEpoch = brokerEpoch
    self.configuration = configuration
    self.highWatermark = highWatermark
  }

  @inlinable public var isLeader: Bool { if case .leader = role { true } else { false } }
  public var isFollower: Bool { if case .follower = role { true } else { false } }
  @inlinable public var leaderEpoch: LeaderEpoch { metadata?.leaderEpoch ?? .none }
  /// The ISR that the controller last confirmed.
  public var isr: [BrokerID] { if case .leader(let leader) = role { leader.isr } else { metadata?.isr ?? [] } }
  /// `min.insync.replicas`, but not more than the number of replicas.
  @inlinable public var effectiveMinInSyncReplicas: Int {
    max(1, min(configuration.minInSyncReplicas, metadata?.replicas.count ?? 1))
  }

  /// Applies newer metadata. With the same partition epoch, only the brokers' states are updated. Older metadata is
  /// ignored.
  public mutating func apply(
    _ new: PartitionMetadata, at now: Instant, log: inout some ReplicaLog, into effects: inout [ReplicationEffect]
  ) {
    guard failure == nil else { return }
    if let old = metadata, new.partitionEpoch <= old.partitionEpoch || new.leaderEpoch < old.leaderEpoch {
      if new.partitionEpoch == old.partitionEpoch, new.leaderEpoch == old.leaderEpoch {
        metadata?.replicas = new.replicas
        if isLeader { advanceHighWatermark(at: now, logEnd: log.logEndOffset, into: &effects) }
      }
      return
    }
    let isNewEpoch = metadata.map { new.leaderEpoch > $0.leaderEpoch } ?? true
    metadata = new
    if new.leader == localID, new.broker(localID) != nil {
      lead(new, isNewEpoch: isNewEpoch, at: now, log: &log, into: &effects)
    } else {
      resign(into: &effects)
      guard new.leader != .none, new.broker(localID) != nil else {
        if isFollower { effects.append(.stopFetching) }
        role = .offline
        return
      }
      if isFollower, !isNewEpoch { return }
      role = .follower(FollowerState(leader: new.leader, leaderEpoch: new.leaderEpoch))
      effects.append(.startFetching(from: new.leader, leaderEpoch: new.leaderEpoch))
    }
  }

  /// Begins a leadership, or continues it with a new ISR.
  private mutating func lead(
    _ new: PartitionMetadata, isNewEpoch: Bool, at now: Instant, log: inout some ReplicaLog,
    into effects: inout [ReplicationEffect]
  ) {
    if isFollower { effects.append(.stopFetching) }
    var waiting = WaitingProduces()
    var followers: [FollowerProgress] = []
    var epochStart = log.logEndOffset
    if case .leader(let old) = role {
      waiting = old.waiting
      if !isNewEpoch {
        followers = old.followers
        epochStart = old.epochStartOffset
      }
    }
    if isNewEpoch {
      do {
        if hasMissedDeletion(in: new, log) { try log.advanceLogStart(to: new.deletedBelow) }
        if !isMirror { try log.beginEpoch(new.leaderEpoch) }
      } catch { return fail(error, into: &effects) }
      highWatermark = max(min(highWatermark, log.logEndOffset), log.logStartOffset)
    }
    let known = followers
    followers = new.replicas.filter { $0.id != localID }.map { broker in
      // A new leader gives every ISR member the full `replica.lag.time.max.ms` to catch up.
      known.first { $0.id == broker.id }
        ?? FollowerProgress(id: broker.id, lastCaughtUp: new.isr.contains(broker.id) ? now : FollowerProgress.never)
    }
    role = .leader(
      LeaderState(
        leaderEpoch: new.leaderEpoch, epochStartOffset: epochStart, isr: new.isr,
        partitionEpoch: new.partitionEpoch, recoveryState: new.leaderRecoveryState, followers: followers,
        waiting: waiting))
    if new.leaderRecoveryState == .recovering { propose(new.isr, at: now, into: &effects) }
    advanceHighWatermark(at: now, logEnd: log.logEndOffset, into: &effects)
  }

  /// Whether the log has records that another replica has deleted. Equal epochs mean equal records.
  private func hasMissedDeletion(in metadata: PartitionMetadata, _ log: some ReplicaLog) -> Bool {
    guard log.logStartOffset < metadata.deletedBelow, let end = log.endOffset(for: metadata.deletedInEpoch) else {
      return false
    }
    return end.epoch == metadata.deletedInEpoch && end.offset >= metadata.deletedBelow
  }

  /// Ends a leadership, if there is one. Waiting requests fail with `code`, so clients look for the new leader.
  mutating func resign(_ code: ErrorCode = .notLeaderOrFollower, into effects: inout [ReplicationEffect]) {
    guard case .leader(var leader) = role else { return }
    role = .offline
    leader.waiting.completeAll(code, into: &effects)
    effects.append(.leadershipLost)
  }

  mutating func fail(_ reason: ReplicaLogFailure, into effects: inout [ReplicationEffect]) {
    if isFollower { effects.append(.stopFetching) }
    resign(.kafkaStorageError, into: &effects)
    role = .offline
    failure = reason
    effects.append(.logFailed(reason))
  }

  /// Changes the leader's state in place. Nil if this replica is not the leader.
  mutating func withLeader<Result>(_ body: (inout LeaderState) -> Result) -> Result? {
    guard isLeader else { return nil }
    // The state is moved out of `role` and back. A copy would count a reference to each of its arrays.
    var taken = ReplicaRole.offline
    swap(&taken, &role)
    guard case .leader(var leader) = consume taken else { return nil }
    let result = body(&leader)
    role = .leader(leader)
    return result
  }

  /// Compares the epoch in a request with ours (KIP-320). −1 means no check.
  @inlinable func checkEpoch(_ epoch: LeaderEpoch) -> ErrorCode? {
    if epoch == .none || epoch == leaderEpoch { return nil }
    return epoch < leaderEpoch ? .fencedLeaderEpoch : .unknownLeaderEpoch
  }
}
