import Primitives
import Wire

/// A cluster's brokers and topics, as one of its brokers has told them.
package struct ClusterMetadata: Sendable {
  package typealias Topic = MetadataResponse.MetadataResponseTopic
  package typealias Partition = MetadataResponse.MetadataResponsePartition

  package private(set) var id = ""
  /// The addresses of the living brokers, by their ids.
  package private(set) var brokers: [Int32: String] = [:]
  /// The topics that were asked for, and exist.
  package private(set) var topics: [String: Topic] = [:]

  package init() {}

  init(_ response: MetadataResponse) {
    id = response.clusterId ?? ""
    for broker in response.brokers {
      let host = broker.host.contains(":") ? "[\(broker.host)]" : broker.host
      brokers[broker.nodeId] = "\(host):\(broker.port)"
    }
    for var topic in response.topics where topic.errorCode != ErrorCode.unknownTopicOrPartition.rawValue {
      topic.partitions.sort { $0.partitionIndex < $1.partitionIndex }
      topics[topic.name ?? ""] = topic
    }
  }

  /// The addresses of the living brokers, in the order of their ids.
  package var addresses: [String] { brokers.sorted { $0.key < $1.key }.map(\.value) }

  /// The partitions of all `topics`, sorted.
  package var allPartitions: [TopicPartition] { partitions(of: topics.keys.sorted()) }

  package func partitions(of names: [String]) -> [TopicPartition] {
    names.flatMap { name in
      (topics[name]?.partitions ?? []).map { TopicPartition(name, PartitionID($0.partitionIndex)) }
    }
  }

  package subscript(place: TopicPartition) -> Partition? {
    let index = Int(place.partition.rawValue)
    guard let rows = topics[place.topic]?.partitions, rows.indices.contains(index) else { return nil }
    return rows[index]
  }

  package func leader(of place: TopicPartition) -> (address: String, epoch: Int32)? {
    guard let row = self[place], let address = brokers[row.leaderId] else { return nil }
    return (address, row.leaderEpoch)
  }
}
