import Primitives
import Wire

/// The end of a replica's log. Brokers report it for each partition without leader, ISR and ELR. No replica is known to
/// have all committed records, so the controller compares the logs (unclean recovery, KIP-966).
///
/// It is sent in BrokerHeartbeat, in a tagged field of our own that Apache Kafka's controllers ignore.
public struct ReplicaLogEnd: WireStruct {
  var topicId = UUID128.zero
  var partitionId: Int32 = 0
  /// The partition's current leader epoch, in which it has no leader and its log cannot grow.
  package var leaderEpoch: Int32 = -1
  /// The epoch of the log's last record.
  package var lastEpoch: Int32 = -1
  package var endOffset: Int64 = 0
  /// Whether the log has lost nothing through damage or a crash, as far as the broker can tell.
  package var isWhole = false
  /// The log's start, as it is stored on the disk. Zero from a broker of 0.4.
  package var startOffset: Int64 = 0

  public init() {}

  public init(
    _ id: TopicIDPartition, leaderEpoch: LeaderEpoch, lastEpoch: LeaderEpoch, endOffset: Offset, isWhole: Bool
  ) {
    topicId = id.topic
    partitionId = id.partition.rawValue
    self.leaderEpoch = leaderEpoch.rawValue
    self.lastEpoch = lastEpoch.rawValue
    self.endOffset = endOffset.rawValue
    self.isWhole = isWhole
  }

  public var id: TopicIDPartition { TopicIDPartition(topicId, PartitionID(partitionId)) }

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&topicId)
    try c.int32(&partitionId)
    try c.int32(&leaderEpoch)
    try c.int32(&lastEpoch)
    try c.int64(&endOffset)
    try c.bool(&isWhole)
  }

  /// Whether this log is longer. If any log has all committed records, it is the longest one.
  package func goesFurther(than other: ReplicaLogEnd) -> Bool {
    (lastEpoch, endOffset) > (other.lastEpoch, other.endOffset)
  }

  package func isBetter(than other: ReplicaLogEnd) -> Bool {
    goesFurther(than: other) || (isWhole && !other.isWhole && !other.goesFurther(than: self))
  }
}

/// The start that belongs to a log end. It has a field of its own, because 0.4 could not read a longer log end.
private struct ReplicaLogStart: WireStruct {
  var offset: Int64 = 0

  mutating func code(_ c: inout Coder) throws(DecodeError) { try c.int64(&offset) }
}

extension BrokerHeartbeatRequest {
  private static let logEndsTag: UInt32 = 10_000
  private static let logStartsTag: UInt32 = 10_009
  /// The largest accepted heartbeat has 64 KiB, and this many fit into it beside the loads.
  public static let mostLogEnds = 1000

  /// The log ends in the heartbeat. Empty if they cannot be read.
  public var logEnds: [ReplicaLogEnd] {
    get {
      var ends: [ReplicaLogEnd] = unknownTags[Self.logEndsTag]
      let starts: [ReplicaLogStart] = unknownTags[Self.logStartsTag]
      for (index, start) in zip(ends.indices, starts) { ends[index].startOffset = start.offset }
      return ends
    }
    set {
      unknownTags[Self.logEndsTag] = newValue
      unknownTags[Self.logStartsTag] = newValue.map { ReplicaLogStart(offset: $0.startOffset) }
    }
  }
}
