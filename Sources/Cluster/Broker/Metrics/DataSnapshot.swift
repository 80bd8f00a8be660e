import Groups
import Primitives
import Replication
import Security

/// The data loop's metrics at one moment. Another thread writes them to the page.
package struct DataSnapshot: Sendable {
  /// A partition that this broker replicates.
  struct Partition: Sendable {
    var name: TopicPartition
    var isLeader: Bool
    /// −1 if it follows no leader.
    var follows: BrokerID
    var replicas: Int
    /// Only a leader knows this.
    var inSync: Int
    var minInSync: Int
    var isReassigning: Bool
    var logStart: Int64
    var logEnd: Int64
    /// How far the last stable offset is behind the high watermark.
    var stableLag: Int64
    /// How far a follower is behind its leader's high watermark.
    var lag: Int64
    var bytes: Int
    var segments: Int
    var producers: Int
  }

  var counts = DataCounters()
  var connections = ConnectionCounts()
  /// Nil without an authorizer.
  var access: AccessCounts?
  /// How many responses made their client wait.
  var throttled = 0
  var quotas: [ClientThrottle.Meter: QuotaMeter] = [:]
  var turns = TurnMetrics.Figures()
  /// Memory used by incoming frames and unanswered requests, and by unsent responses.
  var requestBytes = 0
  var answerBytes = 0
  var topics: [(name: String, counters: TopicCounters)] = []
  var requests = RequestFigures()
  var partitions: [Partition] = []
  var groups = GroupCounts()
  /// Batches that wait for replicas.
  var waitingProduces = 0
  var fetchSessions = 0
  var fetchSessionPartitions = 0
  var fetchSessionEvictions = 0
  var appliedOffset = Offset.none
  var idle: Double?
  var at = Instant.zero
}

extension DataPlane {
  /// Must be called on the data loop. It copies some values of each partition. All other data is copied only when it
  /// changes.
  func snapshot() -> DataSnapshot {
    var result = DataSnapshot()
    result.at = now
    result.counts = metrics.counts
    result.connections = connections.counts
    result.access = accessControl?.counts
    result.throttled = clientThrottle.throttled
    result.quotas = clientThrottle.meters
    result.turns = turns.figures(at: loop.wokenAt.nanoseconds)
    result.requestBytes = loop.incomingBytes + connections.waitingBytes
    result.answerBytes = loop.outgoingBytes
    result.topics = metrics.topics.values.map { ($0.name, $0.counters) }
    result.requests = requestMetrics.snapshot
    result.partitions.reserveCapacity(partitions.count)
    for partition in partitions.values { result.partitions.append(facts(of: partition)) }
    if let groups { result.groups = groups.counts }
    result.waitingProduces = waitingProduces.count
    result.fetchSessions = fetchSessions.cache.count
    result.fetchSessionPartitions = fetchSessions.cache.partitionCount
    result.fetchSessionEvictions = fetchSessions.cache.evictions
    result.appliedOffset = image.offset
    result.idle = idleMeter.ratio(idle: loop.slept.nanoseconds, at: result.at)
    return result
  }

  private func facts(of partition: HostedPartition) -> DataSnapshot.Partition {
    let replica = partition.replica
    let log = partition.log
    return DataSnapshot.Partition(
      name: partition.name, isLeader: replica.isLeader, follows: partition.follows ?? .none,
      replicas: replica.metadata?.replicas.count ?? 0, inSync: replica.isr.count,
      minInSync: replica.effectiveMinInSyncReplicas,
      isReassigning: image.partition(partition.id)?.isReassigning ?? false,
      logStart: log.logStartOffset.rawValue, logEnd: log.logEndOffset.rawValue,
      stableLag: max(
        0, partition.highWatermark - log.lastStableOffset(highWatermark: partition.highWatermark)),
      lag: partition.lag, bytes: log.sizeInBytes, segments: log.segmentCount,
      producers: log.producers.count)
  }
}
