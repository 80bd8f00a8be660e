import ClusterQueries
import KafkaClient
import Libc
import Settings
import Wire

/// A real cluster, for a task that has questions: `try await cluster.ask { try $0.catalog.users() }`.
///
/// It connects at the first question, and throws `BrokerError`. Unchecked: one task uses it, and waits for each answer.
package final class RemoteCluster: @unchecked Sendable {
  private let servers: String
  private let timeout: Duration
  private let security: ClientSecurity
  private var access: ClusterAccess?

  /// - Parameter patience: the retry timeout of a request, once any broker has answered.
  package init(servers: String, timeout: Duration, security: ClientSecurity = .ofThisProcess) {
    self.servers = servers
    self.timeout = timeout
    self.security = security
  }

  /// New connections, which begin at a broker that has just answered.
  package func connect() async throws(BrokerError) -> BrokerLink {
    try await BrokerLink.connect(toAnyOf: servers, security: security, timeout: timeout)
  }

  /// Runs blocking queries on a thread of their own, with new metadata.
  package func ask<Value: Sendable>(
    about scope: ClusterAccess.Scope = .noTopics, _ question: @escaping @Sendable (ClusterAccess) throws -> Value
  ) async throws -> Value {
    if Task.isCancelled { throw BrokerError.cancelled }
    nonisolated(unsafe) let cluster = try await connected()
    let deadline = ContinuousClock.now + timeout
    do {
      return try await WorkerThread.run {
        try cluster.insist(about: scope, question) { error in
          guard .now < deadline else { throw error }
          usleep(50_000)
        }
      }
    } catch let error as QueryError { throw BrokerError(error) }
  }

  private func connected() async throws -> ClusterAccess {
    if let access { return access }
    let new = ClusterAccess(try await connect())
    access = new
    return new
  }

  /// The addresses of the living brokers, in the order of their ids.
  package func addresses() async throws -> [String] { try await ask { $0.metadata.addresses } }

  /// The status of each mirror. Throws `unsupported` for Apache Kafka, and if a broker is older than mirrors.
  package func mirrorStatuses() async throws -> [MirrorStatus] {
    let found: [MirrorStatus]? = try await ask { cluster in
      do { return try cluster.reports.mirrors(at: WallClock.milliseconds) } catch let error as QueryError
        where error.kind == .passing
      {
        // A broker has just told the metadata, so waiting would not help: the advertised addresses are at fault.
        throw BrokerError.refused(code: .brokerNotAvailable, message: "no broker answers")
      }
    }
    guard let found else { throw BrokerError.unsupported(api: "mirrors; it is older, or Apache Kafka's") }
    return found
  }

  package func mirrorDefinitions() async throws -> [MirrorDefinition] {
    try await ask { try $0.catalog.mirrorDefinitions() }
  }

  /// The reports of the brokers that have a bucket. Nil if a living broker does not answer.
  package func bucketReports() async throws -> [BucketReport]? { try await ask { $0.reports.buckets() } }
}
