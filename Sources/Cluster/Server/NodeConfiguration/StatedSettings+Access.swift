import Primitives
import Security
import Settings

/// Who may connect, and what they may do.
extension StatedSettings {
  /// Nil if everybody may do everything.
  mutating func authorizer() -> Authorizer? {
    let (setting, standard) = (Setting.authorizerClassName, BrokerConfiguration.standardAuthorizer)
    guard let name = text(setting) else {
      if isStated(.superUsers) {
        warn(.superUsers, "super.users has no effect without \(setting)=\(standard)")
      }
      return nil
    }
    if name != standard { refuse(setting, "\(setting)=\(name) is not supported; use \(standard)") }
    let names = text(.superUsers) ?? ""
    guard let superUsers = Principal.list(names) else {
      refuse(
        .superUsers, "super.users=\(names) must name principals between semicolons, e.g. User:admin;User:CN=node1")
      return nil
    }
    for principal in superUsers where principal.type != Principal.userType {
      warn(.superUsers, "\(principal) in super.users matches nobody; a user's name must follow `User:`")
    }
    return Authorizer(
      superUsers: Set(superUsers), allowsEveryoneWithoutAcl: value(.allowEveryoneIfNoACLFound)?.flag == true)
  }

  /// Nil if any client may act as a node.
  mutating func nodeNames(_ listeners: Listeners?) -> NodeNames? {
    let setting = Setting.streamsocialNodePrincipal
    guard let template = text(setting), let listeners else { return nil }
    for listener in [listeners.forControllers, listeners.forBrokers] where listener.securityProtocol == .plaintext {
      refuse(setting, "\(setting) needs authentication, but \(listener.name) has none; use SSL or SASL_SSL")
    }
    let names = NodeNames(template)
    if names == nil {
      refuse(setting, "\(setting)=\(template) needs {id} in place of a node's id, e.g. User:CN=node-{id}")
    }
    return names
  }

  /// Nil if metrics are not served.
  mutating func metricsListener() -> (host: String, port: UInt16)? {
    let setting = Setting.streamsocialMetricsListener
    guard let text = text(setting) else { return nil }
    let address = Endpoint.address(text)
    if address == nil { refuse(setting, "\(setting)=\(text) is not host:port, e.g. 127.0.0.1:9404") }
    return address
  }

  mutating func checkConnectionLimits() {
    let setting = Setting.maxConnectionsPerIPOverrides
    let overrides = BrokerConfiguration.connectionLimits(text(setting) ?? "")
    if overrides?.keys.allSatisfy({ InternetAddress($0) != nil }) != true {
      refuse(setting, "\(setting) must be address:limit,address:limit, with IP addresses and no host names")
    } else if let conflict = BrokerSettings.conflict(values), !isRefused(setting) {
      refuse(.maxConnectionsPerIP, conflict)
    }
    for limit in [Setting.maxConnections, .maxConnectionCreationRate] where integer(limit) == 0 {
      refuse(limit, "\(limit) must be at least 1")
    }
  }

  mutating func checkSecurity(_ listeners: Listeners?) {
    guard let listeners = listeners?.all else { return }
    for entry in entries where entry.key.hasPrefix("listener.name.") && values[entry.key] != nil {
      checkListener(in: entry.key, listeners)
    }
    for listener in listeners {
      if listener.securityProtocol.usesSASL { checkLogins(of: listener) }
      if listener.securityProtocol.isEncrypted { checkCertificateRules(of: listener) }
      let asksForCertificate = value(.sslClientAuth, of: listener)?.text == "required"
      let knowsClients = listener.securityProtocol.usesSASL || (listener.securityProtocol == .ssl && asksForCertificate)
      if !listener.isLoopback, !knowsClients { checkAnonymousAccess(to: listener) }
    }
    if isStated(.listeners), !isOperators(Setting.listeners.name), listeners.allSatisfy(\.isLoopback) {
      warn(
        .listeners,
        "only clients inside this container or machine can connect. To serve all others without authentication, set "
          + "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092, with the address that they use")
    }
  }

  /// PLAINTEXT says that a listener is open. SSL does not, so that needs another line.
  private mutating func checkAnonymousAccess(to listener: Endpoint) {
    let problem = "ANYBODY who reaches \(listener.name) on port \(listener.port) can read, write and delete everything"
    let isDeliberate = isStated(.authorizerClassName) || isOperators(name(.sslClientAuth, of: listener))
    guard listener.securityProtocol == .plaintext || isDeliberate else {
      let line = ListenerSettings.name(Setting.sslClientAuth.name, of: listener.name)
      return refuse(
        .listeners,
        "\(problem), because TLS alone does not authenticate clients. Use SASL_SSL, or set \(line)=required. "
          + "To accept that, set: \(line)=none")
    }
    warn(
      .listeners,
      "\(problem): it accepts connections from the network without authentication. See docs/guides/security.md")
  }

  /// A setting for one listener has no effect if it does not name the listener, and the mechanism, exactly.
  private mutating func checkListener(in name: String, _ listeners: [Endpoint]) {
    guard let setting = ListenerSettings.setting(name)?.name else { return }
    let mechanisms =
      ListenerSettings.isOfMechanisms(setting) ? SaslMechanism.all.map { "\($0.name.lowercased())." } : []
    let foreign = mechanisms.isEmpty ? [] : ["gssapi."]
    func names(_ listeners: [Endpoint], _ mechanisms: [String]) -> [String] {
      listeners.flatMap { listener in mechanisms.map { ListenerSettings.name($0 + setting, of: listener.name) } }
    }
    let valid = names(listeners, [""] + mechanisms)
    if valid.contains(name) { return }
    let concerned = listeners.filter {
      setting.hasPrefix("ssl.") ? $0.securityProtocol.isEncrypted : $0.securityProtocol.usesSASL
    }
    guard !concerned.isEmpty, !names(listeners, foreign).contains(name) else {
      return warn(line: name, "\(name) applies to no listener; ignored")
    }
    let words = name.lowercased().split { !$0.isLetter && !$0.isNumber }
    let meant = valid.first { $0.split { !$0.isLetter && !$0.isNumber } == words }
    let possible = meant.map { [$0] } ?? names(concerned, setting == Setting.saslJaasConfig.name ? mechanisms : [""])
    refuse(line: name, "\(name) applies to no listener; write \(possible.joined(separator: " or "))")
  }

  private mutating func checkCertificateRules(of listener: Endpoint) {
    let rules = name(.sslPrincipalMappingRules, of: listener)
    if let text = values[rules], !isRefused(line: rules) {
      do { _ = try PrincipalMapping(text) } catch { refuse(line: rules, "\(rules): \(error)") }
    }
    // Any other word would turn the check of host names off.
    let check = name(.sslEndpointIdentificationAlgorithm, of: listener)
    if let text = values[check], !["", "https"].contains(text.lowercased()), !isRefused(line: check) {
      refuse(line: check, "\(check) must be https, or empty to accept certificates of any host")
    }
  }
}

extension BrokerConfiguration {
  /// The only authorizer that is supported, by Kafka's name.
  static let standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

  /// Parses `address:limit,address:limit`. Nil if the text is invalid. An IPv6 address may be in brackets.
  package static func connectionLimits(_ text: String) -> [String: Int]? {
    var result: [String: Int] = [:]
    for part in text.split(separator: ",") {
      guard let (address, limit) = part.filter({ !$0.isWhitespace }).hostAndNumber(Int32.self), limit >= 0,
        !address.isEmpty
      else { return nil }
      let known = InternetAddress(address.lowercased() == "localhost" ? "127.0.0.1" : address)
      result[known?.description ?? address] = Int(limit)
    }
    return result
  }
}
