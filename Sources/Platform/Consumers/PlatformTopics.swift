import BrokerLogs
import Erasure
import KafkaClient
import Primitives
import Sinks
import Social
import TopicRules

/// The platform's topics in the cluster.
public enum PlatformTopics {
  /// The number of partitions of each topic. `creating` creates missing topics.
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

  /// Makes sure that the existing topics of the source of truth never expire. Call it at each start, before any write.
  package static func protect(on servers: String, say: (String) -> Void) async throws(ConsumerError) {
    let admin: Admin
    let existing: [String]
    do throws(BrokerError) {
      admin = try await Admin.connect(to: servers)
      existing = try await admin.topics().map(\.name)
    } catch {
      throw .unreachable(error)
    }
    for topic in PermanentTopic.names.map({ TopicPrefix.ofThisProcess + $0 }) where existing.contains(topic) {
      do throws(PermanentTopic.Unprotected) {
        let limits: [String] = try await PermanentTopic.repair(topic, admin)
        if !limits.isEmpty { say("removed \(limits.joined(separator: " and ")) from \(topic), which must keep all records") }
      } catch {
        guard case .refused(let code, _) = error.cause else { throw .unreachable(error.cause) }
        // Only the eraser writes the journal, and it states these settings each time. The others may only read it.
        if topic == LogName.journal.topic, code == .topicAuthorizationFailed { continue }
        throw .topicExpires(topic, reason: explain(error, servers))
      }
    }
  }

  private static func explain(_ failure: PermanentTopic.Unprotected, _ servers: String) -> String {
    guard !failure.limits.isEmpty else {
      return "its retention cannot be checked (\(failure.cause)). Grant the platform DescribeConfigs on it"
    }
    let words: [String] = PermanentTopic.retention.map { "-c \($0.name)=\($0.value)" }
    return "it has \(failure.limits.joined(separator: " and ")), which cannot be changed (\(failure.cause)). "
      + "Grant the platform AlterConfigs on it, or run as an administrator: "
      + "`streamsocial topics alter \(failure.topic) \(words.joined(separator: " ")) -b \(servers)`"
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
    do throws(BrokerError) {
      var (replicas, settings) = try await model(for: topic, prefix, admin)
      // The brokers' default may be compaction.
      settings["cleanup.policy"] = "delete"
      if topic == .userActions {
        settings.merge(PermanentTopic.settings.map { ($0.name, $0.value) }) { inherited, _ in inherited }
        settings.merge(PermanentTopic.retention.map { ($0.name, $0.value) }) { _, unlimited in unlimited }
      }
      try await admin.createTopic(
        prefix + topic.name, partitions: partitions, replicationFactor: replicas,
        settings: settings.map { ($0.key, $0.value) })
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

  /// The replicas and settings of a new topic. With another prefix, they are those of this process's topic.
  private static func model(for topic: SocialTopic, _ prefix: String, _ admin: Admin) async throws(BrokerError)
    -> (replicas: Int16, settings: [String: String])
  {
    guard prefix != TopicPrefix.ofThisProcess else {
      let replication = try await NewReplication(of: topic.nameInCluster, admin)
      var settings = ["retention.ms": "\(topic.retentionMilliseconds)"]
      for (name, value) in replication.settings { settings[name] = value }
      return (replication.factor, settings)
    }
    // A partition that moves has its old and its new replicas.
    let replicas = try await admin.topics(named: [topic.nameInCluster]).flatMap(\.partitions).map(\.replicas.count).min()
    // Copies must keep their times, and throttles name the old topic's partitions.
    let inherited: [TopicSetting] = try await admin.settings(ofTopic: topic.nameInCluster)
      .filter { $0.name == "retention.ms" || $0.isOwn && !$0.name.contains("timestamp") && !$0.name.contains("throttled") }
      // An erasure shortens the segments for a moment.
      .filter { $0.name != "segment.ms" || $0.value != "\(ErasurePass.shortSegment)" }
    var settings = ["message.timestamp.type": "CreateTime"]
    for setting in inherited { settings[setting.name] = setting.value }
    return (Int16(clamping: replicas ?? -1), settings)
  }
}
