import Primitives
import Settings

/// A record that contradicts the metadata before it: the log is damaged, or a controller has a bug.
public enum MetadataError: Error, Hashable, Sendable {
  case unknownTopic(TopicID)
  case unknownTopicName(String)
  case unknownPartition(TopicIDPartition)
  case unknownBroker(BrokerID, BrokerEpoch)
  case duplicateTopic(String)
  /// Partition indexes must come without gaps.
  case partitionOutOfOrder(TopicIDPartition)
  /// An access control entry or a credential that is not there cannot be removed.
  case unknownSecurityEntry(String)
  case unsupportedRecord(String)
}

/// The cluster's metadata at one offset of `__cluster_metadata`. Brokers use it as their cache, the controller as its
/// state.
///
/// It depends only on the records up to this offset, so it is equal on all nodes at equal offsets. It is a value: a
/// copy is a snapshot, and costs nothing until one of the two changes. The time to apply a record does not depend on
/// the number of other topics.
public struct MetadataImage: Equatable, Sendable {
  /// The offset of the last applied record. `.none` before the first.
  public internal(set) var offset: Offset = .none
  /// Finalized feature levels, by name.
  public internal(set) var features: [String: Int16] = [:]
  public internal(set) var brokers: [BrokerID: BrokerRegistration] = [:]
  public internal(set) var controllers: [BrokerID: ControllerNode] = [:]
  public internal(set) var topics: [TopicID: TopicRegistration] = [:]
  public internal(set) var topicIDs: [String: TopicID] = [:]
  public internal(set) var configs: [ConfigResource: [String: String]] = [:]
  /// Access control entries, SCRAM credentials and quotas.
  public internal(set) var security = SecurityMetadata()
  /// The first producer id that is not in any block yet.
  public internal(set) var nextProducerID = ProducerID(0)
  /// The broker that got the last block.
  var producerIDsOwner: (BrokerID, BrokerEpoch) = (.none, .none)
  /// The number of partitions of all topics.
  public internal(set) var partitionCount = 0
  /// The estimated size of all settings. Bytes.
  public internal(set) var settingBytes = 0
  /// The partitions that have a replica on each broker.
  package var partitionsByBroker: [BrokerID: Set<TopicIDPartition>] = [:]
  /// The partitions that each broker leads, or whose ISR or ELR it belongs to.
  package var partitionsByMember: [BrokerID: Set<TopicIDPartition>] = [:]
  /// Partitions without a leader.
  package var leaderless: Set<TopicIDPartition> = []
  /// Partitions that are getting or losing replicas.
  package var reassigning: Set<TopicIDPartition> = []
  /// The settings `streamsocial.node.N`, by node.
  package var standings: [BrokerID: NodeStanding] = [:]
  /// Topic names with `.` or `_`, by their folded form (see `TopicName`).
  package var foldedNames: [String: String] = [:]

  public init() {}

  public static func == (a: MetadataImage, b: MetadataImage) -> Bool {
    a.offset == b.offset && a.features == b.features && a.brokers == b.brokers && a.controllers == b.controllers
      && a.topics == b.topics && a.topicIDs == b.topicIDs && a.configs == b.configs && a.security == b.security
      && a.nextProducerID == b.nextProducerID && a.producerIDsOwner == b.producerIDsOwner
      && a.partitionsByBroker == b.partitionsByBroker && a.partitionsByMember == b.partitionsByMember
      && a.leaderless == b.leaderless && a.foldedNames == b.foldedNames && a.reassigning == b.reassigning
      && a.standings == b.standings
  }

  // MARK: look-ups

  public func topicID(_ name: String) -> TopicID? { topicIDs[name] }
  public func topic(_ id: TopicID) -> TopicRegistration? { topics[id] }
  public func topic(named name: String) -> TopicRegistration? { topicIDs[name].flatMap { topics[$0] } }

  public func partition(_ partition: TopicIDPartition) -> PartitionRegistration? {
    guard let topic = topics[partition.topic], let index = Int(exactly: partition.partition.rawValue),
      topic.partitions.indices.contains(index)
    else { return nil }
    return topic.partitions[index]
  }

  public func broker(_ id: BrokerID) -> BrokerRegistration? { brokers[id] }

  /// Whether the metadata includes the broker's registration since its last start.
  ///
  /// If not, the metadata about its partitions was written before the broker restarted. It may have lost records since
  /// then. If it continued as leader, its followers would truncate their logs to match.
  package func knows(_ id: BrokerID, _ incarnation: UUID128) -> Bool { broker(id)?.incarnation == incarnation }

  /// Brokers that are not fenced, sorted by id. Clients see only these.
  public var liveBrokers: [BrokerRegistration] { sortedBrokers.filter { !$0.fenced } }
  public var sortedBrokers: [BrokerRegistration] { brokers.values.sorted { $0.id < $1.id } }
  public var sortedControllers: [ControllerNode] { controllers.values.sorted { $0.id < $1.id } }
  /// Topics sorted by name. Slow if there are many; meant for lists.
  public var sortedTopics: [TopicRegistration] { topics.values.sorted { $0.name < $1.name } }
  /// Topics with such a partition, sorted by name. Faster if they are few.
  package func sortedTopics(with fits: (PartitionRegistration) -> Bool) -> [TopicRegistration] {
    topics.values.filter { $0.partitions.contains(where: fits) }.sorted { $0.name < $1.name }
  }

  /// Whether a broker may lead and be in an ISR.
  public func isActive(_ id: BrokerID) -> Bool { brokers[id]?.isActive ?? false }
  /// `isActive` as a value that holds only the brokers. `image.isActive` as a value would hold a copy of everything.
  package var mayLead: (BrokerID) -> Bool { { [brokers] in brokers[$0]?.isActive ?? false } }

  /// Partitions with a replica on the broker, sorted.
  public func partitions(on broker: BrokerID) -> [TopicIDPartition] {
    (partitionsByBroker[broker] ?? []).sorted()
  }

  /// A topic's effective setting, with a valid type and range: the topic's own value, or the default for all brokers.
  /// Nil if neither is set to a valid value. Then each broker's own settings decide.
  public func setting(_ setting: Setting, ofTopic topic: String) -> SettingValue? {
    if let value = configs[.topic(topic)]?[setting.name].flatMap(setting.usable) { return value }
    return configs[.clusterDefault].flatMap(setting.inherited)
  }

  /// The sources of a node's settings: the metadata, and the values in the node's file.
  package func settings(of node: BrokerID, file: [String: String]) -> SettingSources {
    SettingSources(broker: configs[.broker(node)] ?? [:], allBrokers: configs[.clusterDefault] ?? [:], file: file)
  }

  // MARK: comparison

  /// A hash of all content (FNV-1a over the records of a snapshot). Nodes at the same offset must have the same hash.
  public func contentHash() -> UInt64 {
    var hash = ContentHash()
    for record in records() { hash.add(record.encoded()) }
    return hash.value
  }
}
