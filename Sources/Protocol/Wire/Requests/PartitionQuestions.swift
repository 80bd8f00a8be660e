import Primitives

/// The partitions of one topic in a request. Each has the leader epoch that the sender knows, or −1 for any.
package typealias AskedTopic = (topic: String, partitions: [(place: TopicPartition, epoch: Int32)])

extension ListOffsetsRequest {
  /// Asks for each partition's offset at a time. The time −2 means the start, −1 the end, and −4 the start on the disk.
  ///
  /// - Parameter replica: −1 for a client. With −2, followers answer, too, and records above the high watermark count.
  package init(_ asked: [AskedTopic], at time: Int64, replica: Int32 = -1) {
    self.init()
    replicaId = replica
    topics = asked.map { name, partitions in
      var topic = ListOffsetsTopic()
      topic.name = name
      topic.partitions = partitions.map { place, epoch in
        var row = ListOffsetsPartition()
        row.partitionIndex = place.partition.rawValue
        row.currentLeaderEpoch = epoch
        row.timestamp = time
        return row
      }
      return topic
    }
  }
}

extension OffsetForLeaderEpochRequest {
  /// Asks, as a client, where the `wanted` leader epoch ends in each partition.
  package init(_ asked: [AskedTopic], endOf wanted: (TopicPartition) -> Int32) {
    self.init()
    replicaId = -1
    topics = asked.map { name, partitions in
      var topic = OffsetForLeaderTopic()
      topic.topic = name
      topic.partitions = partitions.map { place, epoch in
        var row = OffsetForLeaderPartition()
        row.partition = place.partition.rawValue
        row.currentLeaderEpoch = epoch
        row.leaderEpoch = wanted(place)
        return row
      }
      return topic
    }
  }
}

extension DescribeProducersRequest {
  /// Asks a leader for the producers that these partitions remember.
  package init(of asked: [(topic: String, partitions: [Int32])]) {
    self.init()
    topics = asked.map { name, partitions in
      var topic = TopicRequest()
      topic.name = name
      topic.partitionIndexes = partitions
      return topic
    }
  }
}
