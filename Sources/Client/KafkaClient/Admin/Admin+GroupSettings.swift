import Wire

/// One setting of a group.
package struct GroupSetting: Sendable, Equatable {
  package var name: String
  package var value: String
  /// Nil if the value was set for this group.
  package var inheritedFrom: TopicSetting.Source?
}

extension Admin {
  /// Kafka's numbers for a group as a resource, and as the source of a value.
  private static let groupResource: Int8 = 32
  private static let groupSource: Int8 = 8

  /// All settings of a group, by name. The group need not exist.
  package func settings(ofGroup name: String, timeout: Duration) async throws(BrokerError) -> [GroupSetting] {
    var result: [GroupSetting] = []
    for described in try await broker.send(DescribeConfigsRequest(group: name), timeout: timeout).results {
      try BrokerError.check(described.errorCode, described.errorMessage)
      result += described.configs.map {
        GroupSetting(
          name: $0.name, value: $0.value ?? "",
          inheritedFrom: $0.configSource == Self.groupSource ? nil : .init(rawValue: $0.configSource) ?? .unknown)
      }
    }
    return result.sorted { $0.name < $1.name }
  }

  /// Changes some of a group's settings. A value of nil restores the default.
  package func alterGroup(
    _ name: String, settings: [(name: String, value: String?)], timeout: Duration
  ) async throws(BrokerError) {
    let request = IncrementalAlterConfigsRequest(type: Self.groupResource, name: name, settings)
    for result in try await broker.send(request, timeout: timeout).responses {
      try BrokerError.check(result.errorCode, result.errorMessage)
    }
  }
}
