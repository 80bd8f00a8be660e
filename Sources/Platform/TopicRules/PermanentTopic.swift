import KafkaClient
import Settings

/// The platform's source of truth: `user-actions`, its archive, and the journal of erasures. They must never lose a
/// record to retention or compaction.
package enum PermanentTopic {
  package typealias Entry = (name: String, value: String)

  /// Without the topic prefix.
  package static let names = ["user-actions", "user-actions-history", "erasures"]
  /// Each topic states these itself, so that no default of the brokers applies, now or later.
  package static let retention: [Entry] = [
    ("cleanup.policy", "delete"), ("retention.bytes", "-1"), ("retention.ms", "-1"),
  ]
  /// Apache Kafka does not fsync by default.
  private static let fsync: Entry = ("flush.messages", "1")
  /// For a new topic.
  package static let settings: [Entry] = retention + [fsync]

  package static func hasName(_ topic: String) -> Bool { names.contains { topic.hasSuffix($0) } }

  /// Whether a setting can remove records. Nil stands for the brokers' default, which may change at any time.
  package static func isLimit(_ name: String, _ value: String?) -> Bool {
    guard retention.contains(where: { $0.name == name }) else { return false }
    guard let value else { return true }
    return name == "cleanup.policy" ? compacts(value) : Int64(value) ?? 0 >= 0
  }

  static func compacts(_ policy: String) -> Bool { policy.lowercased().contains("compact") }

  /// A topic that may expire, and could not be repaired.
  package struct Unprotected: Error, Sendable {
    package var topic: String
    /// As `NAME=VALUE`. Empty if the settings cannot be read.
    package var limits: [String]
    package var cause: BrokerError
  }

  /// Removes the limits of an existing topic, and returns them as `NAME=VALUE`.
  package static func repair(_ topic: String, _ admin: Admin) async throws(Unprotected) -> [String] {
    let timeout = Duration.seconds(10)
    let settings: [TopicSetting]
    do throws(BrokerError) { settings = try await admin.settings(ofTopic: topic, timeout: timeout) } catch {
      throw Unprotected(topic: topic, limits: [], cause: error)
    }
    // A standby's topics get their settings from the source.
    let mark = MirrorMark(settings.first { $0.name == MirrorMark.setting.name }?.value)
    if mark?.role == .following { return [] }
    let limits: [String] = settings.filter { isLimit($0.name, $0.value) }.map { "\($0.name)=\($0.value)" }
    let isInherited = settings.contains { setting in !setting.isOwn && retention.contains { $0.name == setting.name } }
    if !limits.isEmpty || isInherited {
      do throws(BrokerError) {
        try await admin.alterTopic(topic, settings: retention.map { ($0.name, $0.value) }, timeout: timeout)
      } catch {
        // Harmless defaults need no permission to alter the topic.
        guard limits.isEmpty else { throw Unprotected(topic: topic, limits: limits, cause: error) }
      }
    }
    // A value from any other source is the operator's choice. Managed services do not let clients change it.
    if settings.contains(where: { $0.name == fsync.name && $0.value != fsync.value && $0.source == .defaultValue }) {
      try? await admin.alterTopic(topic, settings: [(fsync.name, fsync.value)], timeout: timeout)
    }
    return limits
  }
}
