import KafkaClient

/// The `server.properties` of a node that joins a cluster: those of a running broker, with this node's own identity,
/// addresses and files.
package struct JoinedSettings {
  /// What the other broker has in its file. The value of a secret is nil.
  package var model: [String: String?]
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
  /// The administrator who adds the node, if the other brokers may know the password only from their files.
  package var fileUser: (mechanism: String, user: String, password: String)?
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

  private func list(_ name: String) -> [String] {
    (model[name] ?? nil)?.split(separator: ",").map { $0.filter { $0 != " " } } ?? []
  }

  package var controllerListener: String { list("controller.listener.names").first?.uppercased() ?? "CONTROLLER" }

  /// The other broker's listeners for clients and brokers, and then the one for controllers.
  private var listeners: [(name: String, host: String, port: Int)] {
    let all = list("listeners").compactMap { text -> (name: String, host: String, port: Int)? in
      guard let split = text.firstRange(of: "://"),
        let (host, port) = text[split.upperBound...].hostAndNumber(UInt16.self)
      else { return nil }
      return (text[..<split.lowerBound].uppercased(), host, Int(port))
    }
    let own = all.first { $0.name == controllerListener }
    return all.filter { $0.name != controllerListener }
      + [own ?? (controllerListener, all.first?.host ?? "", Int(controllers.first?.port ?? 9102))]
  }

  private func securityProtocol(of listener: String) -> String {
    let entry = list("listener.security.protocol.map").first { $0.uppercased().hasPrefix(listener + ":") }
    return entry.map { $0.dropFirst(listener.count + 1).uppercased() } ?? listener
  }

  /// Whether the node needs a certificate that the overrides do not name.
  package var needsCertificate: Bool {
    listeners.contains { securityProtocol(of: $0.name).hasSuffix("SSL") }
      && !overrides.contains { $0.name.contains("ssl.keystore.") }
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
      ["", "0.0.0.0", "::", "localhost", "::1"].contains(other) || other.hasPrefix("127.") ? other : host
    }
    let named = own.filter { !$0.name.isEmpty }
    return [
      ("listeners", named.map { "\($0.name)://\(address(bound($0.host), $0.port))" }.joined(separator: ",")),
      ("advertised.listeners", named.map { "\($0.name)://\(address(host, $0.port))" }.joined(separator: ",")),
    ] + own.filter(\.name.isEmpty).map { ("streamsocial.metrics.listener", address(bound($0.host), $0.port)) }
  }

  /// Brokers do not reveal their secrets. A listener that only clients use can do with the administrator's login.
  private func login(_ name: String) throws(ClusterError) -> String {
    let forBrokers = list("inter.broker.listener.name").first?.uppercased() ?? listeners[0].name
    let isOfNodes = [forBrokers, controllerListener].contains { listener in
      securityProtocol(of: listener).hasPrefix("SASL")
        && (!name.hasPrefix("listener.name.") || name.hasPrefix("listener.name.\(listener.lowercased())."))
    }
    guard name.hasSuffix("sasl.jaas.config"), !isOfNodes else {
      throw ClusterError(
        .notPossible,
        "the brokers keep \(name) secret. Take it from one of their files, and add: --broker-property '\(name)=…'")
    }
    let mechanism = name.split(separator: ".").dropLast(3).dropFirst(3).last?.uppercased() ?? fileUser?.mechanism
    let module = mechanism == "PLAIN" ? ClusterSecurity.module : ClusterSecurity.scramModule
    guard let fileUser, fileUser.mechanism == mechanism else { return "\(module) required;" }
    let password = fileUser.password.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
    return "\(module) required user_\(fileUser.user)=\"\(password)\";"
  }
}
