import ClusterHost
import KafkaClient

extension KillTarget {
  /// The broker that has the role now. Leader and follower are those of the topic's first partition.
  func broker(
    of cluster: LocalCluster, topic: String, coordinator: (Admin) async throws(BrokerError) -> Int32
  ) async throws -> Int32 {
    func admin() async throws -> Admin { try await Admin.connect(to: cluster.bootstrapServers) }
    func controller() async throws -> Int32 { try await admin().broker.activeController() ?? -1 }
    func partition() async throws -> TopicDescription.Partition {
      let found = try await admin().topics(named: [topic]).first?.partitions.first
      guard let found else { throw LabError("\(topic) has no partitions") }
      return found
    }
    let chosen: Int32
    switch self {
    case .broker(let id): chosen = id
    case .leader: chosen = try await partition().leader
    case .controller: chosen = try await controller()
    case .coordinator: chosen = try await Self.waiting(for: coordinator, admin())
    case .follower:
      let (partition, controller) = try await (partition(), controller())
      let followers = partition.replicas.filter { $0 != partition.leader }
      chosen = followers.first { $0 != controller } ?? followers.first ?? -1
    case .none: chosen = -1
    }
    guard cluster.brokerIDs.contains(chosen) else { throw LabError("no broker has the role \(text) (got \(chosen))") }
    return chosen
  }

  /// The first request for a coordinator makes the cluster create its topic, and must be repeated.
  private static func waiting(
    for coordinator: (Admin) async throws(BrokerError) -> Int32, _ admin: Admin
  ) async throws -> Int32 {
    let deadline = ContinuousClock.now + DemoRun.limit
    while true {
      do throws(BrokerError) { return try await coordinator(admin) } catch {
        guard case .refused(code: .coordinatorNotAvailable, _) = error, .now < deadline else { throw error }
        try await Task.sleep(for: .milliseconds(50))
      }
    }
  }
}
