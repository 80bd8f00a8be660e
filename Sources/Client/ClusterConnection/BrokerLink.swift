import ClusterQueries
import KafkaClient
import Libc
import Synchronization
import Wire

/// Connections to the brokers of a real cluster. It asks different brokers at the same time, and blocks meanwhile.
package final class BrokerLink: ClusterLink, Sendable {
  package let seeds: [String]
  private let security: ClientSecurity
  private let timeout: Duration
  private let connections = Mutex<[String: BrokerConnection]>([:])

  private static let clientID = "streamsocial-admin"

  package init(servers: String, security: ClientSecurity, timeout: Duration) {
    seeds = (ServerAddress.list(servers) ?? []).map(\.description)
    self.security = security
    self.timeout = timeout
  }

  /// A link that begins at the first of these servers that answers.
  package static func connect(
    toAnyOf servers: String, security: ClientSecurity, timeout: Duration
  ) async throws(BrokerError) -> BrokerLink {
    let first = try await BrokerConnection.connect(toAnyOf: servers, clientID: clientID, security: security)
    let link = BrokerLink(servers: first.address.description, security: security, timeout: timeout)
    link.connections.withLock { $0[first.address.description] = first }
    return link
  }

  package func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, QueryError>] {
    guard !requests.isEmpty else { return [] }
    let waiting = Mutex(Array(requests.indices))
    let results = Mutex<[Int: Result<Request.Response, QueryError>]>([:])
    runOnThreads(min(32, requests.count)) {
      while let index = waiting.withLock({ $0.popLast() }) {
        let result = self.send(requests[index].request, to: requests[index].address, versions: versions)
        results.withLock { $0[index] = result }
      }
    }
    return results.withLock { $0.sorted { $0.key < $1.key }.map(\.value) }
  }

  private func send<Request: RequestMessage>(_ request: Request, to name: String, versions: ClosedRange<Int16>)
    -> Result<Request.Response, QueryError>
  {
    guard let address = ServerAddress(name) else { return .failure(QueryError(.refused, "“\(name)” is no address")) }
    let timeout = requestTimeout(for: request)
    do throws(BrokerError) {
      let connection = try connection(to: address, timeout: min(timeout, .seconds(5)))
      return .success(try connection.sendBlocking(request, versions: versions, timeout: timeout))
    } catch {
      let failure = QueryError(error)
      if failure.kind != .unsupported { connections.withLock { $0[address.description] = nil } }
      return .failure(failure)
    }
  }

  private func requestTimeout(for request: some RequestMessage) -> Duration {
    // A silent broker must not hold up a promotion, but records may cross a thin link.
    if let request = request as? DescribeLogDirsRequest { return .seconds(request.wantsMirrors ? 2 : 5) }
    return request is FetchRequest ? timeout : min(timeout, .seconds(10))
  }

  private func connection(to address: ServerAddress, timeout: Duration) throws(BrokerError) -> BrokerConnection {
    if let known = connections.withLock({ $0[address.description] }) { return known }
    let new = try BrokerConnection.connectBlocking(
      to: address, clientID: Self.clientID, timeout: timeout, end: nil, security: security)
    connections.withLock { $0[address.description] = new }
    return new
  }
}
