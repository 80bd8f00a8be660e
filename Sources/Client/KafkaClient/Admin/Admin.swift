/// Administration of a cluster: topics, consumer groups, offsets.
///
///     let admin = try await Admin.connect(to: "127.0.0.1:9092")
///     try await admin.createTopic("posts", partitions: 3, replicationFactor: 3)
///
/// It uses a connection to one broker, which forwards requests to the controller if necessary. For information that
/// only other brokers have, it connects to them. Use it for a few requests; after an error of the connection, connect
/// again.
public struct Admin: Sendable {
  /// The connected broker.
  public let broker: BrokerConnection

  /// Uses an existing connection.
  public init(_ broker: BrokerConnection) { self.broker = broker }

  /// Connects to the first of `bootstrapServers` (`host:port,host:port,…`) that answers.
  ///
  /// - Parameter end: the deadline for all requests together, in addition to the timeout of each request.
  public static func connect(
    to bootstrapServers: String, clientID: String = "streamsocial-admin", timeout: Duration = .seconds(5),
    end: ContinuousClock.Instant? = nil, security: ClientSecurity = .ofThisProcess
  ) async throws(BrokerError) -> Admin {
    Admin(
      try await BrokerConnection.connect(
        toAnyOf: bootstrapServers, clientID: clientID, timeout: timeout, end: end, security: security))
  }
}
