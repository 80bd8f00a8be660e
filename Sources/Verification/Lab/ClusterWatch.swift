import KafkaClient
import Social

/// Requests the cluster's metadata repeatedly, like a client, to find out when it changes.
struct ClusterWatch: Sendable {
  static let pause = Duration.milliseconds(10)
  static let patience = Duration.milliseconds(1000)

  /// The brokers to ask, in order of preference.
  var servers: [ServerAddress]
  var limit: Duration
  var names = SocialTopic.allCases.map(\.name)

  /// When the metadata no longer listed the victim, and when each partition had a living leader.
  struct Failover: Sendable {
    var detected: Moment?
    var elected: Moment?
  }

  func failover(from victim: Int32) async -> Failover {
    var result = Failover()
    await watch { state in
      let partitions = state.topics.flatMap(\.partitions)
      let now = MonotonicClock.nanoseconds
      let isGone =
        state.address(of: victim) == nil
        || partitions.contains { $0.replicas.contains(victim) && !$0.inSync.contains(victim) }
      if result.detected == nil, isGone { result.detected = now }
      if partitions.allSatisfy({ $0.leader >= 0 && $0.leader != victim }) {
        result.elected = now
        result.detected = result.detected ?? now
        return true
      }
      return false
    }
    return result
  }

  /// When all replicas of all partitions were in sync. Nil if this took too long.
  func allInSync() async -> Moment? {
    var moment: Moment?
    await watch { state in
      let partitions = state.topics.flatMap(\.partitions)
      guard !partitions.isEmpty, partitions.allSatisfy({ $0.leader >= 0 && $0.inSync.count == $0.replicas.count })
      else { return false }
      moment = MonotonicClock.nanoseconds
      return true
    }
    return moment
  }

  /// Repeats the request until `judge` returns true, the limit has passed or the task is cancelled. If a broker does
  /// not answer, it asks another one.
  private func watch(_ judge: (ClusterState) -> Bool) async {
    let deadline = ContinuousClock.now + limit
    var turn = 0
    var connection: BrokerConnection?
    while ContinuousClock.now < deadline, !Task.isCancelled, !servers.isEmpty {
      do throws(BrokerError) {
        let current: BrokerConnection
        if let connection {
          current = connection
        } else {
          current = try await BrokerConnection.connect(to: servers[turn % servers.count], timeout: Self.patience)
        }
        connection = current
        let state = try await current.clusterState(ofTopics: names, timeout: Self.patience)
        // Ignore the answer if a topic does not exist yet.
        if state.topics.allSatisfy({ $0.error == nil }), judge(state) { return }
      } catch {
        connection = nil
        turn += 1
      }
      try? await Task.sleep(for: Self.pause)
    }
  }
}
