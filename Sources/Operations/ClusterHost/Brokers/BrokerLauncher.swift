/// The differences between the kinds of brokers that run as processes on this machine.
protocol BrokerLauncher: Sendable {
  /// How long all brokers together may take to become ready.
  var startLimit: Duration { get }
  /// How long a broker may take for a clean shutdown.
  var stopLimit: Duration { get }
  /// An error that says what is missing on this machine. Nil if nothing is missing.
  func obstacle(_ options: ClusterOptions) -> ClusterError?
  /// The lines of a broker's `server.properties`, in addition to `CommonProperties`.
  func properties(of broker: Int32, clusterID: String, _ options: ClusterOptions) -> [BrokerProperty]
  /// Whether its brokers answer on `metricsPort(of:)`.
  func servesMetrics(_ options: ClusterOptions) -> Bool
  /// Prepares the broker's data directory for its first start. Called before every start.
  func format(_ broker: Int32, clusterID: String, _ options: ClusterOptions) async throws(ClusterError)
  func command(for broker: Int32, _ options: ClusterOptions) throws(ClusterError) -> ChildProcess.Command
  /// Whether this exit was a clean shutdown.
  func isOrderly(_ exit: ChildProcess.Exit) -> Bool
}

extension BrokerLauncher {
  /// By default, a launcher serves no metrics.
  func servesMetrics(_ options: ClusterOptions) -> Bool { false }

  func isOrderly(_ exit: ChildProcess.Exit) -> Bool { exit == .code(0) }
}

/// The lines of `server.properties` that all brokers of a local cluster have, with Kafka's names.
package enum CommonProperties {
  package static func of(_ broker: Int32, _ options: ClusterOptions) -> [BrokerProperty] {
    let replicas = min(3, options.brokerCount)
    let minimum = max(1, min(2, options.brokerCount - 1))
    let node = options.nodes.first { $0.id == broker } ?? LocalNode(id: broker, roles: .broker)
    let client = "PLAINTEXT://127.0.0.1:\(options.clientPort(of: broker))"
    return [BrokerProperty("process.roles", node.roles.rawValue), BrokerProperty("node.id", "\(broker)")]
      + (node.rack.map { [BrokerProperty("broker.rack", $0)] } ?? []) + listeners([client], of: broker, options)
      + quorum(of: node, options) + [
      BrokerProperty("controller.listener.names", "CONTROLLER"),
      BrokerProperty("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"),
      BrokerProperty("log.dirs", "\(options.directory(of: broker))/data"),
      BrokerProperty("num.partitions", "3"),
      BrokerProperty("default.replication.factor", "\(replicas)"),
      BrokerProperty("min.insync.replicas", "\(minimum)"),
      BrokerProperty("offsets.topic.replication.factor", "\(replicas)"),
      BrokerProperty("offsets.topic.num.partitions", "50"),
      BrokerProperty("transaction.state.log.replication.factor", "\(replicas)"),
      BrokerProperty("transaction.state.log.min.isr", "\(minimum)"),
      BrokerProperty("group.initial.rebalance.delay.ms", "0"),
    ]
  }

  /// The listeners for the node's roles.
  static func listeners(_ ofBroker: [String], of id: Int32, _ options: ClusterOptions) -> [BrokerProperty] {
    let own = options.brokerIDs.contains(id) ? ofBroker : []
    let controller = options.controllerIDs.contains(id) ? ["CONTROLLER://127.0.0.1:\(options.controllerPort(of: id))"] : []
    return [
      BrokerProperty("listeners", (own + controller).joined(separator: ",")),
      BrokerProperty("advertised.listeners", (own.isEmpty ? controller : own).joined(separator: ",")),
    ]
  }

  /// A controller that came later must not name the first voters, because it is not one of them.
  private static func quorum(of node: LocalNode, _ options: ClusterOptions) -> [BrokerProperty] {
    func address(_ id: Int32) -> String { "127.0.0.1:\(options.controllerPort(of: id))" }
    let voters = options.firstVoters.map { "\($0)@\(address($0))" }.joined(separator: ",")
    let servers = options.controllerIDs.map(address).joined(separator: ",")
    let isLater = node.roles.hasController && !options.firstVoters.contains(node.id)
    return (isLater ? [] : [BrokerProperty("controller.quorum.voters", voters)])
      + (options.controllerIDs == options.firstVoters ? [] : [BrokerProperty("controller.quorum.bootstrap.servers", servers)])
  }

  /// Joins several lists to one text. If several lines have the same name, the last one wins.
  package static func text(_ properties: [BrokerProperty]) -> String {
    var kept: [BrokerProperty] = []
    for property in properties {
      if let index = kept.firstIndex(where: { $0.name == property.name }) {
        kept[index] = property
      } else {
        kept.append(property)
      }
    }
    return kept.map { $0.line + "\n" }.joined()
  }
}
