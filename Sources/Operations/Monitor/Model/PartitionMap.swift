import KafkaClient

/// Counts of all partitions, including those of internal topics.
public struct PartitionTotals: Codable, Sendable, Equatable {
  /// Absent if not known yet.
  public var total: Int?
  /// Without a leader.
  public var offline: Int?
  /// Fewer in-sync replicas than `min.insync.replicas`: acks=all writes are refused.
  public var underMinISR: Int?
  /// Exactly as many in-sync replicas as `min.insync.replicas`: the next failure stops writes.
  public var atMinISR: Int?
  /// A replica is not in sync. One that a move is still copying does not count.
  public var underReplicated: Int?
  /// The leader is not the first replica.
  public var notPreferred: Int?
}

/// All partitions with the role of each broker. It is the JSON of `/api/v1/partitions`, and is sent after each change.
public struct PartitionMap: Sendable, Equatable {
  /// Grows with each change.
  public var version: Int
  public var at: Int64
  /// By topic name.
  public var topics: [TopicDescription]
  /// The brokers that have replicas, but are dead or not in the metadata.
  public var offlineBrokers: Set<Int32> = []
  public var added = AddedReplicas()
}

extension PartitionMap: Encodable {
  private struct Fields: Encodable {
    var version: Int
    var at: Int64
    var topics: [TopicFields]
  }

  private struct TopicFields: Encodable {
    var name: String
    var isInternal: Bool
    var minISR: Int?
    var partitions: [PartitionFields]
  }

  private struct PartitionFields: Encodable {
    var id: Int32
    /// −1: none.
    var leader: Int32
    var leaderEpoch: Int32
    /// In order of preference.
    var replicas: [Int32]
    var isr: [Int32]
    /// The replicas on dead brokers.
    var offline: [Int32]
    /// The replicas that a move is still copying. Absent if there are none.
    var adding: [Int32]?
  }

  public func encode(to encoder: any Encoder) throws {
    let topics = topics.map { topic in
      TopicFields(
        name: topic.name, isInternal: topic.isInternal, minISR: topic.minISR,
        partitions: topic.partitions.map {
          let adding = added.of(topic.name, $0.id)
          return PartitionFields(
            id: $0.id, leader: $0.leader, leaderEpoch: $0.leaderEpoch, replicas: $0.replicas, isr: $0.inSync,
            offline: $0.replicas.filter(offlineBrokers.contains), adding: adding.isEmpty ? nil : adding)
        })
    }
    try Fields(version: version, at: at, topics: topics).encode(to: encoder)
  }
}

/// A partition with a problem, and its leader and ISR when it was last fully replicated.
public struct TroubledPartition: Codable, Sendable, Equatable {
  public enum Trouble: String, Codable, Sendable, CaseIterable {
    case offline
    case underMinISR
    case atMinISR
    case underReplicated
  }

  public var topic: String
  public var partition: Int32
  public var trouble: Trouble
  public var since: Int64
  public var leaderBefore: Int32?
  public var isrBefore: [Int32]?
  /// −1: none.
  public var leader: Int32
  public var isr: [Int32]
  public var replicas: [Int32]
}

/// A summary of a topic.
public struct TopicView: Codable, Sendable, Equatable {
  public var name: String
  public var isInternal: Bool
  public var partitions: Int
  public var replicationFactor: Int
  public var minISR: Int?
  public var offline = 0
  public var underReplicated = 0
  /// The sum of (end − start) of its partitions.
  public var events: Int64?
  /// The size of all its replicas on the disks of the brokers that respond.
  public var diskBytes: Int64?
  /// The growth of its end offsets.
  public var eventsInPerSecond: Double?
}
