import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Wire

/// `streamsocial join`: makes this machine a node of a running cluster.
enum Join {
  static let roles = Option.choice(
    "roles", LocalNode.Roles.allCases.map(\.rawValue), default: "broker",
    help: "A controller is an observer until `voters add` makes it a voter")
  static let rack = Option.text("rack", "NAME", help: "The broker.rack, for rack-aware replica placement")
  static let directory = Option.text(
    "data-dir", "DIR", default: "streamsocial-node", kind: .directory, help: "The node's settings and data")
  static let config = Option.text(
    "config", "FILE", kind: .path, help: "Where the settings go (default: server.properties in --data-dir)")
  static let host = Option.text(
    "host", "HOST", help: "The advertised host name (default: the local address that reaches the cluster)"
  )
  static let port = Option.integer(
    "port", in: 1...65_000, default: 0, showsDefault: false,
    help: "The first of its consecutive ports (default: those of the other brokers, if they are free)")
  static let id = Option.integer(
    "node-id", "ID", in: 0...1_000_000_000, default: 0, showsDefault: false,
    help: "An id that the cluster never had, or one from `nodes admit` (default: the next one)")
  static let certificate = Option.text(
    "certificate", "FILE", kind: .path,
    help: "The node's certificate and key (default: a new one, if authority.key is beside the client's truststore)")
  static let property = Option.repeated(
    "broker-property", "K=V", kind: .keyValue, help: "Add this line to the node's server.properties")
  static let noStart = Option.flag("no-start", help: "Only write the settings, for a service manager to start the node")

  static let command: Command = Command(
    "join", summary: "Add this machine to a running cluster as a broker or controller",
    discussion: """
      Reserves a node id, copies the configuration of a running broker, and runs the node in the foreground. The
      cluster then reassigns some replicas to it. Run the same command to restart the node. A secure cluster needs
      administrator credentials in --command-config.
      """,
    positionals: [Positional("HOST:PORT", help: "Any broker of the cluster")],
    options: [
      roles.spec, rack.spec, directory.spec, config.spec, host.spec, port.spec, id.spec, certificate.spec,
      property.spec,
      noStart.spec, SharedOptions.timeout.spec, SharedOptions.output.spec,
    ],
    examples: [
      Example("streamsocial join kafka-1:9092 --rack b", "one more broker"),
      Example("streamsocial join kafka-1:9092 --roles controller", "a controller that can become a voter"),
      Example(
        "streamsocial join kafka-1:9092 --command-config client.properties --certificate node-4.pem", "a secure cluster"
      ),
    ]
  ) { arguments in
    let node = try node(arguments)
    if node.hasJoined {
      await node.refreshControllers()
      Terminal.printError(
        "This node has joined before, so options change nothing. It keeps its settings in \(node.settingsFile).")
      if arguments[SharedOptions.output] == "json" {
        Terminal.print((["config": node.settingsFile.json, "joined_before": true.json] as JSON).text())
      }
    } else {
      do { announce(try await node.prepare(timeout: SharedOptions.patience(arguments)), node, arguments) } catch {
        throw explained(error, node)
      }
    }
    guard arguments[noStart] else { try BrokerExecutable.become(["--config", node.settingsFile]) }
    return .success
  }

  private static func node(_ arguments: Arguments) throws -> JoiningNode {
    func given(_ option: Option<String>) -> String? { arguments.has(option) ? arguments[option] : nil }
    var node = JoiningNode()
    node.servers = arguments.positionals[0]
    guard ServerAddress.list(node.servers) != nil else {
      throw UsageError("name a broker as HOST:PORT, e.g. kafka-1:9092; got “\(node.servers)”", path: arguments.path)
    }
    (node.roles, node.directory) = (LocalNode.Roles(rawValue: arguments[roles]) ?? .broker, arguments[directory])
    node.settingsFile = given(config) ?? "\(node.directory)/server.properties"
    (node.rack, node.host, node.certificate) = (given(rack), given(host), given(certificate))
    node.id = arguments.has(id) ? Int32(arguments[id]) : nil
    node.firstPort = arguments.has(port) ? arguments[port] : nil
    node.overrides = arguments[property].compactMap { BrokerProperty(parsing: $0) }
    return node
  }

  /// The usual advice names the cluster in `--data-dir`, which is the node's own folder here.
  private static func explained(_ error: any Error, _ node: JoiningNode) -> any Error {
    switch error as? BrokerError {
    case nil: error
    case .refused(.clusterAuthorizationFailed, _):
      ClusterError(.notPossible, "only an administrator may add a node. Put such credentials into --command-config")
    case .refused, .unsupported: ClusterError(.refused, "cannot join: \(error)")
    default:
      ClusterError(
        .environment,
        "cannot join: \(error). Is a broker running there? If it requires TLS or SASL: --command-config FILE")
    }
  }

  private static func announce(
    _ joined: (id: Int32, before: ClusterReport), _ node: JoiningNode, _ arguments: Arguments
  ) {
    let brokers = joined.before.nodes.filter(\.isBroker)
    let isFilled = node.roles.hasBroker && joined.before.balancing != "off"
    let replicas = isFilled ? brokers.reduce(0) { $0 + Int($1.replicas) } / (brokers.count + 1) : 0
    let bytes = isFilled ? brokers.reduce(0) { $0 + Int($1.bytes) } / (brokers.count + 1) : 0
    guard arguments[SharedOptions.output] != "json" else {
      let json: JSON = [
        "id": joined.id.json, "roles": node.roles.rawValue.json, "config": node.settingsFile.json,
        "replicas_expected": replicas.json, "bytes_expected": bytes.json,
      ]
      return Terminal.print(json.text())
    }
    let place = ClusterPlace.servers(node.servers)
    var lines = ["Node \(joined.id) joins as a \(node.roles.rawValue.replacing(",", with: " and "))."]
    if replicas > 0 {
      lines[0] += " About \(Text.grouped(replicas)) replicas (\(Text.bytes(Double(bytes)))) will move here."
    }
    if arguments[noStart] {
      lines.append("To start it: \(Shell.command("broker --config \(Shell.word(node.settingsFile))"))")
    }
    if node.roles.hasBroker {
      lines.append(
        isFilled ? "To watch: \(place.command("balance"))" : "Balancing is off. Next: \(place.command("balance on"))")
    }
    if node.roles.hasController { lines.append("To give it a vote: \(place.command("voters add \(joined.id)"))") }
    if node.roles.hasBroker, let defaults = joined.before.defaults, Int(defaults.replicas) < min(3, brokers.count + 1) {
      lines.append("When all brokers run, give the topics more replicas: \(place.command("replicate"))")
    }
    Terminal.print(lines.joined(separator: "\n"))
  }
}
