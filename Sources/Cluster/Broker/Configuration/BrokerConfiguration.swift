import Primitives
import Security
import Settings

/// Why a node cannot start with its configuration: the line, the setting, and what to do.
public struct ConfigurationError: Error, CustomStringConvertible, Sendable {
  public let description: String
  package init(_ description: String) { self.description = description }
}

/// An endpoint as in `listeners`: `NAME://host:port`.
package struct Endpoint: Equatable, Sendable {
  package var name: String
  package var host: String
  package var port: UInt16
  package var securityProtocol = SecurityProtocol.plaintext
}

/// A voter as in `controller.quorum.voters`: `id@host:port`.
struct QuorumVoter: Equatable, Sendable {
  var id: BrokerID
  var host: String
  var port: UInt16
}

/// A node's settings under Kafka's names, checked.
public struct BrokerConfiguration: Sendable {
  /// The values in the file, by name. All are valid. Settings that are not here have their defaults.
  private(set) var values: [String: String] = [:]
  /// One sentence for each setting that has no effect, or another value than the file says.
  public private(set) var warnings: [String] = []

  public private(set) var nodeID = BrokerID.none
  private(set) var clusterID: String?
  private(set) var isBroker = true
  private(set) var isController = true
  /// The listeners for clients and other brokers. There is at least one.
  package private(set) var clientListeners: [Endpoint] = []
  /// The addresses at which others reach `clientListeners`, in the same order.
  private(set) var advertisedListeners: [Endpoint] = []
  /// The one of `clientListeners` that brokers use for each other.
  private(set) var interBrokerListener = Endpoint(name: "", host: "", port: 0)
  package private(set) var controllerListener = Endpoint(name: "", host: "", port: 0)
  /// The address of `/metrics` and `/health`. Nil if they are not served.
  package private(set) var metricsListener: (host: String, port: UInt16)?
  private(set) var nodeNames: NodeNames?
  private(set) var voters: [QuorumVoter] = []
  /// Nil if everybody may do everything.
  private(set) var authorizer: Authorizer?
  package private(set) var logDirectory = ""

  /// Reads `server.properties`; `file` is its name for messages.
  public init(parsing text: String, file: String) throws(ConfigurationError) {
    try self.init(PropertiesFile(text, name: file), file: file, placeholders: .none)
  }

  /// Takes the entries of `server.properties` and of `--override`, and replaces their placeholders.
  package init(
    _ properties: PropertiesFile, file: String, placeholders: PlaceholderSources
  ) throws(ConfigurationError) {
    let entries: [PropertiesFile.Entry]
    do { entries = try properties.settings(from: placeholders) { ListenerSettings.setting($0) != nil } } catch {
      throw ConfigurationError(error.description)
    }
    for entry in entries {
      let place = "\(entry.place): \(entry.key)"
      guard let setting = ListenerSettings.setting(entry.key) else {
        warnings.append("\(place) is not supported; ignored")
        continue
      }
      values[entry.key] = entry.value
      if let problem = setting.problem(with: entry.value) {
        guard let nearest = setting.usable(entry.value)?.description else {
          throw ConfigurationError("\(entry.place): \(problem)")
        }
        values[entry.key] = nearest
        warnings.append("\(entry.place): \(problem); \(nearest) is used instead")
      }
      if let reason = setting.withoutEffect {
        warnings.append("\(place) has no effect here: \(reason)")
      }
    }
    do { try interpret() } catch { throw ConfigurationError("\(file): \(error.description)") }
  }

  // MARK: Values

  /// The file's value or the default, with the setting's type and in its range. Nil if there is neither.
  func value(_ name: String) -> SettingValue? {
    let setting = BrokerSettings.table[name]
    invariant(setting != nil, "\(name) is not in the table of settings")
    return setting.flatMap { setting in values[name].flatMap(setting.usable) ?? setting.standardValue }
  }

  func string(_ name: String) -> String? { value(name)?.description }
  /// The value of a setting for one listener: its own value, or the one for all listeners.
  func value(_ name: String, of listener: Endpoint) -> SettingValue? {
    let own = values[ListenerSettings.name(name, of: listener.name)]
    return own.flatMap { BrokerSettings.table[name]?.usable($0) } ?? value(name)
  }
  /// The users that a listener accepts for a mechanism, and this node's own login there.
  func loginModule(_ mechanism: String, of listener: Endpoint) -> String? {
    values[ListenerSettings.name("\(mechanism.lowercased()).sasl.jaas.config", of: listener.name)]
      ?? value("sasl.jaas.config", of: listener)?.description
  }
  func integer(_ name: String) -> Int { Int(value(name)?.number ?? 0) }
  func flag(_ name: String) -> Bool { value(name)?.flag ?? false }
  func list(_ name: String) -> [String] { value(name)?.list ?? [] }

  /// A setting in milliseconds, limited to a century. So sums and small multiples of it fit a `TimeSpan`.
  func span(_ name: String) -> TimeSpan { .milliseconds(min(Int64(integer(name)), Self.century)) }
  /// A setting in seconds, with the same limit.
  func seconds(_ name: String) -> TimeSpan { .milliseconds(min(Int64(integer(name)), Self.century / 1000) * 1000) }
  private static let century: Int64 = 3_155_760_000_000

  public var logLevel: LogLevel { LogLevel(string("log.level") ?? "info") ?? .info }

  // MARK: Checks

  private mutating func interpret() throws(ConfigurationError) {
    guard let id = (values["node.id"] ?? values["broker.id"]).flatMap({ Int32($0) }), id >= 0 else {
      throw ConfigurationError("node.id is missing; give every node its own number, e.g. node.id=1")
    }
    nodeID = BrokerID(id)
    let roles = list("process.roles")
    isBroker = roles.contains("broker")
    isController = roles.contains("controller")
    guard isBroker, isController else {
      throw ConfigurationError("process.roles must be broker,controller; nodes with one role are not supported yet")
    }
    clusterID = values["cluster.id"]
    if let directory = values["log.dirs"] ?? values["log.dir"] {
      guard !directory.contains(",") else {
        throw ConfigurationError("log.dirs names several directories, but only one is supported")
      }
      logDirectory = directory
    } else {
      throw ConfigurationError("log.dirs is missing; name the directory for this node's data")
    }
    try interpretListeners()
    try interpretVoters()
    try interpretAuthorizer()
    if let text = values["streamsocial.metrics.listener"], !text.isEmpty {
      guard let address = Self.hostAndPort(text) else {
        throw ConfigurationError("streamsocial.metrics.listener=\(text) is not host:port, e.g. 127.0.0.1:9404")
      }
      metricsListener = address
    }
    let session = integer("broker.session.timeout.ms")
    let heartbeat = integer("broker.heartbeat.interval.ms")
    guard heartbeat > 0, session > heartbeat else {
      throw ConfigurationError(
        "broker.session.timeout.ms=\(session) must be longer than broker.heartbeat.interval.ms=\(heartbeat)")
    }
    // Kafka refuses this. A write may wait this long, and then the follower would not count as in sync.
    let (wait, lag) = (integer("replica.fetch.wait.max.ms"), integer("replica.lag.time.max.ms"))
    if values["replica.fetch.wait.max.ms"] != nil, wait > lag {
      values["replica.fetch.wait.max.ms"] = "\(lag)"
      warnings.append("replica.fetch.wait.max.ms=\(wait) is more than replica.lag.time.max.ms; \(lag) is used instead")
    }
    let (shortest, longest) = (integer("group.min.session.timeout.ms"), integer("group.max.session.timeout.ms"))
    guard shortest <= longest else {
      throw ConfigurationError(
        "group.min.session.timeout.ms=\(shortest) must not be more than group.max.session.timeout.ms=\(longest)")
    }
  }

  private mutating func interpretListeners() throws(ConfigurationError) {
    let protocols = try securityProtocols()
    let controllerNames = list("controller.listener.names")
    var controller: Endpoint?
    for text in list("listeners") {
      var endpoint = try Self.endpoint(text, setting: "listeners")
      let isForControllers = controllerNames.contains(endpoint.name)
      guard let chosen = protocols[endpoint.name] ?? (isForControllers ? .plaintext : nil) else {
        throw ConfigurationError(
          "listener.security.protocol.map does not have \(endpoint.name); add e.g. \(endpoint.name):SSL")
      }
      endpoint.securityProtocol = chosen
      if clientListeners.contains(where: { $0.name == endpoint.name }) || controller?.name == endpoint.name {
        throw ConfigurationError("listeners: \(endpoint.name) occurs twice; every listener needs its own name")
      }
      if !isForControllers {
        clientListeners.append(endpoint)
      } else if controller == nil {
        controller = endpoint
      } else {
        warnings.append("listeners: \(text) is ignored; only one listener for controllers is supported")
      }
    }
    guard let client = clientListeners.first else {
      throw ConfigurationError("listeners needs a listener for clients, e.g. PLAINTEXT://127.0.0.1:9092")
    }
    guard let controller else {
      throw ConfigurationError(
        "listeners needs a listener for controllers, e.g. \(controllerNames.first ?? "CONTROLLER")://127.0.0.1:9192; "
          + "its name must be in controller.listener.names")
    }
    controllerListener = controller
    interBrokerListener = try listenerForBrokers() ?? client
    try interpretNodeNames()
    warnOfOpenListeners()
    try interpretAdvertisedListeners()
  }

  /// Warns of listeners that everybody on the network can use without authentication.
  private mutating func warnOfOpenListeners() {
    for listener in clientListeners + [controllerListener] {
      let isLoopback = ["localhost", "::1"].contains(listener.host) || listener.host.hasPrefix("127.")
      let asksForCertificate = value("ssl.client.auth", of: listener)?.text == "required"
      let knowsClients =
        listener.securityProtocol.usesSASL || (listener.securityProtocol == .ssl && asksForCertificate)
      guard !isLoopback, !knowsClients else { continue }
      warnings.append(
        "ANYBODY who reaches \(listener.name) on port \(listener.port) can read, write and delete everything: "
          + "it accepts connections from the network without authentication. See docs/security.md")
    }
  }

  private mutating func interpretNodeNames() throws(ConfigurationError) {
    guard let template = string("streamsocial.node.principal") else { return }
    guard let names = NodeNames(template) else {
      throw ConfigurationError(
        "streamsocial.node.principal=\(template) needs {id} in place of a node's id, e.g. User:CN=node-{id}")
    }
    for listener in [controllerListener, interBrokerListener] where listener.securityProtocol == .plaintext {
      throw ConfigurationError(
        "streamsocial.node.principal needs authentication, but \(listener.name) has none; use SSL or SASL_SSL")
    }
    nodeNames = names
  }

  /// The protocols of listeners, by their names. A listener with the name of a protocol needs no entry.
  private func securityProtocols() throws(ConfigurationError) -> [String: SecurityProtocol] {
    var protocols = Dictionary(uniqueKeysWithValues: SecurityProtocol.allCases.map { ($0.rawValue, $0) })
    for entry in list("listener.security.protocol.map") {
      let parts = entry.split(separator: ":")
      guard parts.count == 2, let named = SecurityProtocol(rawValue: String(parts[1])) else {
        throw ConfigurationError(
          "listener.security.protocol.map: \(entry) must have the form NAME:PROTOCOL; the protocols are "
            + SecurityProtocol.allCases.map(\.rawValue).joined(separator: ", "))
      }
      protocols[String(parts[0])] = named
    }
    return protocols
  }

  /// Nil if the file does not name one.
  private func listenerForBrokers() throws(ConfigurationError) -> Endpoint? {
    let names = clientListeners.map(\.name).joined(separator: ", ")
    if let name = values["inter.broker.listener.name"] {
      if let listener = clientListeners.first(where: { $0.name == name }) { return listener }
      throw ConfigurationError("inter.broker.listener.name=\(name) is not one of the listeners for clients: \(names)")
    }
    guard let name = values["security.inter.broker.protocol"] else { return nil }
    if let listener = clientListeners.first(where: { $0.securityProtocol.rawValue == name }) { return listener }
    throw ConfigurationError("security.inter.broker.protocol=\(name): none of the listeners \(names) has this protocol")
  }

  private mutating func interpretAdvertisedListeners() throws(ConfigurationError) {
    var advertised: [String: Endpoint] = [:]
    for text in list("advertised.listeners") {
      let endpoint = try Self.endpoint(text, setting: "advertised.listeners")
      guard endpoint.host != "0.0.0.0" else {
        throw ConfigurationError("advertised.listeners must not be 0.0.0.0; name the address that clients reach")
      }
      advertised[endpoint.name] = endpoint
    }
    for listener in clientListeners {
      var endpoint = advertised[listener.name] ?? listener
      if endpoint.host == "0.0.0.0" {
        throw ConfigurationError(
          "advertised.listeners does not have \(listener.name), which listens on all addresses; "
            + "name the address that clients reach, e.g. \(listener.name)://broker-1.example.com:\(listener.port)")
      }
      if endpoint.host.isEmpty { endpoint.host = "127.0.0.1" }
      endpoint.securityProtocol = listener.securityProtocol
      advertisedListeners.append(endpoint)
    }
  }

  private mutating func interpretVoters() throws(ConfigurationError) {
    let texts = list("controller.quorum.voters")
    guard !texts.isEmpty else {
      throw ConfigurationError(
        "controller.quorum.voters is missing, e.g. 1@127.0.0.1:9192,2@127.0.0.1:9193,3@127.0.0.1:9194")
    }
    for text in texts {
      let parts = text.split(separator: "@", maxSplits: 1)
      guard parts.count == 2, let id = Int32(parts[0]), let address = Self.hostAndPort(String(parts[1])) else {
        throw ConfigurationError("controller.quorum.voters: \(text) is not id@host:port")
      }
      if voters.contains(where: { $0.id.rawValue == id }) {
        throw ConfigurationError("controller.quorum.voters: id \(id) occurs twice")
      }
      voters.append(QuorumVoter(id: BrokerID(id), host: address.host, port: address.port))
    }
    guard voters.contains(where: { $0.id == nodeID }) else {
      throw ConfigurationError("controller.quorum.voters does not have node.id=\(nodeID), which is a controller")
    }
  }

  private mutating func interpretAuthorizer() throws(ConfigurationError) {
    guard let name = string("authorizer.class.name"), !name.isEmpty else {
      if values["super.users"] != nil {
        warnings.append("super.users has no effect without authorizer.class.name=\(AccessControl.standardAuthorizer)")
      }
      return
    }
    guard name == AccessControl.standardAuthorizer else {
      throw ConfigurationError(
        "authorizer.class.name=\(name) is not supported; use \(AccessControl.standardAuthorizer)")
    }
    guard let superUsers = Principal.list(string("super.users") ?? "") else {
      throw ConfigurationError(
        "super.users=\(string("super.users") ?? "") must name principals between semicolons, e.g. User:admin;User:CN=node1"
      )
    }
    authorizer = Authorizer(
      superUsers: Set(superUsers), allowsEveryoneWithoutAcl: flag("allow.everyone.if.no.acl.found"))
  }

  private static func endpoint(_ text: String, setting: String) throws(ConfigurationError) -> Endpoint {
    guard let separator = text.firstRange(of: "://"),
      let address = hostAndPort(String(text[separator.upperBound...]))
    else { throw ConfigurationError("\(setting): \(text) is not NAME://host:port") }
    return Endpoint(name: String(text[..<separator.lowerBound]), host: address.host, port: address.port)
  }

  private static func hostAndPort(_ text: String) -> (host: String, port: UInt16)? {
    text.hostAndNumber(UInt16.self).map { ($0.host, $0.number) }
  }
}
