import BrokerLogs
import KafkaClient
import Primitives
import Settings
import Wire

/// The eraser's questions to a cluster, and its orders. Calls block.
final class ClusterView: @unchecked Sendable {
  let servers: String
  private let mirrors: MirrorAdmin

  init(servers: String, security: ClientSecurity, patience: Duration = .seconds(30)) {
    self.servers = servers
    mirrors = MirrorAdmin(servers: servers, patience: patience, security: security)
  }

  private func call<Value: Sendable>(_ work: @escaping @Sendable (Admin) async throws(BrokerError) -> Value) throws
    -> Value
  {
    try WorkerThread.wait { [self] in
      try await mirrors.nodes.call { broker throws(BrokerError) in try await work(Admin(broker)) }
    }
  }

  func id() throws -> String {
    try call { admin throws(BrokerError) in try await admin.broker.clusterState(ofTopics: []).clusterID ?? "" }
  }

  func existing(among names: [String]) throws -> [TopicDescription] {
    try call { admin throws(BrokerError) in
      let topics = try await admin.broker.clusterState(ofTopics: names).topics.filter {
        $0.error != .unknownTopicOrPartition
      }
      for topic in topics { if let error = topic.error { throw .refused(code: error, message: topic.name) } }
      return topics
    }
  }

  func bucketReports() throws -> [BucketReport]? {
    try WorkerThread.wait { [self] in try await mirrors.bucketReports() }
  }

  // MARK: - Settings

  func settings(of topic: String) throws -> [String: String] {
    let all = try call { admin throws(BrokerError) in try await admin.settings(ofTopic: topic) }
    return Dictionary(all.map { ($0.name, $0.value) }) { $1 }
  }

  func alter(_ topic: String, _ settings: [String: String]) throws {
    try call { admin throws(BrokerError) in try await admin.alterTopic(topic, settings: settings.map { ($0, $1) }) }
  }

  /// If it exists, it gets these settings, except `segment.ms`, which may just have been shortened.
  func create(_ topic: String, partitions: Int32, like model: String, _ settings: [String: String]) throws {
    if try !existing(among: [topic]).isEmpty { return try alter(topic, settings.filter { $0.key != "segment.ms" }) }
    // A partition that moves has its old and its new replicas.
    let replicas = try existing(among: [model]).flatMap(\.partitions).map(\.replicas.count).min() ?? -1
    do {
      try call { admin throws(BrokerError) in
        try await admin.createTopic(
          topic, partitions: partitions, replicationFactor: Int16(clamping: replicas),
          settings: settings.map { ($0, $1) })
      }
    } catch BrokerError.refused(code: .topicAlreadyExists, _) {}
  }

  /// The names of the settings for all brokers.
  func clusterSettings() throws -> [String] {
    try call { admin throws(BrokerError) in
      var (request, resource) = (DescribeConfigsRequest(), DescribeConfigsRequest.DescribeConfigsResource())
      (resource.resourceType, resource.configurationKeys) = (4, nil)
      request.resources = [resource]
      let results = try await admin.broker.send(request).results
      for result in results { try BrokerError.check(result.errorCode, result.errorMessage) }
      return results.flatMap(\.configs).map(\.name)
    }
  }

  func definitions() throws -> [MirrorDefinition] {
    try WorkerThread.wait { [self] in try await mirrors.definitions() }
  }

  // MARK: - Logs

  /// A partition without a leader ends at 0.
  func ends(of topics: [TopicDescription]) throws -> [TopicPartition: Int64] {
    let places = topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.name, PartitionID($0.id)) } }
    guard !places.isEmpty else { return [:] }
    let found = try call { admin throws(BrokerError) in
      try await admin.offsets(of: places, at: .latest, timeout: .seconds(5))
    }
    return Dictionary(uniqueKeysWithValues: places.map { ($0, found[$0] ?? 0) })
  }

  func deleteRecords(before offsets: [TopicPartition: Int64]) throws {
    _ = try call { admin throws(BrokerError) in try await admin.deleteRecords(before: offsets) }
  }

  /// In bytes. A replica whose broker does not answer may have any size.
  func largestReplicas(of topics: [TopicDescription]) throws -> [TopicPartition: Int64] {
    let sizes = try call { admin throws(BrokerError) in try await admin.replicaSizes(of: topics, timeout: .seconds(5)) }
    var largest: [TopicPartition: Int64] = [:]
    for topic in topics {
      for partition in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(partition.id))
        largest[place] = partition.replicas.map { sizes[place]?[$0] ?? .max }.max()
      }
    }
    return largest
  }

  /// Where each group continues. A member may read a partition before it has committed an offset.
  func groups(except ignored: [String]) throws -> [(name: String, positions: [TopicPartition: Int64])] {
    try call { admin throws(BrokerError) in
      var silence: BrokerError?
      let listed = try await admin.groups(timeout: .seconds(10)) { silence = $1 }
      if let silence { throw silence }
      var groups: [(name: String, positions: [TopicPartition: Int64])] = []
      for name in listed.map(\.id) where !ignored.contains(name) {
        let group: GroupDescription
        do throws(BrokerError) { group = try await admin.group(name, timeout: .seconds(10)) } catch {
          guard case .refused(code: .groupIdNotFound, _) = error else { throw error }
          continue
        }
        var positions = Dictionary(group.members.flatMap(\.partitions).map { ($0, Int64(0)) }) { $1 }
        for position in group.positions {
          positions[TopicPartition(position.topic, PartitionID(position.partition))] = position.committed
        }
        groups.append((name, positions))
      }
      return groups
    }
  }
}
