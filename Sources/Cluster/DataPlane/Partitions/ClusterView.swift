import CommitLog
import Histories
import Metadata
import Primitives
import Settings
import Wire

/// What this broker knows of the cluster: the metadata that it has applied, its own registration, and the settings that
/// follow from the metadata and its file.
package final class ClusterView {
  package let nodeID: BrokerID
  /// The settings in the broker's file, which do not change while it runs.
  package let file: SettingSources
  package let fileValues: [String: String]
  /// Every request reads it. It is only read, replaced, or changed by functions that know nothing of this object.
  @exclusivity(unchecked) package private(set) var image = MetadataImage()
  /// The topic that was last looked up by its name. Most requests name the same one. Nil after each change of `image`.
  @exclusivity(unchecked) private var lastTopic: TopicRegistration?
  /// Rises whenever a topic is created or deleted.
  package private(set) var topicsGeneration = 0
  /// Identifies this start of the process in its registration.
  package let incarnation: UUID128
  /// None until the controller has registered this start of the process.
  @exclusivity(unchecked) package var brokerEpoch = BrokerEpoch.none
  /// The settings of topics that have no values of their own.
  private var topicDefaults: TopicConfiguration
  /// The topics whose own settings make them sync each append.
  private var syncedTopics: Set<String> = []
  /// The cluster's past. It is empty unless the cluster has had a bucket.
  package private(set) var lineage = Lineage()
  /// The offset after the last record that has changed the metadata.
  package private(set) var changesEnd = Offset.zero
  /// The offset after the controller's last record. A snapshot does not tell it, because it may end with the quorum's.
  private var recordsEnd = Offset.zero

  package init(nodeID: BrokerID, incarnation: UUID128, file values: [String: String]) {
    self.nodeID = nodeID
    self.incarnation = incarnation
    fileValues = values
    file = SettingSources(file: values)
    topicDefaults = TopicConfiguration(file)
  }

  // MARK: changes

  func apply(_ record: MetadataRecord, at offset: Offset, into delta: inout MetadataDelta) throws(MetadataError) {
    lastTopic = nil
    switch record {
    case .topic, .removeTopic: topicsGeneration += 1
    default: break
    }
    try image.apply(record, at: offset, into: &delta)
    recordsEnd = offset + 1
    if case .noOp = record { return }
    changesEnd = recordsEnd
    if case .config(let change) = record, Setting.memoryOfBucket.contains(where: { $0.name == change.name }) {
      lineage = Lineage(image.configs[.clusterDefault])
    }
  }

  func replace(with fresh: MetadataImage) {
    lastTopic = nil
    topicsGeneration += 1
    image = fresh.replacing(image)
    lineage = Lineage(image.configs[.clusterDefault])
    changesEnd = image.offset + 1
    if lineage.isEmpty { recordsEnd = changesEnd }
  }

  /// The present point in the cluster's history.
  package var stamp: Stamp { lineage.stamp(at: recordsEnd) }
  /// Whether `lineage` and `stamp` can be relied on.
  package var knowsHistory: Bool { recordsEnd >= changesEnd && knowsThisStart }

  /// Whether the metadata includes the registration of this start of the process. Earlier records about partitions were
  /// meant for an earlier start, and missing partitions may still follow. So until then, partitions are neither led,
  /// followed nor removed.
  package var knowsThisStart: Bool { image.knows(nodeID, incarnation) || flaw("a broker acts before it is registered") }

  /// The metadata may be here before the answer to the registration. Leaders count only fetches with the right epoch.
  func takeEpochFromMetadata() {
    if image.knows(nodeID, incarnation), let own = image.broker(nodeID) { brokerEpoch = own.epoch }
  }

  // MARK: topics

  // The image has the same functions, but calling them copies the whole image.

  package func topic(_ id: TopicID) -> TopicRegistration? { image.topics[id] }
  package func topic(named name: String) -> TopicRegistration? {
    if lastTopic?.name == name { return lastTopic }
    let found = image.topicIDs[name].flatMap { image.topics[$0] }
    lastTopic = found
    return found
  }

  package func partition(_ id: TopicIDPartition) -> PartitionRegistration? {
    partition(id.partition, of: topic(id.topic))
  }
  package func partition(_ name: TopicPartition) -> PartitionRegistration? {
    partition(name.partition, of: topic(named: name.topic))
  }

  private func partition(_ index: PartitionID, of topic: TopicRegistration?) -> PartitionRegistration? {
    guard let topic, topic.partitions.indices.contains(Int(index.rawValue)) else { return nil }
    return topic.partitions[Int(index.rawValue)]
  }

  /// The error for a partition of which this broker has no replica.
  package func absence(of index: Int32, in topic: TopicRegistration) -> ErrorCode {
    topic.partitions.indices.contains(Int(index)) ? .notLeaderOrFollower : .unknownTopicOrPartition
  }

  // These do not copy the image, either.
  package var offset: Offset { image.offset }
  package var features: [String: Int16] { image.features }
  package func settings(ofGroup id: String) -> [String: String] {
    image.configs[ConfigResource(type: 32, name: id)] ?? [:]
  }
  package var securityGeneration: Int { image.security.generation }
  package func standing(of node: BrokerID) -> NodeStanding? { image.standings[node] }
  package var hasQuotas: Bool { !image.security.quotas.values.isEmpty }

  // MARK: brokers

  package func isLive(_ id: BrokerID) -> Bool { image.broker(id).map { !$0.fenced } ?? false }

  /// The partition's leader. Nil if it has none, or if its leader is fenced.
  package func liveLeader(of partition: PartitionRegistration) -> BrokerID? {
    isLive(partition.leader) ? partition.leader : nil
  }

  package var anyLiveBroker: BrokerID {
    if isLive(nodeID) { return nodeID }
    return image.liveBrokers.first?.id ?? .none
  }

  /// The address of another broker, for clients that use one of this broker's listeners: its listener of the same name.
  package func endpoint(of broker: BrokerRegistration, listener name: String) -> (host: String, port: UInt16) {
    // Older versions registered names as they were written.
    let listener =
      broker.listener(name) ?? broker.listeners.first { $0.name.uppercased() == name } ?? broker.listeners.first
    return (listener?.host ?? "", listener?.port ?? 0)
  }

  // MARK: settings

  /// The sources of this broker's settings and of the topics' defaults. Their values are always in range.
  package var settings: SettingSources { image.settings(of: nodeID, file: fileValues) }

  /// Must be called when settings of brokers have changed. Returns whether that changes settings of topics.
  @discardableResult
  func updateTopicDefaults() -> Bool {
    let defaults = TopicConfiguration(settings)
    guard defaults != topicDefaults else { return false }
    topicDefaults = defaults
    return true
  }

  /// Must be called when settings of topics have changed, or topics were deleted. Nil stands for all topics. Returns
  /// whether that changes the settings of the internal topics.
  @discardableResult
  func updateSyncedTopics(_ names: [String]? = nil) -> Bool {
    let wasEmpty = syncedTopics.isEmpty
    let setting = TopicSettings.flushMessages
    for name in names ?? Array(syncedTopics.union(image.topicIDs.keys)) {
      let own = image.topicIDs[name] == nil ? nil : image.configs[.topic(name)]?[setting.name]
      if own.flatMap(setting.usable)?.number == 1 { syncedTopics.insert(name) } else { syncedTopics.remove(name) }
    }
    return wasEmpty != syncedTopics.isEmpty
  }

  /// The topic's own settings, and the defaults for the rest. Offsets and the states of transactions are as durable as
  /// the records that they speak of: they are synced if any topic is.
  func topicConfiguration(_ topic: String) -> TopicConfiguration {
    let speaksOfSynced = !syncedTopics.isEmpty && InternalTopics.contains(topic) && !flaw("internal topics are not synced")
    let defaults = speaksOfSynced ? topicDefaults.synced : topicDefaults
    return image.configs[.topic(topic)].map(defaults.with) ?? defaults
  }

  package func logConfig(_ topic: String) -> LogConfig { topicConfiguration(topic).log }
}
