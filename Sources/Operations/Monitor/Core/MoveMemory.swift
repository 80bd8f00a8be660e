import KafkaClient

/// The replicas that moves are adding, and that are not in sync yet. As in Kafka, they do not count as missing.
public struct AddedReplicas: Sendable, Equatable {
  fileprivate var brokers: [ClusterHealth.TopicPartition: [Int32]] = [:]

  public init() {}

  public func of(_ topic: String, _ partition: Int32) -> [Int32] {
    brokers.isEmpty ? [] : brokers[.init(topic: topic, partition: partition)] ?? []
  }

  /// The metadata without these replicas.
  func leftOut(of metadata: ClusterState) -> ClusterState {
    guard !brokers.isEmpty else { return metadata }
    var metadata = metadata
    for (index, topic) in metadata.topics.enumerated() {
      for (place, partition) in topic.partitions.enumerated() where partition.inSync.count < partition.replicas.count {
        metadata.topics[index].partitions[place].replicas.removeAll(where: of(topic.name, partition.id).contains)
      }
    }
    return metadata
  }
}

/// Finds out which replicas are being added. Pure.
///
/// Metadata does not say so, and a small move begins and ends between two lists of reassignments. But only a move gives
/// a partition a new replica. So the lists are needed only for moves that began before the first metadata.
struct MoveMemory: Sendable {
  private typealias Place = ClusterHealth.TopicPartition

  private(set) var added = AddedReplicas()
  private var topics: [TopicDescription] = []
  /// The replicas that seemed to be added, and were not in the last list.
  private var unlisted = AddedReplicas()

  mutating func note(_ topics: [TopicDescription]) {
    let before = Dictionary(self.topics.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
    self.topics = topics
    added = outOfSync { place, topic, broker in
      if added.brokers[place]?.contains(broker) == true { return true }
      guard let old = before[topic.name], old.id == topic.id else { return false }
      return old.partitions.first { $0.id == place.partition }?.replicas.contains(broker) == false
    }
  }

  /// The controller's list is newer than the metadata. So a move counts as over only when two lists lack it.
  mutating func note(listed moves: [MovesView.Move]) {
    let listed = Dictionary(moves.map { (Place(topic: $0.topic, partition: $0.partition), $0.to) }) { $0 + $1 }
    func has(_ replicas: [Place: [Int32]], _ place: Place, _ broker: Int32) -> Bool {
      replicas[place]?.contains(broker) ?? false
    }
    added = outOfSync { place, _, broker in
      has(listed, place, broker) || has(added.brokers, place, broker) && !has(unlisted.brokers, place, broker)
    }
    unlisted = outOfSync { place, _, broker in has(added.brokers, place, broker) && !has(listed, place, broker) }
  }

  /// Whether a replica is out of sync, and no move explains it.
  var lacksReplicas: Bool {
    topics.contains { topic in
      topic.partitions.contains { $0.inSync.count + added.of(topic.name, $0.id).count < $0.replicas.count }
    }
  }

  /// The replicas that are not in sync, and are being added.
  private func outOfSync(where isAdded: (Place, TopicDescription, Int32) -> Bool) -> AddedReplicas {
    var found = AddedReplicas()
    for topic in topics {
      for partition in topic.partitions where partition.inSync.count < partition.replicas.count {
        let place = Place(topic: topic.name, partition: partition.id)
        let brokers = partition.replicas.filter { !partition.inSync.contains($0) && isAdded(place, topic, $0) }
        if !brokers.isEmpty { found.brokers[place] = brokers }
      }
    }
    return found
  }
}
