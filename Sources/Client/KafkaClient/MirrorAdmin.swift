import Primitives
import Settings
import Wire

/// The requests with which an operator creates, watches, switches and promotes mirrors. It serves for either side.
///
/// It keeps a connection to each broker. Use it from one task.
package final class MirrorAdmin {
  package let nodes: NodeAdmin
  private var connections: [ServerAddress: BrokerConnection] = [:]

  package init(servers: String, patience: Duration, security: ClientSecurity = .ofThisProcess) {
    nodes = NodeAdmin(servers: servers, patience: patience, security: security)
  }

  package func state(ofTopics names: [String]? = nil) async throws(BrokerError) -> ClusterState {
    try await nodes.call { broker throws(BrokerError) in try await broker.clusterState(ofTopics: names) }
  }

  /// Asks all living brokers at the same time. One that does not answer has nil.
  package func askAll<Request: RequestMessage>(
    of state: ClusterState, _ request: (_ broker: Int32) -> Request
  ) async throws(BrokerError) -> [Request.Response?] {
    let first = try await nodes.call { $0 }
    typealias Answer = (ServerAddress, BrokerConnection?, Request.Response?)
    let answers = await withTaskGroup(of: Answer.self) { group in
      for member in state.brokers {
        group.addTask { [known = connections[member.address], request = request(member.id)] in
          var connection = known
          if connection == nil { connection = try? await first.connect(to: member.address) }
          return (member.address, connection, try? await connection?.send(request, timeout: .seconds(2)))
        }
      }
      return await group.reduce(into: [Answer]()) { $0.append($1) }
    }
    for (address, connection, response) in answers { connections[address] = response == nil ? nil : connection }
    return answers.map(\.2)
  }

  // MARK: mirrors

  /// Throws `unsupported` for Apache Kafka, and if a broker is older than mirrors.
  package func statuses() async throws(BrokerError) -> [MirrorStatus] {
    let state = try await state(ofTopics: [])
    let askedAt = WallClock.milliseconds
    let responses = try await askAll(of: state) { _ in DescribeLogDirsRequest.forMirrors }.compactMap(\.self)
    var reports: [MirrorReport] = []
    for response in responses {
      try BrokerError.check(response.errorCode, nil)
      guard let some = response.mirrors else { throw .unsupported(api: "mirrors; it is older, or Apache Kafka's") }
      reports += some
    }
    guard !responses.isEmpty else { throw .refused(code: .brokerNotAvailable, message: "no broker answers") }
    return MirrorStatus.all(reports, askedAt: askedAt)
  }

  /// Without their logins, which brokers never tell.
  package func definitions() async throws(BrokerError) -> [MirrorDefinition] {
    MirrorDefinition.all(in: try await settings(type: 4, [""])[""] ?? [:])
  }

  package func set(_ state: MirrorState, of mirror: String) async throws(BrokerError) {
    try await nodes.alter([(MirrorDefinition.key(mirror, .state), state.rawValue)])
  }

  /// Ends the copying. Returns the status when all leaders take writes, or after three seconds. Nil if there is none.
  package func promote(_ mirror: String, to state: MirrorState = .promoted) async throws(BrokerError) -> MirrorStatus? {
    try await set(state, of: mirror)
    let deadline = ContinuousClock.now + .seconds(3)
    while true {
      let status = try await statuses().first { $0.name == mirror }
      let isDone = status.map {
        $0.state == state.rawValue && $0.partitions.count == $0.partitionCount
          && $0.partitions.allSatisfy(\.openTransactions.isEmpty)
      }
      if isDone == true || .now > deadline { return status }
      do { try await Task.sleep(for: .milliseconds(10)) } catch { throw .cancelled }
    }
  }

  // MARK: topics

  /// Each topic's own settings.
  package func settings(ofTopics names: [String]) async throws(BrokerError) -> [String: [String: String]] {
    try await settings(type: 2, names)
  }

  private func settings(type: Int8, _ names: [String]) async throws(BrokerError) -> [String: [String: String]] {
    let request = DescribeConfigsRequest(type: type, names)
    let response = try await nodes.call { broker throws(BrokerError) in try await broker.send(request) }
    var all: [String: [String: String]] = [:]
    for result in response.results {
      try BrokerError.check(result.errorCode, result.errorMessage)
      let own = result.configs.filter { type != 2 || $0.configSource == SettingSources.Source.topic.rawValue }
      all[result.resourceName] = Dictionary(own.map { ($0.name, $0.value ?? "") }) { $1 }
    }
    return all
  }

  package func marks(ofTopics names: [String]) async throws(BrokerError) -> [String: MirrorMark] {
    try await settings(ofTopics: names).compactMapValues { MirrorMark($0[MirrorMark.setting.name]) }
  }

  /// Nil removes a topic's mark.
  package func set(_ marks: [(topic: String, mark: MirrorMark?)]) async throws(BrokerError) {
    for first in stride(from: 0, to: marks.count, by: 1000) {
      var request = IncrementalAlterConfigsRequest()
      request.resources = marks[first...].prefix(1000).flatMap { topic, mark in
        IncrementalAlterConfigsRequest(type: 2, name: topic, [(MirrorMark.setting.name, mark?.description)]).resources
      }
      try await nodes.call { broker throws(BrokerError) in
        for result in try await broker.send(request).responses {
          try BrokerError.check(result.errorCode, result.errorMessage)
        }
      }
    }
  }

  /// Where the leaders' logs end, with records that are not committed yet. Nil unless all leaders have answered.
  package func logEnds(of topics: [TopicDescription], in state: ClusterState) async throws(BrokerError)
    -> [TopicPartition: Int64]?
  {
    let responses = try await askAll(of: state) { broker in
      var request = ListOffsetsRequest()
      request.replicaId = -2
      request.topics = topics.map { described in
        var topic = ListOffsetsRequest.ListOffsetsTopic()
        topic.name = described.name
        topic.partitions = described.partitions.filter { $0.leader == broker }.map { partition in
          var row = ListOffsetsRequest.ListOffsetsPartition()
          (row.partitionIndex, row.currentLeaderEpoch, row.timestamp) = (partition.id, partition.leaderEpoch, -1)
          return row
        }
        return topic
      }.filter { !$0.partitions.isEmpty }
      return request
    }
    var ends: [TopicPartition: Int64] = [:]
    for topic in responses.flatMap({ $0?.topics ?? [] }) {
      for row in topic.partitions where row.errorCode == 0 {
        ends[TopicPartition(topic.name, PartitionID(row.partitionIndex))] = row.offset
      }
    }
    return ends.count == topics.reduce(0) { $0 + $1.partitions.count } ? ends : nil
  }
}

extension DescribeConfigsRequest {
  /// Nil keys mean all settings.
  package init(type: Int8, _ names: [String], keys: [String]? = nil) {
    self.init()
    resources = names.map { name in
      var resource = DescribeConfigsResource()
      (resource.resourceType, resource.resourceName, resource.configurationKeys) = (type, name, keys)
      return resource
    }
  }
}
