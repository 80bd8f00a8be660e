import KafkaClient
import Libc
import Synchronization
import Takeover
import Wire

/// Connections to the brokers of a real cluster. It asks different brokers at the same time, and blocks meanwhile.
final class BrokerLink: ClusterLink, Sendable {
  let seeds: [String]
  private let security: ClientSecurity
  private let patience: Duration
  private let connections = Mutex<[String: BrokerConnection]>([:])

  init(servers: String, security: ClientSecurity, patience: Duration) {
    (seeds, self.security, self.patience) = ((ServerAddress.list(servers) ?? []).map(\.description), security, patience)
  }

  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, TakeoverError>] {
    guard !requests.isEmpty else { return [] }
    let waiting = Mutex(Array(requests.indices))
    let results = Mutex<[Int: Result<Request.Response, TakeoverError>]>([:])
    runOnThreads(min(32, requests.count)) {
      while let index = waiting.withLock({ $0.popLast() }) {
        let result = self.send(requests[index].request, to: requests[index].address, versions: versions)
        results.withLock { $0[index] = result }
      }
    }
    return results.withLock { $0.sorted { $0.key < $1.key }.map(\.value) }
  }

  private func send<Request: RequestMessage>(_ request: Request, to name: String, versions: ClosedRange<Int16>)
    -> Result<Request.Response, TakeoverError>
  {
    guard let address = ServerAddress(name) else { return .failure(TakeoverError(.refused, "“\(name)” is no address")) }
    // A silent broker must not hold up a promotion, but records may cross a thin link.
    let timeout: Duration =
      request is DescribeLogDirsRequest ? .seconds(2) : request is FetchRequest ? patience : min(patience, .seconds(10))
    do throws(BrokerError) {
      let connection = try connection(to: address, timeout: min(timeout, .seconds(5)))
      return .success(try connection.sendBlocking(request, versions: versions, timeout: timeout))
    } catch {
      if case .unsupported = error { return .failure(TakeoverError(.unsupported, "\(error)")) }
      connections.withLock { $0[address.description] = nil }
      return .failure(TakeoverError(error.maySoonPass ? .passing : .refused, "\(error)"))
    }
  }

  private func connection(to address: ServerAddress, timeout: Duration) throws(BrokerError) -> BrokerConnection {
    if let known = connections.withLock({ $0[address.description] }) { return known }
    let new = try BrokerConnection.connectBlocking(
      to: address, clientID: "streamsocial-admin", timeout: timeout, end: nil, security: security)
    connections.withLock { $0[address.description] = new }
    return new
  }
}
