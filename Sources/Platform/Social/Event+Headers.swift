import Primitives

extension Event {
  /// Headers for tools that support CloudEvents (binary content mode of its Kafka binding). The platform itself only
  /// uses the value. `source` names the creator of the record, such as `/streamsocial/gateway`.
  public func headers(source: [UInt8]) -> [(name: String, value: [UInt8])] {
    var id: [UInt8] = []
    id.reserveCapacity(36)
    self.id.write(to: &id)
    return [
      ("ce_specversion", Self.specificationVersion), ("ce_id", id), ("ce_type", Self.topicTypes[topic.rawValue]),
      ("ce_source", source), ("ce_time", Timestamp.text(milliseconds: self.id.milliseconds)),
    ]
  }

  private static let specificationVersion = Array("1.0".utf8)
  private static let topicTypes = SocialTopic.allCases.map { Array($0.eventType.utf8) }
}
