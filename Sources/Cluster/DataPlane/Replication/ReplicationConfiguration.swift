import Primitives

/// A partition's replication settings, with Kafka's names.
public struct ReplicationConfiguration: Hashable, Sendable {
  /// `replica.lag.time.max.ms`: how long a follower may lag before it leaves the ISR.
  public var replicaLagTimeMax: TimeSpan
  /// `min.insync.replicas`. The number of replicas limits it.
  public var minInSyncReplicas: Int
  /// How long to wait for a response to AlterPartition, or before repeating it after a temporary error.
  let alterPartitionRetry = TimeSpan.milliseconds(100)

  public init(replicaLagTimeMax: TimeSpan, minInSyncReplicas: Int) {
    self.replicaLagTimeMax = replicaLagTimeMax
    self.minInSyncReplicas = minInSyncReplicas
  }
}
