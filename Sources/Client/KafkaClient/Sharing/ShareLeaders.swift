import Primitives

/// What a worker knows about the leaders of its topics, and when it asks again.
struct ShareLeaders {
  /// A broker, and the assigned partitions that it leads, each with the name of its topic.
  struct Route {
    let leader: ClusterState.Broker
    var partitions: [TopicIDPartition: String] = [:]
  }

  private var known: [TopicIDPartition: (leader: ClusterState.Broker, topic: String)] = [:]
  private var isDoubted = false
  private var nextSearch = ContinuousClock.now
  /// It grows while searches do not help.
  private var pause = Self.pauses.lowerBound

  private static let pauses = Duration.milliseconds(100)...Duration.seconds(2)

  /// Whether to ask for metadata at this moment. Without partitions, it asks in order to find out why there are none.
  mutating func beginsSearch(for assigned: Set<TopicIDPartition>) -> Bool {
    guard .now >= nextSearch else { return false }
    guard isDoubted || assigned.isEmpty || assigned.contains(where: { known[$0] == nil }) else {
      pause = Self.pauses.lowerBound
      return false
    }
    nextSearch = .now + pause
    pause = min(pause * 1.5, Self.pauses.upperBound)
    return true
  }

  mutating func learn(_ state: ClusterState) {
    isDoubted = false
    known = [:]
    for topic in state.topics {
      for partition in topic.partitions {
        guard let leader = state.brokers.first(where: { $0.id == partition.leader }) else { continue }
        known[TopicIDPartition(topic.id, PartitionID(partition.id))] = (leader, topic.name)
      }
    }
  }

  /// Some leader may have changed.
  mutating func doubt() { isDoubted = true }

  /// This broker is not asked again before the next search.
  mutating func forget(_ broker: Int32) { known = known.filter { $0.value.leader.id != broker } }

  /// Sorted by the leaders' ids. Partitions without a known leader are missing.
  func routes(to assigned: Set<TopicIDPartition>) -> [Route] {
    var routes: [Int32: Route] = [:]
    for partition in assigned {
      guard let (leader, topic) = known[partition] else { continue }
      routes[leader.id, default: Route(leader: leader)].partitions[partition] = topic
    }
    return routes.values.sorted { $0.leader.id < $1.leader.id }
  }
}
