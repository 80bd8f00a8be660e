import BrokerCore
import CommitLog
import Controller
import Primitives
import Settings
import Wire

/// What this broker knows of the cluster: the metadata that it has applied, its own registration, and the settings that
/// follow from the metadata and its file.
final class ClusterView {
  private let configuration: BrokerConfiguration
  private let nodeID: BrokerID
  /// Every request reads it. It is only read, replaced, or changed by functions that know nothing of this object.
  @exclusivity(unchecked) private(set) var image = MetadataImage()
  /// The topic that was last looked up by its name. Most requests name the same one. Nil after each change of `image`.
  @exclusivity(unchecked) private var lastTopic: TopicRegistration?
  /// Identifies this start of the process in its registration.
  var incarnation = UUID128.zero
  /// None until the controller has registered this start of the process.
  @exclusivity(unchecked) var brokerEpoch = BrokerEpoch.none
  /// The settings of topics that have no values of their own.
  private var topicDefaults: TopicConfiguration

  init(_ configuration: BrokerConfiguration) {
    self.configuration = configuration
    nodeID = configuration.nodeID
    topicDefaults = TopicConfiguration(configuration.sources)
  }

  // MARK: changes

  func apply(_ record: MetadataRecord, at offset: Offset, into delta: inout MetadataDelta) throws(MetadataError) {
    lastTopic = nil
    try image.apply(record, at: offset, into: &delta)
  }

  func replace(with fresh: MetadataImage) {
    lastTopic = nil
    image = fresh.replacing(image)
  }

  /// Whether the metadata includes the registration of this start of the process. Earlier records about partitions were
  /// meant for an earlier start, and missing partitions may still follow. So until then, partitions are neither led,
  /// followed nor removed.
  var knowsThisStart: Bool { image.knows(nodeID, incarnation) || flaw("a broker acts before it is registered") }

  /// The metadata may be here before the answer to the registration. Leaders count only fetches with the right epoch.
  func takeEpochFromMetadata() {
    if image.knows(nodeID, incarnation), let own = image.broker(nodeID) { brokerEpoch = own.epoch }
  }

  // MARK: topics

  // The image has the same functions, but calling them copies the whole image.

  func topic(_ id: TopicID) -> TopicRegistration? { image.topics[id] }
  func topic(named name: String) -> TopicRegistration? {
    if lastTopic?.name == name { return lastTopic }
    let found = image.topicIDs[name].flatMap { image.topics[$0] }
    lastTopic = found
    return found
  }

  // MARK: brokers

  func isLive(_ id: BrokerID) -> Bool { image.broker(id).map { !$0.fenced } ?? false }

  /// The partition's leader. Nil if it has none, or if its leader is fenced.
  func liveLeader(of partition: PartitionRegistration) -> BrokerID? {
    isLive(partition.leader) ? partition.leader : nil
  }

  var anyLiveBroker: BrokerID {
    if isLive(nodeID) { return nodeID }
    return image.liveBrokers.first?.id ?? .none
  }

  /// The address of another broker, for clients that use one of this broker's listeners: its listener of the same name.
  func endpoint(of broker: BrokerRegistration, _ own: Endpoint) -> (host: String, port: UInt16) {
    // Older versions registered names as they were written.
    let listener =
      broker.listener(own.name) ?? broker.listeners.first { $0.name.uppercased() == own.name } ?? broker.listeners.first
    return (listener?.host ?? "", listener?.port ?? 0)
  }

  // MARK: settings

  /// The sources of this broker's settings and of the topics' defaults. Their values are always in range.
  var settings: SettingSources {
    SettingSources(
      broker: image.configs[.broker(nodeID)] ?? [:], allBrokers: image.configs[.clusterDefault] ?? [:],
      file: configuration.values)
  }

  /// Must be called when settings of brokers have changed. Returns whether that changes settings of topics.
  @discardableResult
  func updateTopicDefaults() -> Bool {
    let defaults = TopicConfiguration(settings)
    guard defaults != topicDefaults else { return false }
    topicDefaults = defaults
    return true
  }

  /// The topic's own settings, and the defaults for the rest.
  func topicConfiguration(_ topic: String) -> TopicConfiguration {
    image.configs[.topic(topic)].map(topicDefaults.with) ?? topicDefaults
  }

  func logConfig(_ topic: String) -> LogConfig { topicConfiguration(topic).log }
}
