import KafkaClient
import Primitives
import Social

/// The platform's topics in the cluster.
public enum PlatformTopics {
  /// The number of partitions of each topic. `creating` creates missing topics, with the cluster's default replication.
  public static func counts(on bootstrapServers: String, creating: Bool) async throws(ConsumerError) -> PartitionCounts
  {
    let admin: Admin
    var counts: [SocialTopic: Int32]
    do throws(BrokerError) {
      admin = try await Admin.connect(to: bootstrapServers)
      counts = try await found(admin)
    } catch {
      throw .unreachable(error)
    }
    for topic in SocialTopic.allCases where counts[topic] == nil {
      guard creating else { throw .topicMissing(topic.name) }
      do throws(BrokerError) { counts[topic] = try await create(topic, admin) } catch {
        throw .topicNotMade(topic.name, reason: "\(error)")
      }
      if counts[topic] == nil { throw .topicNotMade(topic.name, reason: "the brokers do not list it") }
    }
    return PartitionCounts(
      userActions: counts[.userActions] ?? 0, contentInteractions: counts[.contentInteractions] ?? 0,
      systemEvents: counts[.systemEvents] ?? 0)
  }

  private static func found(_ admin: Admin) async throws(BrokerError) -> [SocialTopic: Int32] {
    var counts: [SocialTopic: Int32] = [:]
    for topic in try await admin.topics() where !topic.partitions.isEmpty {
      if let known = SocialTopic(name: topic.name) { counts[known] = Int32(clamping: topic.partitions.count) }
    }
    return counts
  }

  /// Creates a topic and returns its number of partitions. This may differ, because another process may create the
  /// topic at the same time. Nil if the topic does not appear.
  private static func create(_ topic: SocialTopic, _ admin: Admin) async throws(BrokerError) -> Int32? {
    do throws(BrokerError) {
      try await admin.createTopic(
        topic.name, partitions: topic.partitionCount, replicationFactor: -1,
        settings: [("retention.ms", "\(topic.retentionMilliseconds)")])
    } catch {
      guard case .refused(code: .topicAlreadyExists, _) = error else { throw error }
    }
    return try await found(admin)[topic]
  }
}
