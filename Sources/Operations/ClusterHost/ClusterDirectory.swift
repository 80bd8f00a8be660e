import JSON
import Libc
import Primitives

/// The files that describe the cluster in a data directory.
public struct ClusterDirectory: Sendable {
  public var path: String

  public init(_ path: String) { self.path = path }

  /// The content of `cluster.json`.
  public struct Description: Sendable, Equatable {
    public var engine: EngineKind
    /// The number of brokers that founded it.
    public var brokerCount: Int
    public var nodes: [LocalNode]
    public var portBase: Int
    public var bootstrapServers: String
    /// The first broker's metrics port. Nil if this cluster serves no metrics.
    public var metricsPortBase: Int?

    /// The URL of a broker's `/metrics`. Nil if it has none.
    public func metricsURL(of broker: Int32) -> String? {
      metricsPortBase.map { _ in "http://127.0.0.1:\(options.metricsPort(of: broker))/metrics" }
    }

    /// Options for the same nodes and ports.
    public var options: ClusterOptions {
      var options = ClusterOptions()
      (options.engine, options.brokerCount, options.presentNodes, options.portBase) = (engine, brokerCount, nodes, portBase)
      return options
    }
  }

  /// A copy, because a damaged file must not keep the cluster from starting.
  private static let copy = "cluster.json.copy"

  /// The description of the cluster in this directory. Nil if there is none.
  public func description() throws(ClusterError) -> Description? {
    let texts = ["cluster.json", Self.copy].compactMap { LocalFiles.read("\(path)/\($0)") }
    if texts.isEmpty { return nil }
    for text in texts { if let found = Self.description(in: text) { return found } }
    throw ClusterError(
      .environment,
      "\(path)/cluster.json is damaged, and so is its copy. Delete both, and start the cluster with its --engine, "
        + "--brokers and --port: " + ClusterPlace.directory(path).command("up"))
  }

  /// Nil if the text is damaged.
  private static func description(in text: String) -> Description? {
    guard let json = try? JSON(parsing: text), let name = json["engine"]?.string,
      let engine = EngineKind(rawValue: name), let brokers = json["brokers"]?.integer,
      let port = json["port"]?.integer, let servers = json["bootstrap_servers"]?.string,
      case let founders = json["founders"]?.integer ?? brokers, (0...LocalNode.most).contains(founders),
      [port, json["metrics_port"]?.integer ?? 1].allSatisfy({ (1...65535).contains($0) })
    else { return nil }
    var options = ClusterOptions()
    (options.brokerCount, options.portBase) = (founders, port)
    options.presentNodes = json["nodes"]?.array?.compactMap(LocalNode.init)
    // A flipped digit makes them differ.
    guard servers == options.servers, brokers == options.brokerIDs.count else { return nil }
    return Description(
      engine: engine, brokerCount: founders, nodes: options.nodes, portBase: port, bootstrapServers: servers,
      metricsPortBase: json["metrics_port"]?.integer)
  }

  /// Throws if the directory has another kind of cluster.
  package func checkOwner(_ options: ClusterOptions) throws(ClusterError) {
    if let present = try description() {
      guard present.engine == options.engine else {
        throw ClusterError(
          .environment,
          "\(path) has a cluster of engine \(present.engine.rawValue), not \(options.engine.rawValue); "
            + "choose another --data-dir or --engine \(present.engine.rawValue)")
      }
      let brokers = present.options.brokerIDs.count
      guard present.brokerCount == options.brokerCount else {
        throw ClusterError(
          .environment,
          "\(path) has a cluster of \(brokers) brokers, not \(options.brokerCount); choose another --data-dir or "
            + "--brokers \(brokers). To let it grow, start it and run: "
            + ClusterPlace.directory(path).command("nodes add"))
      }
      guard present.portBase == options.portBase || options.controllerIDs == options.firstVoters else {
        throw ClusterError(
          .notPossible,
          "the controllers in \(path) have changed, and the metadata has their ports; keep --port \(present.portBase)")
      }
    }
  }

  /// Makes this the directory of the described cluster. Returns the cluster's id.
  package func claim(for options: ClusterOptions, servesMetrics: Bool = false) throws(ClusterError) -> String {
    let json: JSON = [
      "engine": .string(options.engine.rawValue), "brokers": .integer(options.brokerIDs.count),
      "founders": .integer(options.brokerCount), "nodes": options.nodes.json,
      "port": .integer(options.portBase), "bootstrap_servers": .string(options.servers),
      "metrics_port": servesMetrics ? .integer(options.metricsPort(of: 1)) : .null,
    ]
    for name in ["cluster.json", Self.copy] { try LocalFiles.write(json.text() + "\n", to: "\(path)/\(name)") }
    return try clusterID(of: options.nodes)
  }

  /// The URL of this cluster's dashboard, while one runs.
  public var dashboardURL: String? {
    get { LocalFiles.read("\(path)/dashboard.url").map { String($0.prefix { $0 != "\n" }) } }
    nonmutating set {
      let file = "\(path)/dashboard.url"
      // Errors are ignored, because only `status` and `up` show this URL.
      if let newValue { try? LocalFiles.write(newValue + "\n", to: file, durable: false) } else { unlink(file) }
    }
  }

  /// Has the token of a dashboard that needs one, and was given none.
  package var dashboardTokenFile: String { "\(path)/dashboard-token" }

  /// Creates `dashboardTokenFile` if it is missing.
  package func provideDashboardToken() throws(ClusterError) {
    guard !LocalFiles.exists(dashboardTokenFile) else { return }
    try LocalFiles.makeDirectory(path)
    var random = SystemRandomNumberGenerator()
    try LocalFiles.write("\(UUID128.random(using: &random))\n", to: dashboardTokenFile)
  }

  /// Reads `cluster.id`, or creates it: 16 random bytes in Kafka's format (base64url, 22 characters).
  ///
  /// The brokers' directories also have the id. If they agree on another one, the file is damaged or missing, and is
  /// written again.
  private func clusterID(of nodes: [LocalNode]) throws(ClusterError) -> String {
    let file = "\(path)/cluster.id"
    let known = LocalFiles.read(file).map { String($0.prefix { !$0.isNewline }) }
    let others = Set(nodes.compactMap { clusterID(ofBroker: Int($0.id)) })
    if others.count == 1, let id = others.first {
      if id != known { try LocalFiles.write(id + "\n", to: file) }
      return id
    }
    if let known, UUID128(known) != nil { return known }
    guard known == nil, others.isEmpty else {
      throw ClusterError(
        .environment,
        "\(file) is missing or damaged. Write the value of cluster.id from \(path)/broker-1/data/meta.properties into "
          + "it")
    }
    var random = SystemRandomNumberGenerator()
    let id = UUID128.random(using: &random).description
    try LocalFiles.write(id + "\n", to: file)
    return id
  }

  /// Nil if the broker has no data yet, or if the file is damaged.
  private func clusterID(ofBroker broker: Int) -> String? {
    let id = PropertiesFile(LocalFiles.read("\(path)/broker-\(broker)/data/meta.properties") ?? "")["cluster.id"]
    return id.flatMap { UUID128($0) } == nil ? nil : id
  }
}
