import Primitives
import Wire

/// The size of a replica, and how fast it grows. Brokers report the replicas that they lead or are still copying.
package struct ReplicaLoad: WireStruct {
  private var topicID = UUID128.zero
  private var partition: Int32 = 0
  package var bytes: Int64 = 0
  package var bytesPerSecond: Int64 = 0
  package var isLeader = false

  package init() {}

  package init(_ id: TopicIDPartition, bytes: Int64, bytesPerSecond: Int64, isLeader: Bool) {
    (topicID, partition) = (id.topic, id.partition.rawValue)
    (self.bytes, self.bytesPerSecond, self.isLeader) = (bytes, bytesPerSecond, isLeader)
  }

  package var id: TopicIDPartition { TopicIDPartition(topicID, PartitionID(partition)) }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&topicID)
    try c.int32(&partition)
    try c.int64(&bytes)
    try c.int64(&bytesPerSecond)
    try c.bool(&isLeader)
  }
}

/// A broker's disk, and the loads that have changed. It goes with a heartbeat about once a second.
package struct LoadReport: WireStruct {
  /// So many fit into a heartbeat.
  package static let mostReplicas = 500

  /// 0 if unknown.
  package var diskBytes: Int64 = 0
  package var freeBytes: Int64 = 0
  package var replicas: [ReplicaLoad] = []
  /// Whether the controller now has all loads of this broker. Replicas that were never named are empty.
  package var isComplete = false

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&diskBytes)
    try c.int64(&freeBytes)
    try c.structures(&replicas)
    try c.bool(&isComplete)
  }
}

extension BrokerHeartbeatRequest {
  private static let loadTag: UInt32 = 10_001

  package var load: LoadReport? {
    get { (unknownTags[Self.loadTag] as [LoadReport]).first }
    set { unknownTags[Self.loadTag] = newValue.map { [$0] } ?? [] }
  }
}
