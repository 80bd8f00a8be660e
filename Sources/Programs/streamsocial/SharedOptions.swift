import ClusterHost
import CommandLineTool
import Consumers
import KafkaClient
import Records
import Results
import Sinks

/// Options that several sub-commands share.
enum SharedOptions {
  static let port = Option.integer(
    "port", in: 1...65000, default: 9092, showsDefault: false,
    help:
      "Client port of the first broker; the others use the next ports, and controllers ports 10 higher (default: the port that the cluster had before, or 9092)")
  static let dataDirectory = Option.text(
    "data-dir", "DIR", default: ClusterPlace.usualDirectory, kind: .directory, help: "The cluster's directory")
  static let engine = Option.choice(
    "engine", EngineKind.allCases.map(\.rawValue), default: EngineKind.embedded.rawValue,
    help: "embedded: our own brokers; kafka: Apache Kafka from KAFKA_HOME; external: brokers that already run")
  static let brokers = Option.integer("brokers", in: 1...LocalNode.most, default: 3, help: "Number of brokers")
  static let racks = Option.integer(
    "racks", in: 0...26, default: 0, help: "Spread the brokers of a new cluster over this many racks: a, b, c, …")
  static let brokerProperty = Option.repeated(
    "broker-property", "K=V", kind: .keyValue, help: "Add this line to every broker's server.properties")
  static let bootstrapServers = Option.text(
    "bootstrap-servers", short: "b", "HOST:PORT,…", default: "127.0.0.1:9092",
    help: "The brokers to connect to (default: the cluster in --data-dir, or 127.0.0.1:9092)", showsDefault: false
  ).alsoCalled("--bootstrap-server")
  static let connectDirectory = Option.text(
    "data-dir", "DIR", default: ClusterPlace.usualDirectory, kind: .directory, help: "The directory of the cluster to use, without -b")
  static let output = Option.choice(
    "output", short: "o", ["text", "json"], default: "text", help: "text for people, json for programs")
  static let timeout = Option.seconds("timeout", default: 30, help: "How long to wait for brokers")

  static let secure = Option.flag(
    "secure", help: "Enable TLS, SASL authentication and ACLs. The cluster keeps them after a restart")

  static let noSync = Option.flag(
    "no-sync", help: "Acknowledge records without fsync, so that a power loss can lose the newest")
  static let sync = Option.flag("sync", help: "Fsync records before acknowledging them, even after an `up --no-sync`")

  /// Options of commands that start brokers.
  static let cluster: [OptionSpec] = [
    engine.spec, brokers.spec, racks.spec, port.spec, dataDirectory.spec, brokerProperty.spec, secure.spec,
  ]

  static func clusterOptions(_ arguments: Arguments, directory: Option<String> = dataDirectory) throws -> ClusterOptions {
    var options = ClusterOptions()
    options.engine = EngineKind(rawValue: arguments[engine]) ?? .embedded
    options.brokerCount = arguments[brokers]
    options.rackCount = arguments[racks]
    options.portBase = arguments[port]
    options.dataDirectory = arguments[directory]
    options.isSecure = arguments[secure]
    // An existing cluster keeps its engine, size and port, unless the user gives others.
    if options.engine != .external, let present = try ClusterDirectory(options.dataDirectory).description() {
      if !arguments.has(engine) { options.engine = present.engine }
      if !arguments.has(brokers) || [present.brokerCount, present.options.brokerIDs.count].contains(arguments[brokers]) {
        (options.brokerCount, options.presentNodes) = (present.brokerCount, present.nodes)
      }
      if !arguments.has(port) { options.portBase = present.portBase }
    }
    options.brokerProperties = try SettingArguments.values(arguments[brokerProperty], arguments)
      .compactMap { BrokerProperty(parsing: "\($0.name)=\($0.value)") }
    options.syncs = try chosenSync(arguments) ?? SyncChoice(in: options.dataDirectory).syncs
    return options
  }

  /// Nil if the user has given neither `--sync` nor `--no-sync`.
  static func chosenSync(_ arguments: Arguments) throws -> Bool? {
    guard arguments.has(sync) || arguments.has(noSync) else { return nil }
    if arguments.has(sync), arguments.has(noSync) {
      throw UsageError("give either --sync or --no-sync, not both", path: arguments.path)
    }
    return arguments.has(sync)
  }

  /// Options of commands that connect to brokers.
  static let connection: [OptionSpec] = [bootstrapServers.spec, connectDirectory.spec, timeout.spec]

  /// The cluster to use: from the options, or from `STREAMSOCIAL_CLUSTER`, or in `.streamsocial` of this directory. A
  /// profile, or a file named by `--command-config`, may have the addresses, too.
  static func place(_ arguments: Arguments) -> ClusterPlace {
    if arguments.has(bootstrapServers) { return .servers(arguments[bootstrapServers]) }
    if arguments.has(connectDirectory), !arguments.has(named: "profile") {
      return .directory(arguments[connectDirectory])
    }
    return CommandConfig.servers.map { .servers($0) } ?? .usual
  }

  /// The addresses to connect to: all brokers of the cluster in the data directory. If there is none and the user named
  /// none, the usual port.
  static func servers(_ arguments: Arguments) throws -> String {
    let place = place(arguments)
    switch place {
    case .servers(let servers):
      guard ServerAddress.list(servers) != nil else {
        throw UsageError(
          "--bootstrap-servers must have the form HOST:PORT,HOST:PORT,…; got “\(servers)”", path: arguments.path)
      }
      return servers
    case .directory(let path):
      let isUsual: Bool = place == .usual && Shell.environment(ClusterPlace.variable) == nil
      // Without an option, a command may mean whatever runs on the usual port.
      try ClusterDirectory(path).requireOwnPorts(allowsUnrelated: isUsual && !arguments.has(connectDirectory))
      if let cluster = try ClusterDirectory(path).description() { return cluster.bootstrapServers }
      guard isUsual else {
        throw ClusterError(
          .notPossible, "there is no cluster in \(path); start one with: \(place.command("up"))")
      }
      return arguments[bootstrapServers]
    }
  }

  /// Options of commands that use the platform's results.
  static let platform: [OptionSpec] = [dataDirectory.spec] + ResultOptions.options

  /// Call it before anything uses the platform's topics.
  static func results(_ arguments: Arguments) throws -> ResultPlace {
    try ResultOptions.place(arguments, dataDirectory: arguments[dataDirectory])
  }

  /// All requests of this connection together must end within `--timeout`.
  static func connect(_ arguments: Arguments) async throws -> Admin {
    try await Admin.connect(to: try servers(arguments), end: .now + patience(arguments))
  }

  /// Adds to a broker's error what the user can do about it.
  @Sendable static func explain(_ error: any Error, _ arguments: Arguments) -> any Error {
    guard let error = error as? BrokerError else { return error }
    let place = place(arguments)
    // Kafka's messages end with a full stop, ours do not.
    let sentence = "\(error)".hasSuffix(".") ? "\(error)" : "\(error)."
    switch error {
    case .connectionRefused:
      guard case .directory(let path) = place else {
        return ClusterError(.environment, "\(sentence) To start a cluster of your own: \(Shell.command("up"))")
      }
      if SupervisorDirectory(path).isInUse {
        return ClusterError(.environment, "\(sentence) To see which brokers run: \(place.command("status"))")
      }
      let isThere = (try? ClusterDirectory(path).description()) != nil
      return ClusterError(
        .environment,
        """
        \(sentence) \(isThere ? "The cluster in \(path) does not run. To start it" : "There is no cluster in \(path). To start one"): \
        \(place.command("up")). To use another one: -b HOST:PORT
        """)
    case .refused(.topicAuthorizationFailed, _), .refused(.groupAuthorizationFailed, _),
      .refused(.clusterAuthorizationFailed, _), .refused(.transactionalIdAuthorizationFailed, _):
      return ClusterError(
        .notPossible,
        "\(sentence) You are not authorized to do this. An administrator can allow it: \(Shell.command("acls allow --help"))")
    case .refused(.securityDisabled, _):
      return ClusterError(
        .notPossible,
        "\(sentence) The brokers need authorizer.class.name (see docs/guides/security.md). For a secure cluster on this machine: "
          + Shell.command("up --secure"))
    case .refused(.notEnoughReplicas, _), .refused(.notEnoughReplicasAfterAppend, _):
      return ClusterError(
        .timeout,
        "\(sentence) Fewer replicas are in sync than the topic's min.insync.replicas demands. To see which brokers are "
          + "missing: \(place.command("status"))")
    case .refused(.saslAuthenticationFailed, _):
      let wrong = ClientSecurity.ofThisProcess.usesTokens ? "the brokers' log, and the credentials" : "the user and the password"
      return ClusterError(.notPossible, "\(sentence) Check \(wrong) in \(CommandConfig.file ?? "the client's properties")")
    case .refused where !error.maySoonPass: return error
    case .malformed, .unsupported, .cancelled: return error
    case .timedOut, .unreachable, .disconnected, .refused:
      // A cluster on this machine brings its own client properties.
      var hint = ""
      if error.concernsAdvertisedAddress {
        hint = "If this broker runs, its advertised.listeners must name an address that this machine can reach. "
      } else if case .refused = error {
        // The broker has answered, so the connection is not at fault.
      } else if case .servers = place, !ClientSecurity.ofThisProcess.isEncrypted {
        hint = "If it requires TLS or SASL: --command-config FILE. "
      }
      return ClusterError(.timeout, "\(sentence) \(hint)To see which brokers answer: \(place.command("status"))")
    }
  }

  /// Makes a change that needs the active controller. If no controller answers, the error says what was not done, which
  /// broker was asked, and what to do next. Example for `undone`: "topic “posts” was not created". `list` is the
  /// command that shows whether the change was made.
  static func changing<Value>(
    _ undone: String, by admin: Admin, _ arguments: Arguments, shownBy list: String = "topics list",
    _ work: () async throws(BrokerError) -> Value
  ) async throws -> Value {
    do throws(BrokerError) { return try await work() } catch {
      let limit = "within \(Text.number(arguments[timeout])) s"
      let why: String
      switch error {
      case .refused(.requestTimedOut, _), .refused(.notController, _): why = "found no active controller \(limit)"
      case .timedOut: why = "did not answer \(limit)"
      case .disconnected: why = "closed the connection without an answer"
      default: throw error
      }
      throw ClusterError(
        .timeout,
        """
        \(undone), or the answer was lost: the broker at \(admin.broker.address) \(why). A majority of the controllers \
        must run. Start the missing brokers; this shows them: \(place(arguments).command("status")). Then check whether \
        the change was made after all (\(place(arguments).command(list))), and if not, try again
        """)
    }
  }

  /// A reader for the topic in the first argument. If the topic does not exist, the error says what to do.
  static func reader(_ arguments: Arguments) async throws -> TopicReader {
    let servers = try servers(arguments)
    return try await explaining(arguments.positionals[0], arguments) { () throws(BrokerError) in
      try await TopicReader(
        arguments.positionals[0], servers: servers, clientID: "streamsocial-cli",
        patience: limits(arguments))
    }
  }

  /// A writer for the same topic.
  static func writer(_ arguments: Arguments, codec: CompressionCodec) async throws -> TopicWriter {
    let servers = try servers(arguments)
    return try await explaining(arguments.positionals[0], arguments) { () throws(BrokerError) in
      try await TopicWriter(
        arguments.positionals[0], servers: servers, clientID: "streamsocial-cli", codec: codec,
        patience: limits(arguments))
    }
  }

  /// Does `work` with a topic. If the topic does not exist, the error says what to do.
  static func explaining<Value>(
    _ name: String, _ arguments: Arguments, _ work: () async throws(BrokerError) -> Value
  ) async throws -> Value {
    do throws(BrokerError) { return try await work() } catch { throw await explained(error, topic: name, arguments) }
  }

  /// For an unknown topic, an error that suggests a similar name. Other errors stay as they are.
  static func explained(_ error: BrokerError, topic name: String, _ arguments: Arguments) async -> any Error {
    guard case .refused(code: .unknownTopicOrPartition, _) = error else { return error }
    let names = (try? await connect(arguments).topics().map(\.name)) ?? []
    if names.contains(name) { return error }
    if let near = Suggestion.closest(to: name, among: names) {
      return UnknownTopic(name: name, advice: "Did you mean \(near)?")
    }
    let place = place(arguments)
    let (all, new) = (place.command("topics list"), place.command("topics create \(Shell.word(name))"))
    return UnknownTopic(name: name, advice: "To list all topics: \(all). To create it: \(new)")
  }

  static func patience(_ arguments: Arguments) -> Duration { .seconds(arguments[timeout]) }

  private static func limits(_ arguments: Arguments) -> TopicLeaders.Patience {
    let patience = patience(arguments)
    return .init(silence: min(patience, .seconds(2)), recovery: patience)
  }
}

/// The topic does not exist. `advice` says what may help.
struct UnknownTopic: Error, CustomStringConvertible {
  var name: String
  var advice: String
  var description: String { "there is no topic “\(name)”. \(advice)" }
}
