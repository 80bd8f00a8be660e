import Primitives
import Wire

/// One setting of a topic, with the source of its value.
public struct TopicSetting: Sendable, Equatable {
  public var name: String
  public var value: String
  /// The source of the value.
  public var source: Source
  /// Whether the value was set for this topic.
  public var isOwn: Bool { source == .topic }

  /// The values of Kafka's ConfigSource that topics can have.
  public enum Source: Int8, Sendable {
    case unknown = 0
    case topic = 1
    case brokerAtRunTime = 2
    case brokersAtRunTime = 3
    case brokerProperties = 4
    case defaultValue = 5

    /// The source as text for people.
    public var name: String {
      switch self {
      case .unknown: "unknown"
      case .topic: "topic"
      case .brokerAtRunTime: "broker, set at run time"
      case .brokersAtRunTime: "all brokers, set at run time"
      case .brokerProperties: "server.properties"
      case .defaultValue: "default"
      }
    }
  }
}

extension Admin {
  /// Creates a topic. Returns when the connected broker knows it, so that it can be used. This also holds for the error
  /// TOPIC_ALREADY_EXISTS. For `partitions` and `replicationFactor`, −1 means the broker's default.
  public func createTopic(
    _ name: String, partitions: Int32, replicationFactor: Int16, assignments: [[Int32]] = [],
    settings: [(name: String, value: String)] = [], validateOnly: Bool = false, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    var topic = CreateTopicsRequest.CreatableTopic()
    topic.name = name
    topic.numPartitions = assignments.isEmpty ? partitions : -1
    topic.replicationFactor = assignments.isEmpty ? replicationFactor : -1
    topic.assignments = assignments.enumerated().map { index, brokers in
      var assignment = CreateTopicsRequest.CreatableReplicaAssignment()
      assignment.partitionIndex = Int32(index)
      assignment.brokerIds = brokers
      return assignment
    }
    topic.configs = settings.map { setting in
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = setting.name
      config.value = setting.value
      return config
    }
    var request = CreateTopicsRequest()
    request.topics = [topic]
    request.validateOnly = validateOnly
    request.timeoutMs = timeout.wholeMilliseconds
    let response = try await broker.send(request, timeout: timeout + .seconds(1))
    let error = response.topics.first.flatMap { ErrorCode(failure: $0.errorCode) }
    // Somebody else may have created it a moment ago.
    if !validateOnly, error == nil || error == .topicAlreadyExists {
      await waitUntilKnown(name, by: .now + min(timeout, .seconds(10)))
    }
    for result in response.topics { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// All settings that a topic with these of its own would have. Throws if it could not be created.
  package func settings(
    ofNewTopic name: String, replicationFactor: Int16, _ own: [String: String]
  ) async throws(BrokerError) -> [String: String] {
    var topic = CreateTopicsRequest.CreatableTopic()
    (topic.name, topic.numPartitions, topic.replicationFactor) = (name, 1, replicationFactor)
    topic.configs = own.map { name, value in
      var config = CreateTopicsRequest.CreatableTopicConfig()
      (config.name, config.value) = (name, value)
      return config
    }
    var request = CreateTopicsRequest()
    (request.topics, request.validateOnly) = ([topic], true)
    var settings: [String: String] = [:]
    for result in try await broker.send(request).topics {
      try BrokerError.check(result.errorCode, result.errorMessage)
      try BrokerError.check(result.topicConfigErrorCode, "the settings of \(name)")
      for config in result.configs ?? [] { settings[config.name] = config.value }
    }
    guard settings.count > own.count else { throw .unsupported(api: "KIP-525; upgrade it first") }
    return settings
  }

  /// Waits until the broker knows a new topic, which takes a moment after the controller has created it.
  private func waitUntilKnown(_ name: String, by deadline: ContinuousClock.Instant) async {
    while ContinuousClock.now < deadline, !Task.isCancelled {
      let state = try? await broker.clusterState(ofTopics: [name], timeout: .seconds(5))
      guard state?.topics.first?.error == .unknownTopicOrPartition else { return }
      try? await Task.sleep(for: .milliseconds(5))
    }
  }

  /// Deletes a topic with all its records.
  public func deleteTopic(_ name: String, timeout: Duration = .seconds(30)) async throws(BrokerError) {
    var state = DeleteTopicsRequest.DeleteTopicState()
    state.name = name
    var request = DeleteTopicsRequest()
    request.topics = [state]
    request.topicNames = [name]
    request.timeoutMs = timeout.wholeMilliseconds
    let response = try await broker.send(request, timeout: timeout + .seconds(1))
    for result in response.responses { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// Adds partitions to a topic. The number can only grow.
  ///
  /// - Parameter assignments: the replicas of each new partition, the preferred leader first. If empty, the cluster places
  ///   them.
  public func growTopic(
    _ name: String, to partitions: Int32, assignments: [[Int32]] = [], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    var topic = CreatePartitionsRequest.CreatePartitionsTopic()
    topic.name = name
    topic.count = partitions
    topic.assignments =
      assignments.isEmpty
      ? nil
      : assignments.map { brokers in
        var assignment = CreatePartitionsRequest.CreatePartitionsAssignment()
        assignment.brokerIds = brokers
        return assignment
      }
    var request = CreatePartitionsRequest()
    request.topics = [topic]
    request.timeoutMs = timeout.wholeMilliseconds
    let response = try await broker.send(request, timeout: timeout + .seconds(1))
    for result in response.results { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// Changes some of a topic's settings. A value of nil restores the default.
  public func alterTopic(
    _ name: String, settings: [(name: String, value: String?)], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    let request = IncrementalAlterConfigsRequest(type: 2, name: name, settings)
    let response = try await broker.send(request, timeout: timeout)
    for result in response.responses { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// All topics, or the named ones. Throws `refused` if one does not exist.
  public func topics(named names: [String]? = nil, timeout: Duration = .seconds(30)) async throws(BrokerError)
    -> [TopicDescription]
  {
    let found = try await broker.clusterState(ofTopics: names, timeout: timeout).topics
    if names != nil {
      for topic in found { if let error = topic.error { throw .refused(code: error, message: topic.name) } }
    }
    return found
  }

  /// Makes preferred replicas leaders again, if they are in sync. The metadata shows the result later. Throws `refused`
  /// if a partition does not exist.
  public func electPreferredLeaders(
    of topic: String, _ partitions: [Int32], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    var entry = ElectLeadersRequest.TopicPartitions()
    entry.topic = topic
    entry.partitions = partitions
    var request = ElectLeadersRequest()
    request.electionType = 0
    request.topicPartitions = [entry]
    request.timeoutMs = timeout.wholeMilliseconds
    let response = try await broker.send(request, timeout: timeout + .seconds(1))
    try BrokerError.check(response.errorCode, nil)
    for result in response.replicaElectionResults.flatMap(\.partitionResult) {
      switch ErrorCode(rawValue: result.errorCode) {
      // The preferred replica already leads, or is not in sync.
      case .electionNotNeeded?, .preferredLeaderNotAvailable?: continue
      default: try BrokerError.check(result.errorCode, "\(topic)-\(result.partitionId)")
      }
    }
  }

  /// All settings of a topic with their values. The topic's own settings come first.
  public func settings(ofTopic name: String, timeout: Duration = .seconds(30)) async throws(BrokerError)
    -> [TopicSetting]
  {
    let response = try await broker.send(DescribeConfigsRequest(topics: [name]), timeout: timeout)
    var result: [TopicSetting] = []
    for described in response.results {
      try BrokerError.check(described.errorCode, described.errorMessage)
      result += described.configs.map {
        TopicSetting(
          name: $0.name, value: $0.value ?? "", source: TopicSetting.Source(rawValue: $0.configSource) ?? .unknown)
      }
    }
    return result.sorted { $0.isOwn == $1.isOwn ? $0.name < $1.name : $0.isOwn }
  }
}
