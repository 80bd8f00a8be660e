import Primitives
import Settings

/// A node's listeners, what each is for, and where others reach them.
struct Listeners: Sendable {
  /// For clients and other brokers. Empty if the node has no broker.
  let forClients: [Endpoint]
  /// The addresses at which others reach `forClients`, in the same order.
  let advertised: [Endpoint]
  /// The one of `forClients` that brokers use for each other.
  let forBrokers: Endpoint
  /// If the node has no controller, it has no port, and only says how to connect to controllers.
  let forControllers: Endpoint
  /// Nil if `advertised.listeners` does not have it.
  let advertisedForControllers: Endpoint?

  var all: [Endpoint] { forClients + [forControllers] }

  /// Nil if it is unclear which listeners there are. Then `stated` has the reason.
  init?(_ stated: inout StatedSettings, hostName: () -> String) {
    let protocols = stated.securityProtocols()
    var bound = stated.endpoints(.listeners)
    let named = stated.endpoints(.advertisedListeners)
    guard !stated.isRefused(.listeners), !stated.isRefused(.controllerListenerNames) else { return nil }
    let controllerNames = stated.list(.controllerListenerNames).map { $0.uppercased() }
    stated.fit(&bound, controllerNames: controllerNames)
    stated.assign(protocols, to: &bound, controllerNames: controllerNames)
    stated.checkPorts(bound)
    for endpoint in named where !bound.contains(where: { $0.name == endpoint.name }) {
      stated.refuse(
        .advertisedListeners,
        "advertised.listeners has \(endpoint.name), but listeners has only \(bound.map(\.name).joined(separator: ", "))"
      )
    }
    let clients = bound.filter { !controllerNames.contains($0.name) }
    let controllers = controllerNames.compactMap { name in bound.first { $0.name == name } }
    if clients.isEmpty, stated.roles.isBroker {
      stated.refuse(.listeners, "listeners needs a listener for clients, e.g. PLAINTEXT://127.0.0.1:9092")
    }
    if controllers.isEmpty {
      stated.refuse(
        .listeners,
        "listeners needs a listener for controllers, e.g. \(controllerNames.first ?? "CONTROLLER")://127.0.0.1:9192; "
          + "its name must be in controller.listener.names")
    }
    guard let controller = controllers.first, let first = stated.roles.isBroker ? clients.first : controller else {
      return nil
    }
    for other in controllers where other != controller {
      stated.warn(.listeners, "listeners: \(other.name) is ignored; only one listener for controllers is supported")
    }
    // Kafka's default is the listener PLAINTEXT. It must not take replication away from a secure one.
    let usual = clients.first { $0.name == "PLAINTEXT" && first.securityProtocol == .plaintext }
    (forClients, forControllers) = (clients, controller)
    forBrokers = (clients.isEmpty ? nil : stated.listenerForBrokers(among: clients)) ?? usual ?? first
    advertisedForControllers = named.first { $0.name == controller.name }
    advertised = clients.map { listener in
      stated.advertised(listener, as: named.first { $0.name == listener.name }, hostName: hostName)
    }
  }

  /// Where other nodes reach the controller. A voter's entry in the settings counts most, because they use that.
  func controllerAddress(asVoter: (host: String, port: UInt16)?, hostName: () -> String) -> Endpoint {
    var endpoint = forControllers
    if let named = asVoter ?? advertisedForControllers.map({ ($0.host, $0.port) }) {
      (endpoint.host, endpoint.port) = named
    }
    if endpoint.isWildcard { endpoint.host = advertised.first { $0.name == forBrokers.name }?.host ?? hostName() }
    return endpoint
  }
}

extension StatedSettings {
  private static let map = Setting.listenerSecurityProtocolMap

  fileprivate mutating func endpoints(_ setting: Setting) -> [Endpoint] {
    var endpoints: [Endpoint] = []
    for text in list(setting) {
      guard let endpoint = Endpoint(text) else {
        refuse(setting, "\(setting): \(text) is not NAME://host:port")
        continue
      }
      if endpoints.contains(where: { $0.name == endpoint.name }) {
        refuse(setting, "\(setting): \(endpoint.name) occurs twice; every listener needs its own name")
      }
      endpoints.append(endpoint)
    }
    return endpoints
  }

  /// A node listens only for its roles. Without a controller, it gets that listener without a port.
  fileprivate mutating func fit(_ listeners: inout [Endpoint], controllerNames: [String]) {
    let roles = roles
    func isNeeded(_ listener: Endpoint) -> Bool {
      controllerNames.contains(listener.name) ? roles.isController : roles.isBroker
    }
    if isStated(.listeners), let other = listeners.first(where: { !isNeeded($0) }) {
      refuse(
        .listeners,
        "listeners has \(other.name), but process.roles does not have \(roles.isBroker ? "controller" : "broker"); "
          + "remove the listener, or add the role")
    }
    listeners = listeners.filter(isNeeded)
    if !roles.isController, let name = controllerNames.first {
      listeners.append(Endpoint(name: name, host: "localhost", port: 0))
    }
  }

  /// The stated protocols of listeners, by their names.
  fileprivate mutating func securityProtocols() -> [String: SecurityProtocol] {
    var protocols: [String: SecurityProtocol] = [:]
    for entry in SettingValue.items(text(Self.map) ?? "") where !entry.isEmpty {
      let parts = entry.split(separator: ":").map { String($0).trimmedAsInJava.uppercased() }
      guard parts.count == 2, let named = SecurityProtocol(rawValue: parts[1]) else {
        let known = SecurityProtocol.allCases.map(\.rawValue).joined(separator: ", ")
        refuse(Self.map, "\(Self.map): \(entry) must have the form NAME:PROTOCOL; the protocols are \(known)")
        continue
      }
      if let other = protocols.updateValue(named, forKey: parts[0]), other != named {
        refuse(Self.map, "\(Self.map) gives \(parts[0]) both \(other.rawValue) and \(named.rawValue); remove one")
      }
    }
    return protocols
  }

  /// A listener with the name of a protocol needs no entry. Nor does the controllers' listener, unless it would then
  /// be the open door of a node whose other listeners are secure. A secure entry that no listener has may be misspelled.
  fileprivate mutating func assign(
    _ protocols: [String: SecurityProtocol], to listeners: inout [Endpoint], controllerNames: [String]
  ) {
    guard !isRefused(Self.map) else { return }
    let chosen = listeners.map { protocols[$0.name] ?? SecurityProtocol(rawValue: $0.name) }
    let isSecure = chosen.contains { $0 != nil && $0 != .plaintext }
    let hasStray = protocols.contains { name, named in
      named != .plaintext && name != named.rawValue && !listeners.contains { $0.name == name }
    }
    for (index, listener) in listeners.enumerated() {
      listeners[index].securityProtocol = chosen[index] ?? .plaintext
      let isDoubtful = hasStray && protocols[listener.name] == nil && listeners[index].securityProtocol == .plaintext
      guard chosen[index] == nil || isDoubtful else { continue }
      let place = isStated(Self.map) ? Self.map : .listeners
      let problem = "\(Self.map) does not have \(listener.name); add \(listener.name):SSL or \(listener.name):PLAINTEXT"
      if isDoubtful || !controllerNames.contains(listener.name) || (isSecure && !listener.isLoopback) {
        refuse(place, problem)
      } else if isSecure {
        warn(place, "\(problem). It has no encryption and no authentication")
      }
    }
  }

  fileprivate mutating func checkPorts(_ listeners: [Endpoint]) {
    for (index, listener) in listeners.enumerated() where listener.port != 0 {
      let same = listeners[..<index].first {
        $0.port == listener.port && ($0.host == listener.host || $0.isWildcard || listener.isWildcard)
      }
      guard let same else { continue }
      refuse(.listeners, "listeners: \(same.name) and \(listener.name) have the same port, \(same.port); change one")
    }
  }

  /// Nil if the settings do not name one.
  fileprivate mutating func listenerForBrokers(among clients: [Endpoint]) -> Endpoint? {
    let (byName, byProtocol) = (Setting.interBrokerListenerName, Setting.securityInterBrokerProtocol)
    let names = clients.map(\.name).joined(separator: ", ")
    var candidates = clients
    if let name = text(byName) {
      candidates = clients.filter { $0.name == name.uppercased() }
      if candidates.isEmpty { refuse(byName, "\(byName)=\(name) is not one of the listeners for clients: \(names)") }
    }
    guard let wanted = text(byProtocol), !candidates.isEmpty, !isRefused(Self.map) else {
      return text(byName) == nil ? nil : candidates.first
    }
    let fitting = candidates.filter { $0.securityProtocol.rawValue == wanted }
    if fitting.isEmpty {
      let names = candidates.map(\.name).joined(separator: ", ")
      refuse(byProtocol, "\(byProtocol)=\(wanted): none of the listeners for brokers (\(names)) has this protocol")
    }
    return fitting.first { $0.name == wanted } ?? fitting.first
  }

  /// The address that clients get for a listener. `named` is its entry in `advertised.listeners`.
  fileprivate mutating func advertised(_ listener: Endpoint, as named: Endpoint?, hostName: () -> String) -> Endpoint {
    let setting = Setting.advertisedListeners
    var endpoint = named ?? listener
    endpoint.securityProtocol = listener.securityProtocol
    let place = isStated(setting) ? setting : .listeners
    let example = "e.g. \(setting)=\(listener.name)://broker-1.example.com:\(listener.port == 0 ? 9092 : listener.port)"
    if endpoint.host.isEmpty {
      endpoint.host = hostName()
      if endpoint.isLoopback {
        warn(place, "\(listener.name) is advertised as \(endpoint.host), which other machines cannot reach; \(example)")
      }
    } else if endpoint.isWildcard, named != nil || !isRefused(setting) {
      refuse(
        place,
        "\(listener.name) would be advertised as \(endpoint.host); name the address that clients reach, \(example)")
    }
    if named == nil, text(setting) != nil, !endpoint.isWildcard {
      warn(setting, "\(setting) does not have \(listener.name), so clients are sent to \(endpoint.host) there")
    }
    if endpoint.port == 0 || listener.port == 0 {
      refuse(listener.port == 0 ? .listeners : place, "\(listener.name) has port 0; choose a port that clients reach")
    }
    return endpoint
  }
}
