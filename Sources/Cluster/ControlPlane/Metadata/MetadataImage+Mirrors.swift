import Primitives
import Settings
import Wire

/// Mirrors of other clusters. `MirrorDefinition` and `MirrorMark` have the settings behind this.
extension MetadataImage {
  package var mirrors: [MirrorDefinition] { MirrorDefinition.all(in: configs[.clusterDefault] ?? [:]) }

  package func mirror(_ name: String) -> MirrorDefinition? {
    MirrorDefinition(name, in: configs[.clusterDefault] ?? [:])
  }

  /// Cheaper than the whole definition, whose lists may be long.
  package func state(ofMirror name: String) -> MirrorState? {
    MirrorState(rawValue: configs[.clusterDefault]?[MirrorDefinition.key(name, .state)] ?? "")
  }

  package func mark(ofTopic name: String) -> MirrorMark? { MirrorMark(configs[.topic(name)]?[MirrorMark.setting.name]) }

  /// The topics that a mirror copies, or has copied. Sorted by name.
  package func topics(ofMirror name: String) -> [(topic: TopicRegistration, mark: MirrorMark)] {
    topics.values.compactMap { topic in
      mark(ofTopic: topic.name).flatMap { $0.mirror == name && $0.epoch > .zero ? (topic, $0) : nil }
    }.sorted { $0.topic.name < $1.topic.name }
  }
}

extension TopicRegistration {
  /// The records that give each partition a new leader epoch, at least `least`. A PartitionChangeRecord can only add 1,
  /// so they repeat the PartitionRecord, which Apache Kafka accepts, too.
  package func recordsOfNewEpochs(atLeast least: LeaderEpoch) -> [MetadataRecord] {
    partitions.enumerated().map { index, partition in
      var next = partition
      (next.leaderEpoch, next.partitionEpoch) = (max(least, partition.leaderEpoch.next), partition.partitionEpoch.next)
      return .partition(next.record(topic: id, partition: index))
    }
  }
}
