import Primitives
import Settings

/// The dead-letter topic that a worker creates for its group.
struct DeadLetterTopic {
  let name: String
  let replicas: Int16

  /// A failed job stays until somebody deletes it, and fits whatever its own topic has accepted.
  private static let settings: [(name: String, value: String)] = [
    (TopicSettings.takesDeadLetters.name, "true"), ("cleanup.policy", "delete"), ("retention.ms", "-1"),
    ("retention.bytes", "-1"), ("max.message.bytes", "\(64 << 20)"),
  ]

  /// - Parameters:
  ///   - prefix: what the brokers require before its name.
  ///   - sources: the topics that the group reads. It gets as many replicas as the safest of them.
  init(of group: String, prefix: String, sources: [TopicDescription]) {
    name = Self.name(prefix, group)
    // A partition that is being moved has its old and its new replicas.
    replicas = Int16(clamping: sources.compactMap { $0.partitions.map(\.replicas.count).min() }.max() ?? -1)
  }

  /// A group's name can be longer than a topic's, and can have any characters.
  private static func name(_ prefix: String, _ group: String) -> String {
    let readable = group.map { character -> Character in
      character.isASCII && (character.isLetter || character.isNumber || "._-".contains(character)) ? character : "-"
    }
    if readable.count <= 200, String(readable) == group { return prefix + group }
    let hash = String(UInt32(bitPattern: Murmur2.hash(group.utf8)), radix: 16)
    return "\(prefix)\(String(readable.prefix(100)))-\(hash)"
  }

  /// The arguments of `streamsocial` that do the same as `create`.
  var command: String {
    "topics create \(name) --if-not-exists --partitions 1 --replication-factor \(replicas) "
      + Self.settings.map { "--config \($0.name)=\($0.value)" }.joined(separator: " ")
  }

  /// An existing topic is used only if it was made for dead letters.
  func create(_ admin: Admin, timeout: Duration) async throws(BrokerError) {
    do throws(BrokerError) {
      try await admin.createTopic(
        name, partitions: 1, replicationFactor: replicas, settings: Self.settings, timeout: timeout)
    } catch {
      guard case .refused(.topicAlreadyExists, _) = error else { throw error }
      let consent = TopicSettings.takesDeadLetters.name
      let settings = try await admin.settings(ofTopic: name, timeout: timeout)
      guard settings.contains(where: { $0.name == consent && $0.value == "true" }) else {
        throw .refused(
          code: .topicAlreadyExists, message: "\(name) exists without \(consent)=true; set that, or use another topic")
      }
    }
  }
}
