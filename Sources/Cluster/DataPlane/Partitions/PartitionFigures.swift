import Primitives

/// The state of a partition that this broker replicates, for metrics.
package struct PartitionFigures: Sendable {
  package var name: TopicPartition
  package var isLeader: Bool
  /// −1 if it follows no leader.
  package var follows: BrokerID
  /// As in Kafka, without those that a reassignment is adding.
  package var replicas: Int
  /// Only a leader knows this.
  package var inSync: Int
  package var minInSync: Int
  package var isReassigning: Bool
  package var logStart: Int64
  package var logEnd: Int64
  /// How far the last stable offset is behind the high watermark.
  package var stableLag: Int64
  /// Whether it leads, and has a transaction that its coordinator should have ended long ago.
  package var hasLateTransaction: Bool
  /// How far a follower is behind its leader's high watermark.
  package var lag: Int64
  package var bytes: Int
  package var segments: Int
  package var producers: Int
}

extension HostedPartition {
  package var figures: PartitionFigures {
    let stableLag = max(0, highWatermark - log.lastStableOffset(highWatermark: highWatermark))
    let registration = data.cluster.image.partition(id)
    return PartitionFigures(
      name: name, isLeader: isLeader, follows: follows ?? .none,
      replicas: registration.map { $0.replicas.count - $0.addingReplicas.count } ?? 0,
      inSync: isr.count, minInSync: replica.effectiveMinInSyncReplicas,
      isReassigning: registration?.isReassigning ?? false, logStart: logStartOffset.rawValue,
      logEnd: log.logEndOffset.rawValue,
      stableLag: stableLag, hasLateTransaction: stableLag > 0 && isLeader && hasLateTransaction, lag: lag,
      bytes: log.sizeInBytes, segments: log.segmentCount, producers: log.producers.count)
  }

  /// As in Kafka, five minutes after the longest timeout.
  private var hasLateTransaction: Bool {
    let oldest = data.wallClock - Int64(data.cluster.file.integer(.transactionMaxTimeoutMs)) - 300_000
    return log.producers.producers.values.contains {
      $0.currentTransactionFirstOffset != nil && $0.lastTimestamp < oldest
    }
  }

  /// The brokers that this leader has asked the controller to add to the ISR.
  package var joiners: [BrokerID] { (replica.proposalToSend?.isr ?? []).map(\.id).filter { !isr.contains($0) } }
}
