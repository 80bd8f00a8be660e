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
  /// The number of brokers that found the cluster, with ids 1…count. `external` ignores it.
  public var brokerCount: Int = 3
  /// Over how many racks these are spread. 0 for none.
  public var rackCount = 0
  /// The nodes of an existing cluster, which may have grown or shrunk. Nil for a new one.
  public var presentNodes: [LocalNode]?
  /// The first broker's client port. Clients: base, base + 1, …; controllers: base + 10, …; metrics: base + 312, ….
  /// Each node from 11 on has four ports in a row, from base + 400 on.
  public var portBase: Int = 9092
  /// The directory for data, logs and the supervisor's state.
  public var dataDirectory: String = ClusterPlace.usualDirectory
  /// Encrypt all connections, and serve only clients that log in. A secure cluster stays secure when it starts again.
  public var isSecure = false
  /// Whether brokers sync a record to disk before they acknowledge it.
  public var syncs = true
  /// Additional lines for every broker's `server.properties`. They win over our own lines, and later ones over earlier
  /// ones.
  public var brokerProperties: [BrokerProperty] = []
  /// Replaces the directory's saved options when the cluster starts. Nil keeps them. The saved broker properties apply
  /// before `brokerProperties`.
  package var savedOptions: SavedOptions?
  /// The brokers' addresses, only for `external`.
  public var bootstrapServers: String = ""

  public init() {}

  /// `host:port,host:port,…` for clients.
  public var servers: String {
    engine == .external ? bootstrapServers : brokerIDs.map { "127.0.0.1:\(clientPort(of: $0))" }.joined(separator: ",")
  }

  public func clientPort(of broker: Int32) -> Int { port(of: broker, first: 0, place: 0) }
  public func controllerPort(of broker: Int32) -> Int { port(of: broker, first: 10, place: 1) }
  /// The port on which brokers of a secure cluster replicate.
  public func replicationPort(of broker: Int32) -> Int { port(of: broker, first: 20, place: 2) }
  /// The port of a broker's `/metrics`. By default 9404, 9405, …, the usual ports of JMX exporters.
  public func metricsPort(of broker: Int32) -> Int { port(of: broker, first: 312, place: 3) }

  private func port(of node: Int32, first: Int, place: Int) -> Int {
    node <= 10 ? portBase + first + Int(node) - 1 : portBase + 400 + 4 * (Int(node) - 11) + place
  }

  public func directory(of broker: Int32) -> String { "\(dataDirectory)/broker-\(broker)" }
  public var brokerIDs: [Int32] { nodes.filter(\.roles.hasBroker).map(\.id) }
  public var nodes: [LocalNode] { presentNodes ?? founders }

  /// In a small cluster, all nodes vote. In a large one, three do.
  var founders: [LocalNode] {
    (0..<(engine == .external ? 0 : brokerCount)).map { index in
      LocalNode(
        id: Int32(index) + 1, roles: brokerCount < 10 || index < 3 ? .both : .broker,
        rack: rackCount > 0 ? String(UnicodeScalar(UInt8(97 + index % min(26, rackCount)))) : nil)
    }
  }

  /// The voters in `controller.quorum.voters`.
  var firstVoters: [Int32] { founders.filter(\.roles.hasController).map(\.id) }
  var controllerIDs: [Int32] { nodes.filter(\.roles.hasController).map(\.id) }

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
