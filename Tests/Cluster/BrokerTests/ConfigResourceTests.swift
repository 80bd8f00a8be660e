import Metadata
import Primitives
import Testing
import Wire

@testable import Broker

/// Goal: Kafka's tools (`kafka-client-metrics.sh --list`) find the groups and client metrics that have settings, and no
/// longer find those whose last setting was removed.
@Test func groupsAndClientMetricsWithSettingsAreListed() throws {
  var image = MetadataImage()
  func configure(_ type: Int8, _ resource: String, _ name: String, _ value: String?) throws {
    var record = ConfigRecord()
    record.resourceType = type
    record.resourceName = resource
    record.name = name
    record.value = value
    try image.apply(.config(record), at: image.offset + 1)
  }
  func listed(_ types: Set<Int8>) -> [String] {
    ConfigsHandler.configResources(types, in: image).configResources.map { "\($0.resourceType) \($0.resourceName)" }
  }
  try configure(32, "readers", "consumer.session.timeout.ms", "50000")
  try configure(16, "latency", "interval.ms", "60000")
  try configure(16, "errors", "interval.ms", "60000")
  #expect(listed([]) == ["16 errors", "16 latency", "32 readers"])
  #expect(listed([16]) == ["16 errors", "16 latency"])
  try configure(16, "errors", "interval.ms", nil)
  #expect(listed([16]) == ["16 latency"])
}
