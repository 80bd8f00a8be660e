import Controller
import Metadata
import Partitions
import Primitives
import Quorum
import Settings
import Wire

/// Topics that this broker asks the controller to create, because clients have named them.
final class AutomaticTopics {
  private let data: DataLoop
  private let controller: ControllerCalls
  /// Topics that the controller was asked for. They are forgotten when it has answered.
  private var underWay: Set<String> = []
  private var nextLogLine = Instant.zero

  init(_ data: DataLoop, _ controller: ControllerCalls) {
    self.data = data
    self.controller = controller
  }

  /// How many more topics the controller can be asked for now.
  var room: Int { ControllerConfiguration.mostRecordsPerBatch - underWay.count }

  /// The controller answers when every live broker knows the topic.
  func isUnderWay(_ name: String) -> Bool { underWay.contains(name) }

  /// Asks the controller to create topics that a client named. Clients ask again until they exist. `sender` is that
  /// client; nil for the cluster's own topics.
  func create(_ names: [String], for sender: Sender? = nil) {
    // A mirror may be about to create it as a copy.
    let mirrors = names.isEmpty ? [] : data.cluster.image.mirrors.filter(\.state.isCopying)
    let fresh = names.filter { name in !mirrors.contains { $0.copies(topic: name) } && underWay.insert(name).inserted }
    createNext(fresh[...], for: sender, until: data.now + .seconds(5))
  }

  /// Asks the controller once for a topic that takes dead letters.
  func create(forDeadLetters name: String) {
    guard underWay.insert(name).inserted else { return }
    var request = CreatableTopics.firstRequest(for: [name], data.cluster.settings)
    var consent = CreateTopicsRequest.CreatableTopicConfig()
    consent.name = TopicSettings.takesDeadLetters.name
    consent.value = "true"
    request.topics[0].configs = [consent]
    controller.call(request, timeout: .seconds(5)) { [weak self] response in
      self?.logRefusal(in: response)
      self?.underWay.remove(name)
    }
  }

  /// Creates these topics, a limited number with each request. Forgets those that are not created in time.
  private func createNext(_ names: ArraySlice<String>, for sender: Sender?, until deadline: Instant) {
    guard !names.isEmpty, data.now < deadline else { return underWay.subtract(names) }
    let request = CreatableTopics.firstRequest(for: names, data.cluster.settings)
    let count = request.topics.count
    controller.call(request, from: sender, timeout: deadline - data.now) { [weak self] response in
      guard let self else { return }
      self.logRefusal(in: response)
      self.underWay.subtract(names.prefix(count))
      self.createNext(names.dropFirst(count), for: sender, until: deadline)
    }
  }

  /// A producer only times out if there are too few brokers for its topic, so the log must have the reason.
  private func logRefusal(in response: CreateTopicsResponse?) {
    let code = ErrorCode.invalidReplicationFactor.rawValue
    guard data.now >= nextLogLine, let topic = response?.topics.first(where: { $0.errorCode == code }) else { return }
    nextLogLine = data.now + .seconds(10)
    let setting = CreatableTopics.layout(of: topic.name)?.replicas ?? .defaultReplicationFactor
    data.log.warn(
      "topic cannot be created",
      "topic=\(topic.name) reason=\"\(topic.errorMessage ?? "")\" "
        + "next=\"start more brokers, or lower \(setting)\"")
  }
}

/// Requests to create topics that a client has named.
enum CreatableTopics {
  /// A request for the first of these topics. The controller rejects a request for too many partitions.
  static func firstRequest(
    for names: ArraySlice<String>, _ configuration: SettingSources
  ) -> CreateTopicsRequest {
    let count = max(1, partitionsPerRequest / max(1, configuration.integer(.numPartitions)))
    var request = CreateTopicsRequest()
    request.timeoutMs = 5000
    request.topics = names.prefix(count).map { automatic($0, configuration) }
    return request
  }

  private static let partitionsPerRequest = 1000

  /// The settings for a coordinator's topic. Nil for other topics.
  static func layout(of name: String) -> (partitions: Setting, replicas: Setting, own: [(Setting, Setting)])? {
    switch name {
    case InternalTopics.offsets:
      (
        .offsetsTopicNumPartitions, .offsetsTopicReplicationFactor,
        [(TopicSettings.segmentBytes, .offsetsTopicSegmentBytes)]
      )
    case InternalTopics.transactions:
      (
        .transactionStateLogNumPartitions, .transactionStateLogReplicationFactor,
        [
          (TopicSettings.segmentBytes, .transactionStateLogSegmentBytes),
          (TopicSettings.minInsyncReplicas, .transactionStateLogMinISR),
        ]
      )
    case InternalTopics.shareStates:
      (
        .shareStateTopicNumPartitions, .shareStateTopicReplicationFactor,
        [
          (TopicSettings.segmentBytes, .shareStateTopicSegmentBytes),
          (TopicSettings.minInsyncReplicas, .shareStateTopicMinISR),
        ]
      )
    default: nil
    }
  }

  static func automatic(_ name: String, _ configuration: SettingSources) -> CreateTopicsRequest.CreatableTopic {
    var topic = CreateTopicsRequest.CreatableTopic()
    topic.name = name
    topic.numPartitions = -1
    topic.replicationFactor = -1
    guard let layout = layout(of: name) else { return topic }
    topic.numPartitions = Int32(configuration.integer(layout.partitions))
    topic.replicationFactor = Int16(configuration.integer(layout.replicas))
    let isCompacted = name != InternalTopics.shareStates
    var settings: [(Setting, String)] =
      isCompacted ? [(TopicSettings.cleanupPolicy, "compact")] : InternalTopics.settingsOfShareStates
    settings.append((TopicSettings.compressionType, "producer"))
    settings += layout.own.map { ($0, "\(configuration.integer($1))") }
    // A coordinator that has lost records could abort a transaction that is committed in some partitions.
    if name == InternalTopics.transactions { settings.append((TopicSettings.uncleanLeaderElectionEnable, "false")) }
    for (setting, value) in settings {
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = setting.name
      config.value = value
      topic.configs.append(config)
    }
    return topic
  }
}
