import KafkaClient
import Primitives

/// The response of `/api/v1/topics/{name}`.
struct TopicAnswer: Encodable {
  struct Setting: Encodable {
    var name: String
    var value: String
    var source: String
  }
  struct Partition: Encodable {
    var id: Int32
    var leader: Int32
    var leaderEpoch: Int32
    var replicas: [Int32]
    var isr: [Int32]
    /// Absent if its leader does not answer.
    var start: Int64?
    var end: Int64?
  }
  var name: String
  var settings: [Setting]
  var partitions: [Partition]

  private static let patience = Duration.seconds(5)

  init(_ name: String, _ servers: String) async throws {
    let admin = try await Admin.connect(to: servers, clientID: "streamsocial-dashboard", timeout: Self.patience)
    guard let topic = try await admin.topics(named: [name], timeout: Self.patience).first else {
      throw APIError.noTopic
    }
    let places = topic.partitions.map { TopicPartition(name, PartitionID($0.id)) }
    async let starts = admin.offsets(of: places, at: .earliest, timeout: Self.patience)
    async let ends = admin.offsets(of: places, at: .latest, timeout: Self.patience)
    let (first, next) = try await (starts, ends)
    self.name = name
    settings = try await admin.settings(ofTopic: name, timeout: Self.patience).map {
      Setting(name: $0.name, value: $0.value, source: $0.isOwn ? "topic" : "default")
    }
    partitions = zip(topic.partitions, places).map { partition, place in
      Partition(
        id: partition.id, leader: partition.leader, leaderEpoch: partition.leaderEpoch, replicas: partition.replicas,
        isr: partition.inSync, start: first[place], end: next[place])
    }
  }
}

extension TopicDescription {
  func partition(_ id: Int32) throws(APIError) -> Partition {
    guard let found = partitions.first(where: { $0.id == id }) else {
      throw APIError(404, "no_partition", "\(name) has no partition \(id)", next: "it has \(partitions.count)")
    }
    return found
  }
}
