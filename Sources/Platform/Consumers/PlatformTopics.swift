import BrokerLogs
import Erasure
import KafkaClient
import Primitives
import Sinks
import Social

/// The platform's topics in the cluster.
public enum PlatformTopics {
  /// The number of partitions of each topic. `creating` creates missing topics, with the cluster's default replication.
  ///
  /// - Parameter new: the numbers for topics that are created. With another prefix than this process has, they get the
  ///   settings of its topics.
  public static func counts(
    on bootstrapServers: String, creating: Bool, prefix: String = TopicPrefix.ofThisProcess, new: PartitionCounts = .standard
  ) async throws(ConsumerError) -> PartitionCounts {
    let admin: Admin
    var counts: [SocialTopic: Int32]
    do throws(BrokerError) {
      admin = try await Admin.connect(to: bootstrapServers)
      counts = try await found(admin, prefix)
    } catch {
      throw .unreachable(error)
    }
    for topic in SocialTopic.allCases where counts[topic] == nil {
      guard creating else { throw .topicMissing(prefix + topic.name) }
      do throws(BrokerError) { counts[topic] = try await create(topic, prefix, new[topic], admin) } catch {
        throw .topicNotMade(prefix + topic.name, reason: "\(error)")
      }
      if counts[topic] == nil { throw .topicNotMade(prefix + topic.name, reason: "the brokers do not list it") }
    }
    return PartitionCounts(
      userActions: counts[.userActions] ?? 0, contentInteractions: counts[.contentInteractions] ?? 0,
      systemEvents: counts[.systemEvents] ?? 0)
  }

  /// All gaps that `user-actions` can have now. None if the topics do not exist yet.
  package static func presentGaps(on bootstrapServers: String) async throws(ConsumerError) -> AcceptedGaps {
    do throws(BrokerError) {
      let admin: Admin = try await Admin.connect(to: bootstrapServers)
      let count: Int32 = try await found(admin, TopicPrefix.ofThisProcess)[.userActions] ?? 0
      guard count > 0 else { return AcceptedGaps() }
      let places = (0..<count).map { TopicPartition(SocialTopic.userActions.nameInCluster, PartitionID($0)) }
      var ends: [PartitionName: Int64] = [:]
      for (place, end) in try await admin.offsets(of: places, at: .latest) {
        ends[PartitionName(.userActions, place.partition.rawValue)] = end
      }
      return AcceptedGaps(below: ends)
    } catch { throw .unreachable(error) }
  }

  /// The cluster's id, and whether `user-actions` still has its first records and is not being compacted.
  static func origin(_ counts: PartitionCounts, on bootstrapServers: String) async throws(ConsumerError) -> (String, Bool) {
    let places = (0..<counts[.userActions]).map { TopicPartition(SocialTopic.userActions.nameInCluster, PartitionID($0)) }
    do throws(BrokerError) {
      let admin = try await Admin.connect(to: bootstrapServers)
      let starts = try await admin.offsets(of: places, at: .earliest, timeout: .seconds(2))
      let isCompacting = await LogLoss.isCompacting(.userActions, on: bootstrapServers)
      var isWhole = !isCompacting
      let histories = Histories(servers: bootstrapServers)
      for (place, start) in starts where start > 0 && isWhole {
        do {
          let beginning = try await histories.beginning(of: PartitionName(.userActions, place.partition.rawValue))
          isWhole = beginning.isWhole || beginning.awaitsHistory
        } catch { throw error as? BrokerError ?? .timedOut(address: bootstrapServers) }
      }
      return (try await admin.broker.clusterState(ofTopics: []).clusterID ?? "", isWhole)
    } catch {
      throw .unreachable(error)
    }
  }

  private static func found(_ admin: Admin, _ prefix: String) async throws(BrokerError) -> [SocialTopic: Int32] {
    var counts: [SocialTopic: Int32] = [:]
    for topic in try await admin.topics() where !topic.partitions.isEmpty && topic.name.hasPrefix(prefix) {
      if let known = SocialTopic(name: topic.name.dropFirst(prefix.count)) { counts[known] = Int32(clamping: topic.partitions.count) }
    }
    return counts
  }

  /// Creates a topic and returns its number of partitions. This may differ, because another process may create the
  /// topic at the same time. Nil if the topic does not appear.
  private static func create(_ topic: SocialTopic, _ prefix: String, _ partitions: Int32, _ admin: Admin) async throws(BrokerError) -> Int32? {
    var (replicas, settings) = (-1, [("retention.ms", "\(topic.retentionMilliseconds)")])
    if prefix != TopicPrefix.ofThisProcess {
      // A partition that moves has its old and its new replicas.
      replicas = try await admin.topics(named: [topic.nameInCluster]).flatMap(\.partitions).map(\.replicas.count).min() ?? -1
      // Copies must keep their times, and throttles name the old topic's partitions.
      settings = try await admin.settings(ofTopic: topic.nameInCluster)
        .filter { $0.name == "retention.ms" || $0.isOwn && !$0.name.contains("timestamp") && !$0.name.contains("throttled") }
        .filter { $0.name != "cleanup.policy" }
        // An erasure shortens the segments for a moment.
        .filter { $0.name != "segment.ms" || $0.value != "\(ErasurePass.shortSegment)" }
        .map { ($0.name, $0.value) } + [("message.timestamp.type", "CreateTime")]
    }
    // The brokers' default may be compaction.
    settings.append(("cleanup.policy", "delete"))
    do throws(BrokerError) {
      try await admin.createTopic(
        prefix + topic.name, partitions: partitions, replicationFactor: Int16(clamping: replicas), settings: settings)
    } catch {
      guard case .refused(code: .topicAlreadyExists, _) = error else { throw error }
    }
    // A busy broker of Apache Kafka may need some seconds to list a new topic.
    for _ in 0..<100 {
      if let count = try await found(admin, prefix)[topic] { return count }
      try? await Task.sleep(for: .milliseconds(200))
    }
    return nil
  }
}
