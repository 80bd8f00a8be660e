import Primitives

/// A proposed ISR change, for the controller (AlterPartition, KIP-497, KIP-903).
public struct AlterPartitionProposal: Hashable, Sendable {
  public struct Member: Hashable, Sendable {
    public var id: BrokerID
    /// From the replica's last Fetch. `.none` if it has not fetched from this leader; then the controller does not
    /// check it.
    public var brokerEpoch: BrokerEpoch
  }

  public var leaderEpoch: LeaderEpoch
  public var partitionEpoch: PartitionEpoch
  public var isr: [Member]
  public var leaderRecoveryState: LeaderRecoveryState
}

/// What the shell has to do, in this order.
public enum ReplicationEffect: Hashable, Sendable {
  /// Answer the waiting produce request with this token.
  case acknowledge(token: UInt64, ErrorCode)
  /// Records below this offset are committed, so waiting fetches of consumers may have news.
  case highWatermarkAdvanced(Offset)
  /// Send this to the controller. Report the result with `alterPartitionResult`.
  case alterPartition(AlterPartitionProposal)
  /// This replica no longer leads. Answer all delayed fetches.
  case leadershipLost
  /// Fetch from this broker. `nextFetch` gives the first request.
  case startFetching(from: BrokerID, leaderEpoch: LeaderEpoch)
  case stopFetching
  /// The log was truncated. Below the high watermark this happens only after an unclean election.
  case truncated(to: Offset, belowHighWatermark: Bool)
  /// The log failed and the replica is offline.
  case logFailed(ReplicaLogFailure)
}
