import KafkaClient
import TopicRules

/// The settings that decide whether a topic keeps the records of a `TopicCopy`.
struct CopySettings {
  private let topic: String
  private let settings: [TopicSetting]

  static func read(of topic: String, servers: String) async throws -> CopySettings {
    let admin: Admin = try await Admin.connect(to: servers)
    let deadline: ContinuousClock.Instant = .now + .seconds(20)
    while true {
      do throws(BrokerError) {
        let settings: [TopicSetting] = try await admin.settings(ofTopic: topic)
        return CopySettings(topic: topic, settings: settings)
      } catch {
        // This broker may not have heard of a new topic yet.
        guard case .refused(code: .unknownTopicOrPartition, _) = error, .now < deadline else { throw error }
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  /// The time before which records have expired. Nil if they are kept forever.
  func expiryTime(now: Int64) -> Int64? { limit("retention.ms").map { now - $0 } }

  /// Throws if this topic would delete copies that it must keep, or replace their timestamps.
  func checkFitness(for source: CopySettings) throws(BrokerError) {
    var needed: [String] = []
    for name in ["retention.ms", "retention.bytes"] {
      let least: Int64? = PermanentTopic.hasName(topic) ? nil : source.limit(name)
      if limit(name) ?? .max < least ?? .max { needed.append("\(name)=\(least ?? -1)") }
    }
    for (name, right) in [("cleanup.policy", "delete"), ("message.timestamp.type", "CreateTime")]
    where value(name) != right {
      needed.append("\(name)=\(right)")
    }
    guard !needed.isEmpty else { return }
    let message: String =
      "\(topic) would not keep the events of \(source.topic) as they are. Set \(needed.joined(separator: " and ")) on "
      + "it with `streamsocial topics alter`, or use another --to-prefix"
    throw .refused(code: .invalidConfig, message: message)
  }

  private func value(_ name: String) -> String { settings.first { $0.name == name }?.value ?? "" }

  /// Nil if it is unlimited.
  private func limit(_ name: String) -> Int64? { Int64(value(name)).flatMap { $0 < 0 ? nil : $0 } }
}
