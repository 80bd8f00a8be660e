import Controller
import Primitives
import Wire

/// Topics that this broker asks the controller to create, because clients have named them.
final class AutomaticTopics {
  private unowned let plane: DataPlane
  /// Topics that the controller was asked for. They are forgotten when it has answered.
  private var underWay: Set<String> = []
  private var nextLogLine = Instant.zero

  init(_ plane: DataPlane) { self.plane = plane }

  /// How many more topics the controller can be asked for now.
  var room: Int { ControllerConfiguration.mostRecordsPerBatch - underWay.count }

  /// Asks the controller to create topics that a client named. Clients ask again until they exist. `sender` is that
  /// client; nil for the cluster's own topics.
  func create(_ names: [String], for sender: Sender? = nil) {
    let fresh = names.filter { underWay.insert($0).inserted }
    createNext(fresh[...], for: sender, until: plane.now + .seconds(5))
  }

  /// Creates these topics, a limited number with each request. Forgets those that are not created in time.
  private func createNext(_ names: ArraySlice<String>, for sender: Sender?, until deadline: Instant) {
    guard !names.isEmpty, plane.now < deadline else { return underWay.subtract(names) }
    let request = CreatableTopics.firstRequest(for: names, plane.configuration)
    let count = request.topics.count
    plane.callController(request, from: sender, timeout: deadline - plane.now) { [weak plane = self.plane] response in
      guard let topics = plane?.automaticTopics else { return }
      topics.logRefusal(in: response)
      topics.underWay.subtract(names.prefix(count))
      topics.createNext(names.dropFirst(count), for: sender, until: deadline)
    }
  }

  /// A producer only times out if there are too few brokers for its topic, so the log must have the reason.
  private func logRefusal(in response: CreateTopicsResponse?) {
    let code = ErrorCode.invalidReplicationFactor.rawValue
    guard plane.now >= nextLogLine, let topic = response?.topics.first(where: { $0.errorCode == code }) else { return }
    nextLogLine = plane.now + .seconds(10)
    let setting = topic.name == InternalTopics.offsets ? "offsets.topic" : "default"
    plane.log.warn(
      "topic cannot be created",
      "topic=\(topic.name) reason=\"\(topic.errorMessage ?? "")\" "
        + "next=\"start more brokers, or lower \(setting).replication.factor\"")
  }
}

/// Requests to create topics that a client has named.
enum CreatableTopics {
  /// A request for the first of these topics. The controller rejects a request for too many partitions.
  static func firstRequest(
    for names: ArraySlice<String>, _ configuration: BrokerConfiguration
  ) -> CreateTopicsRequest {
    let count = max(1, partitionsPerRequest / max(1, configuration.integer(.numPartitions)))
    var request = CreateTopicsRequest()
    request.timeoutMs = 5000
    request.topics = names.prefix(count).map { automatic($0, configuration) }
    return request
  }

  private static let partitionsPerRequest = 1000

  static func automatic(_ name: String, _ configuration: BrokerConfiguration) -> CreateTopicsRequest.CreatableTopic {
    var topic = CreateTopicsRequest.CreatableTopic()
    topic.name = name
    topic.numPartitions = -1
    topic.replicationFactor = -1
    guard name == InternalTopics.offsets else { return topic }
    topic.numPartitions = Int32(configuration.integer(.offsetsTopicNumPartitions))
    topic.replicationFactor = Int16(configuration.integer(.offsetsTopicReplicationFactor))
    for (key, value) in [
      ("cleanup.policy", "compact"), ("compression.type", "producer"),
      ("segment.bytes", configuration.string(.offsetsTopicSegmentBytes) ?? "104857600"),
    ] {
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = key
      config.value = value
      topic.configs.append(config)
    }
    return topic
  }
}
