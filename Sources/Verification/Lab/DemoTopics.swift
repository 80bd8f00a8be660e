import Consumers
import KafkaClient
import Primitives
import Sinks
import Social

/// The demo's topics and the placement of their replicas. Leaders are spread evenly, except those of
/// `content-interactions`, which are all on one broker.
package enum DemoTopics {
  /// The replicas of each partition, the preferred leader first. `brokers` must be ascending. If `hot` is 0 or unknown,
  /// all leaders are spread evenly.
  package static func placement(
    of topic: SocialTopic, _ counts: PartitionCounts = .standard, brokers: [Int32], hot: Int32
  ) -> [[Int32]] {
    guard !brokers.isEmpty else { return [] }
    let replicas = min(3, brokers.count)
    let numbers = PartitionNumbers(counts)
    return (0..<counts[topic]).map { partition in
      // Numbered over all topics, so that they do not all start with the first broker.
      let turn = numbers.number(of: PartitionName(topic, partition))
      var order = (0..<brokers.count).map { brokers[($0 + turn) % brokers.count] }
      if topic == .contentInteractions, brokers.contains(hot) { order = [hot] + order.filter { $0 != hot } }
      // Other topics get leaders on the other brokers.
      if topic == .systemEvents, brokers.count > 1, order.first == hot { order.append(order.removeFirst()) }
      return Array(order.prefix(replicas))
    }
  }

  /// Creates missing topics, and waits until every partition has a leader and all replicas in sync. Returns the numbers
  /// of partitions; existing topics keep theirs.
  static func create(
    _ counts: PartitionCounts, bootstrapServers: String, hot: Int32, limit: Duration
  ) async throws(LabError) -> PartitionCounts {
    do throws(BrokerError) {
      let admin = try await Admin.connect(to: bootstrapServers)
      let brokers = try await admin.broker.clusterState(ofTopics: []).brokers.map(\.id)
      for topic in SocialTopic.allCases {
        let placement = placement(of: topic, counts, brokers: brokers, hot: hot)
        do throws(BrokerError) {
          try await admin.createTopic(
            topic.name, partitions: -1, replicationFactor: -1, assignments: placement,
            settings: [
              ("min.insync.replicas", "\(min(2, placement.first?.count ?? 1))"),
              ("retention.ms", "\(topic.retentionMilliseconds)"),
            ])
        } catch {
          guard case .refused(code: .topicAlreadyExists, _) = error else { throw error }
        }
      }
    } catch {
      throw LabError("the topics could not be created: \(error)")
    }
    let servers = ServerAddress.list(bootstrapServers) ?? []
    guard await ClusterWatch(servers: servers, limit: limit).allInSync() != nil else {
      throw LabError("the topics' replicas did not get in sync")
    }
    do throws(ConsumerError) { return try await PlatformTopics.counts(on: bootstrapServers, creating: false) } catch {
      throw LabError("\(error)")
    }
  }
}
