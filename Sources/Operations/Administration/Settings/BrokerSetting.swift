import KafkaClient
import Settings
import Wire

/// One setting of a broker, or a default for all brokers.
package struct BrokerSetting: Sendable {
  package var name: String
  /// Nil if it has none, or if it is a secret.
  package var value: String?
  package var isSecret: Bool
  package var source: TopicSetting.Source
}

/// A broker's settings in each of their sources, as it describes them.
package struct BrokerDescription: Sendable {
  package let settings: [BrokerSetting]
  private var layers: [TopicSetting.Source: [String: String]] = [:]

  init(_ rows: [DescribeConfigsResponse.DescribeConfigsResourceResult]) {
    settings = rows.sorted { $0.name < $1.name }.map {
      BrokerSetting(
        name: $0.name, value: $0.value, isSecret: $0.isSensitive,
        source: TopicSetting.Source(rawValue: $0.configSource) ?? .unknown)
    }
    for synonym in rows.flatMap(\.synonyms) {
      layers[TopicSetting.Source(rawValue: synonym.source) ?? .unknown, default: [:]][synonym.name] = synonym.value
    }
  }

  var sources: SettingSources {
    SettingSources(
      broker: layers[.brokerAtRunTime] ?? [:], allBrokers: layers[.brokersAtRunTime] ?? [:],
      file: layers[.brokerProperties] ?? [:])
  }

  /// The sources after these changes to one of them.
  func sources(after changes: [SettingChange], to source: TopicSetting.Source) -> SettingSources {
    var changed = self
    for change in changes { changed.layers[source, default: [:]][change.name] = change.value }
    return changed.sources
  }
}

extension Admin {
  /// The settings of one broker. For nil, the defaults that were set for all brokers at run time.
  package func describeBroker(
    _ member: ClusterState.Broker?, keys: [String]? = nil, timeout: Duration
  ) async throws(BrokerError) -> BrokerDescription {
    var request = DescribeConfigsRequest(broker: member?.id, keys: keys)
    request.includeSynonyms = true
    let results = try await connection(to: member).send(request, timeout: timeout).results
    for result in results { try BrokerError.check(result.errorCode, result.errorMessage) }
    return BrokerDescription(results.flatMap(\.configs))
  }

  /// Changes dynamic settings of one broker, or for nil the defaults of all.
  package func alterBroker(
    _ member: ClusterState.Broker?, _ changes: [SettingChange], validateOnly: Bool, timeout: Duration
  ) async throws(BrokerError) {
    var request = IncrementalAlterConfigsRequest(type: 4, name: member.map { "\($0.id)" } ?? "", changes)
    request.validateOnly = validateOnly
    for result in try await connection(to: member).send(request, timeout: timeout).responses {
      try BrokerError.check(result.errorCode, result.errorMessage)
    }
  }

  /// Throws if the cluster would refuse these settings for the topic.
  package func validate(_ changes: [SettingChange], ofTopic name: String, timeout: Duration) async throws(BrokerError) {
    var request = IncrementalAlterConfigsRequest(type: 2, name: name, changes)
    request.validateOnly = true
    for result in try await broker.send(request, timeout: timeout).responses {
      try BrokerError.check(result.errorCode, result.errorMessage)
    }
  }

  /// Only a broker itself knows and validates its settings.
  private func connection(to member: ClusterState.Broker?) async throws(BrokerError) -> BrokerConnection {
    guard let member else { return broker }
    return try await broker.connect(to: member.address)
  }
}
