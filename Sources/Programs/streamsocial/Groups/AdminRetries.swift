import CommandLineTool
import KafkaClient

/// Repeats a command's idempotent steps through a failover, until `--timeout` has passed for all of them together.
struct AdminRetries {
  private let servers: String
  private let deadline: ContinuousClock.Instant
  /// Keeps a frozen broker from using the whole timeout. It doubles whenever it expires, for slow clusters.
  private var attemptTimeout = Duration.seconds(3)

  private static let backoff = Duration.milliseconds(200)

  /// Throws at once if no bootstrap server is reachable.
  init(_ arguments: Arguments) async throws {
    let timeout = SharedOptions.patience(arguments)
    deadline = .now + timeout
    let brokers = try await SharedOptions.connect(arguments).broker.clusterState(ofTopics: [], timeout: timeout).brokers
    servers = ([try SharedOptions.servers(arguments)] + brokers.map(\.address.description)).joined(separator: ",")
  }

  mutating func run<Value>(_ step: (Admin) async throws -> Value) async throws -> Value {
    var previous: BrokerError?
    while true {
      let end = min(deadline, .now + attemptTimeout)
      do {
        return try await step(Admin.connect(to: servers, end: end))
      } catch let error as BrokerError where error.maySoonPass {
        // The deadline may have interrupted the last attempt at a healthy broker.
        guard .now + Self.backoff < deadline else { throw previous ?? error }
        previous = error
        try await Task.sleep(for: Self.backoff)
        if .now >= end { attemptTimeout *= 2 }
      }
    }
  }
}
