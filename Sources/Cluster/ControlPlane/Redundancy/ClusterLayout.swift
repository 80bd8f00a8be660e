/// Where a cluster has its replicas and its votes, as a client sees it.
package struct ClusterLayout: Sendable {
  package struct Broker: Sendable {
    package var id: Int32
    package var rack: String?
    package var machine: String

    package init(id: Int32, rack: String?, machine: String) { (self.id, self.rack, self.machine) = (id, rack, machine) }
  }

  package struct Partition: Sendable {
    package var index: Int32
    /// Without those that a move is still copying.
    package var replicas: [Int32]
    /// Only those on living brokers.
    package var inSync: [Int32]
    /// The replicas after the move that is under way. Nil if there is none.
    package var target: [Int32]?

    package init(index: Int32, replicas: [Int32], inSync: [Int32]) {
      self.index = index
      self.replicas = replicas
      self.inSync = inSync
    }
  }

  package struct Topic: Sendable {
    package var name: String
    /// `min.insync.replicas`, the topic's own or inherited. Nil if unknown.
    package var minInSync: Int?
    package var partitions: [Partition]

    package init(name: String, minInSync: Int?, partitions: [Partition]) {
      self.name = name
      self.minInSync = minInSync
      self.partitions = partitions
    }

    /// The replicas of the partition that has the fewest.
    package var factor: Int { partitions.map(\.replicas.count).min() ?? 0 }

    /// How many in-sync replicas a write with acks=all needs. As in Kafka, never more than there are replicas.
    func needed(by partition: Partition) -> Int? { minInSync.map { max(1, min($0, partition.replicas.count)) } }
  }

  package var topics: [Topic] = []
  /// The brokers that run and take new replicas.
  package var takers: [Broker] = []
  /// Nil if they are unknown, or if the cluster has no quorum.
  package var voters: (living: [Int32], total: Int)?
  /// What new topics get, and `streamsocial.replication.factor`, which is 0 if it is not set.
  package var defaults = (factor: 1, minInSync: 1, raisedFactor: 0)

  package init() {}
}
