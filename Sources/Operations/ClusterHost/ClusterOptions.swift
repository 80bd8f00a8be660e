import Primitives

/// Which kind of brokers to run.
public enum EngineKind: String, CaseIterable, Sendable {
  /// The brokers of this project.
  case embedded
  /// Apache Kafka from `KAFKA_HOME`.
  case kafka
  /// Brokers that run elsewhere.
  case external
}

/// The options for starting a cluster, the same for every engine.
public struct ClusterOptions: Sendable, Equatable {
  public var engine: EngineKind = .embedded
  /// The number of brokers, with ids 1…count. `external` ignores it.
  public var brokerCount: Int = 3
  /// The first broker's client port. Clients: base, base + 1, …; controllers: base + 10, …; metrics: base + 312, ….
  public var portBase: Int = 9092
  /// The directory for data, logs and the supervisor's state.
  public var dataDirectory: String = ClusterPlace.usualDirectory
  /// Encrypt all connections, and serve only clients that log in. A secure cluster stays secure when it starts again.
  public var isSecure = false
  /// Additional lines for every broker's `server.properties`. They win over our own lines, and later ones over earlier
  /// ones.
  public var brokerProperties: [BrokerProperty] = []
  /// The brokers' addresses, only for `external`.
  public var bootstrapServers: String = ""

  public init() {}

  /// `host:port,host:port,…` for clients.
  public var servers: String {
    engine == .external ? bootstrapServers : brokerIDs.map { "127.0.0.1:\(clientPort(of: $0))" }.joined(separator: ",")
  }

  public func clientPort(of broker: Int32) -> Int { portBase + Int(broker) - 1 }
  public func controllerPort(of broker: Int32) -> Int { portBase + 9 + Int(broker) }
  /// The port on which brokers of a secure cluster replicate.
  public func replicationPort(of broker: Int32) -> Int { portBase + 19 + Int(broker) }
  /// The port of a broker's `/metrics`. By default 9404, 9405, …, the usual ports of JMX exporters.
  public func metricsPort(of broker: Int32) -> Int { portBase + 311 + Int(broker) }
  public func directory(of broker: Int32) -> String { "\(dataDirectory)/broker-\(broker)" }
  public var brokerIDs: [Int32] { engine == .external ? [] : (0..<brokerCount).map { Int32($0) + 1 } }

  /// Creates the cluster for these options, without starting it. Nil for brokers that run elsewhere.
  public func makeCluster() throws(ClusterError) -> LocalCluster? {
    switch engine {
    case .embedded: return try LocalCluster(self, launcher: EmbeddedLauncher())
    case .kafka: return try LocalCluster(self, launcher: ApacheKafkaLauncher())
    case .external:
      if !bootstrapServers.isEmpty { return nil }
      throw ClusterError(.notPossible, "--engine external needs --bootstrap-servers host:port,…")
    }
  }
}

/// One line of a broker's `server.properties`, by Kafka's own name.
public struct BrokerProperty: Sendable, Equatable {
  public var name: String
  public var value: String

  public init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }

  /// Parses `name=value`. Nil if there is no `=` or no name.
  public init?(parsing text: String) {
    guard let equals = text.firstIndex(of: "="), equals != text.startIndex else { return nil }
    guard let entry = PropertiesFile(text).entries.first else { return nil }
    self.init(entry.key, entry.value)
  }

  /// As it stands in the file, with escapes.
  public var line: String { PropertiesFile.line(name, value) }
}
