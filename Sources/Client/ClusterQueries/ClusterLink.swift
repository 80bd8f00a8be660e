import Wire

/// Connections to the brokers of one cluster, real or simulated.
package protocol ClusterLink {
  /// The addresses to begin with, as `host:port`.
  var seeds: [String] { get }

  /// Sends each request in the newest of `versions` that its broker has. Returns when all have ended, with the results
  /// in their order.
  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, QueryError>]
}
