import ClusterConnection
import KafkaClient

/// The `server.properties` of a node that joins a cluster: those of a running broker, with this node's own identity,
/// addresses and files.
package struct JoinedSettings {
  /// What the other broker has in its file. The value of a secret is nil.
  package var model: [String: String?]
  /// The files of all running brokers, that of `model` first.
  package var files: [BrokerFile] = []
  package var clusterID = ""
  package var id: Int32 = 0
  package var roles = LocalNode.Roles.broker
  package var rack: String?
  /// The name or address by which the others reach this machine.
  package var host = "127.0.0.1"
  /// The first of its ports, which follow one another. Nil for those of the other broker, if they are free.
  package var firstPort: Int?
  package var directory = ""
  package var controllers: [ServerAddress] = []
  /// `controller.quorum.voters`, while the cluster has fixed voters. Apache Kafka's brokers need it then.
  package var fixedVoters: String?
  /// The login of whoever adds the node.
  package var administrator: (mechanism: String, user: String, password: String)?
  /// The operator's own files. They are used where they are, so that they can be renewed there.
  package var givenFiles: (certificate: String, authority: String)?
  /// These win over everything else.
  package var overrides: [BrokerProperty] = []
  var isTaken: (Int) -> Bool = Ports.isTaken

  /// The settings whose defaults are needed, too.
  package static let needed: Set = ["listeners", "controller.listener.names"]
  private static let ofEachNode: Set = [
    "node.id", "broker.id", "process.roles", "broker.rack", "cluster.id", "listeners", "advertised.listeners",
    "log.dir",
    "log.dirs", "controller.quorum.voters", "controller.quorum.bootstrap.servers", "streamsocial.metrics.listener",
  ]

  package init(model: [String: String?]) { self.model = model }

  func givenValue(_ name: String) -> String? { overrides.last { $0.name == name }?.value }

  func list(_ name: String) -> [String] {
    (model[name] ?? nil)?.split(separator: ",").map { $0.filter { $0 != " " } } ?? []
  }

  package var controllerListener: String { list("controller.listener.names").first?.uppercased() ?? "CONTROLLER" }

  func endpoints(_ setting: String) -> [(name: String, host: String, port: Int)] {
    list(setting).compactMap { text -> (name: String, host: String, port: Int)? in
      guard let split = text.firstRange(of: "://"),
        let (host, port) = text[split.upperBound...].hostAndNumber(UInt16.self)
      else { return nil }
      return (text[..<split.lowerBound].uppercased(), host, Int(port))
    }
  }

  /// The other broker's listeners for clients and brokers, and then the one for controllers.
  var listeners: [(name: String, host: String, port: Int)] {
    let all = endpoints("listeners")
    let own = all.first { $0.name == controllerListener }
    return all.filter { $0.name != controllerListener }
      + [own ?? (controllerListener, all.first?.host ?? "", Int(controllers.first?.port ?? 9102))]
  }

  func securityProtocol(of listener: String) -> String {
    let entry = list("listener.security.protocol.map").first { $0.uppercased().hasPrefix(listener + ":") }
    return entry.map { $0.dropFirst(listener.count + 1).uppercased() } ?? listener
  }

  /// Whether the node needs a certificate that the overrides do not name.
  package var needsCertificate: Bool {
    listeners.contains { listener in
      let names = ["ssl.keystore.", "listener.name.\(listener.name.lowercased()).ssl.keystore."]
      return securityProtocol(of: listener.name).hasSuffix("SSL")
        && !overrides.contains { names.contains(where: $0.name.hasPrefix) }
    }
  }

  package var certificateFile: String { givenFiles?.certificate ?? "\(directory)/node.pem" }
  package var authorityFile: String { givenFiles?.authority ?? "\(directory)/authority.pem" }

  /// Throws if a secret is missing, or if the node could not work with what the operator has chosen.
  package func text() throws(ClusterError) -> String {
    if ["0.0.0.0", "::"].contains(host) {
      throw ClusterError(.notPossible, "others cannot connect to \(host). Give --host this machine's name or address")
    }
    if let fixed = overrides.first(where: { ["node.id", "broker.id"].contains($0.name) }) {
      throw ClusterError(.notPossible, "\(fixed.name) must be the id that the cluster reserves. Use --node-id")
    }
    try checkAccess()
    var lines = [
      ("process.roles", roles.rawValue), ("node.id", "\(id)"), ("cluster.id", clusterID),
      ("log.dirs", "\(directory)/data"),
      ("controller.quorum.bootstrap.servers", controllers.map(\.description).joined(separator: ",")),
    ]
    if let rack { lines.append(("broker.rack", rack)) }
    if let fixedVoters, roles == .broker { lines.append(("controller.quorum.voters", fixedVoters)) }
    lines += try addresses()
    if needsCertificate {
      lines += [("ssl.keystore.type", "PEM"), ("ssl.keystore.location", certificateFile)]
      lines += [("ssl.truststore.type", "PEM"), ("ssl.truststore.location", authorityFile)]
    }
    let absent = roles.hasBroker ? [] : listeners.dropLast().map { "listener.name.\($0.name.lowercased())." }
    for (name, value) in model.sorted(by: { $0.key < $1.key }) where !Self.ofEachNode.contains(name) {
      let isStore = ["ssl.keystore.", "ssl.truststore.", "ssl.key."].contains { name.contains($0) }
      guard !isStore, !absent.contains(where: name.hasPrefix), !overrides.contains(where: { $0.name == name }) else {
        continue
      }
      if let value { lines.append((name, value)) } else { lines.append((name, try login(name))) }
    }
    if !superUsers.others.isEmpty { lines.append(("super.users", superUsers.common.joined(separator: ";"))) }
    return CommonProperties.text(lines.map { BrokerProperty($0, $1) } + overrides)
  }

  private func addresses() throws(ClusterError) -> [(String, String)] {
    let metrics = (model["streamsocial.metrics.listener"] ?? nil)?.hostAndNumber(UInt16.self)
    var own = listeners.filter { $0.name == controllerListener ? roles.hasController : roles.hasBroker }
    if let metrics { own.append(("", metrics.0, Int(metrics.1))) }
    // On a machine that has other nodes, each id gets other ports, even if two nodes join at once.
    if firstPort != nil || own.contains(where: { isTaken($0.port) }) {
      var next = firstPort ?? 1024 + ((listeners.first?.port ?? 0) + 8 * Int(id)) % 60_000
      for index in own.indices {
        while firstPort == nil, next < 65_535, isTaken(next) { next += 1 }
        guard firstPort == nil || !isTaken(next) else {
          throw ClusterError(.environment, "port \(next) is taken by \(PortOwner.text(next)). Choose another --port")
        }
        own[index].port = next
        next += 1
      }
    }
    func address(_ host: String, _ port: Int) -> String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
    // A listener for all addresses, or for loopback, stays that.
    func bound(_ other: String) -> String {
      if OwnAddress.isLoopback(other) { return host.hasPrefix("127.") ? host : other }
      return ["", "0.0.0.0", "::"].contains(other) ? other : host
    }
    let named = own.filter { !$0.name.isEmpty }
    return [
      ("listeners", named.map { "\($0.name)://\(address(bound($0.host), $0.port))" }.joined(separator: ",")),
      ("advertised.listeners", named.map { "\($0.name)://\(address(host, $0.port))" }.joined(separator: ",")),
    ] + own.filter(\.name.isEmpty).map { ("streamsocial.metrics.listener", address(bound($0.host), $0.port)) }
  }
}
