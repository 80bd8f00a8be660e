import Primitives
import Settings
import Wire

/// Asks a cluster about its mirrors.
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
  private func askAll<Request: RequestMessage>(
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
    let unsupported = BrokerError.unsupported(api: "mirrors; it is older, or Apache Kafka's")
    // Managed services may lack the request, and older versions cannot carry the question.
    guard try await nodes.call({ $0.version(for: DescribeLogDirsRequest.self) ?? 0 }) >= 2 else { throw unsupported }
    let askedAt = WallClock.milliseconds
    let responses = try await askAll(of: state) { _ in DescribeLogDirsRequest.forMirrors }.compactMap(\.self)
    var reports: [MirrorReport] = []
    for response in responses {
      try BrokerError.check(response.errorCode, nil)
      guard let some = response.mirrors else { throw unsupported }
      reports += some
    }
    guard !responses.isEmpty else { throw .refused(code: .brokerNotAvailable, message: "no broker answers") }
    return MirrorStatus.all(reports, askedAt: askedAt)
  }

  /// Those of the brokers that have a bucket. Nil if a living broker does not answer.
  package func bucketReports() async throws(BrokerError) -> [BucketReport]? {
    guard try await nodes.call({ $0.version(for: DescribeLogDirsRequest.self) ?? 0 }) >= 2 else { return [] }
    let responses = try await askAll(of: state(ofTopics: [])) { _ in DescribeLogDirsRequest.forMirrors }
    return responses.contains { $0 == nil } ? nil : responses.compactMap { $0?.bucket }
  }

  /// Without their logins, which brokers never tell.
  package func definitions() async throws(BrokerError) -> [MirrorDefinition] {
    var (request, resource) = (DescribeConfigsRequest(), DescribeConfigsRequest.DescribeConfigsResource())
    (resource.resourceType, resource.configurationKeys) = (4, nil)
    request.resources = [resource]
    let results = try await nodes.call { broker throws(BrokerError) in try await broker.send(request) }.results
    for result in results { try BrokerError.check(result.errorCode, result.errorMessage) }
    return MirrorDefinition.all(in: Dictionary(results.flatMap(\.configs).map { ($0.name, $0.value ?? "") }) { $1 })
  }
}
