import CommandLineTool
import KafkaClient
import Primitives
import Security
import Wire

/// A new broker soon leads partitions, so every client must be able to use it. And it must not let anybody in whom the
/// other brokers keep out.
extension JoinedSettings {
  /// Settings that decide who may do what, and that cannot be merged.
  private static let rules = [
    "authorizer.class.name", "allow.everyone.if.no.acl.found", "sasl.enabled.mechanisms", "ssl.client.auth",
    "sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.expected.audience",
    "sasl.oauthbearer.sub.claim.name",
  ]

  /// Throws if the node would lock clients out, or let others in.
  func checkAccess() throws(ClusterError) {
    for name in Set(files.flatMap(\.settings.keys)).sorted()
    where Self.rules.contains(where: name.hasSuffix) && givenValue(name) == nil && Set(values(of: name)).count > 1 {
      throw Self.missing(name, "the brokers have different values of \(name). Choose one")
    }
    guard roles.hasBroker else { return }
    try checkAddresses()
    try checkStores()
    for given in overrides where given.name.hasSuffix("sasl.jaas.config") { try checkUsers(given) }
  }

  static func missing(_ name: String, _ reason: String) -> ClusterError {
    ClusterError(.notPossible, "\(reason), and add: --broker-property '\(name)=…'")
  }

  private func values(of name: String) -> [String?] { files.map { $0.settings[name] ?? nil } }

  private func checkAddresses() throws(ClusterError) {
    let name = "advertised.listeners"
    let hosts = endpoints(name).filter { $0.name != controllerListener }.map { ClusterReport.machine(ofHost: $0.host) }
    guard Set(hosts).count > 1, givenValue(name) == nil else { return }
    throw Self.missing(
      name, "clients reach the brokers by several hosts (\(list(name).joined(separator: ","))). Choose this node's")
  }

  /// The node gets one certificate and one CA. That is not enough if the listeners differ in them.
  private func checkStores() throws(ClusterError) {
    for store in ["ssl.keystore.", "ssl.truststore."] {
      let names = model.keys.filter { name in
        ["location", "key", "certificates"].contains { name.hasSuffix(store + $0) }
      }.sorted()
      // The value of a secret is unknown, so it differs from all others.
      guard Set(names.map { (model[$0] ?? nil) ?? $0 }).count > 1 else { continue }
      for name in names where name.hasPrefix("listener.name.") {
        let prefix = name.split(separator: ".").prefix(3).joined(separator: ".") + "." + store
        guard !overrides.contains(where: { $0.name.hasPrefix(prefix) }) else { continue }
        throw Self.missing(
          name, "a listener of the brokers has certificates of its own. Put such a file on this machine")
      }
    }
  }

  // MARK: - ACLs

  /// Those that every broker has. A broker that was not restarted may still have one that the operator has removed.
  var superUsers: (common: [String], others: [String]) {
    let lists = values(of: "super.users").map { ($0 ?? "").split(separator: ";").map { String($0).trimmedAsInJava } }
    let common = (lists.first ?? []).filter { user in lists.allSatisfy { $0.contains(user) } }
    return (common, Set(lists.joined()).subtracting(common).sorted())
  }

  // MARK: - Passwords

  /// Whether nodes authenticate to each other with this `sasl.jaas.config`.
  func isLoginOfNodes(_ name: String) -> Bool {
    let forBrokers = list("inter.broker.listener.name").first?.uppercased() ?? listeners[0].name
    return [forBrokers, controllerListener].contains {
      securityProtocol(of: $0).hasPrefix("SASL") && concerns(name, $0)
    }
  }

  private func concerns(_ name: String, _ listener: String) -> Bool {
    !name.hasPrefix("listener.name.") || name.hasPrefix("listener.name.\(listener.lowercased()).")
  }

  /// Whether the setting is for the listener that this client uses.
  func concernsThisClient(_ name: String) -> Bool {
    let own = (endpoints("advertised.listeners") + listeners).first { $0.port == Int(files.first?.address.port ?? 0) }
    return concerns(name, own?.name ?? listeners[0].name)
  }

  func mechanism(of name: String) -> String? {
    name.split(separator: ".").dropLast(3).dropFirst(3).last?.uppercased() ?? administrator?.mechanism
  }

  /// The users whose passwords are only in the files of the brokers.
  func fileUsers(_ name: String) -> Set<String> { Set(files.flatMap { $0.logins[name]?.users ?? [] }) }

  /// Brokers do not reveal their secrets. So this can be written only if it needs no password but the administrator's.
  func login(_ name: String) throws(ClusterError) -> String {
    guard files.contains(where: { $0.logins[name] != nil }), !isLoginOfNodes(name) else {
      throw Self.missing(name, "the brokers keep \(name) secret. Take it from one of their files")
    }
    if name.hasSuffix(".oauthbearer.sasl.jaas.config") {
      return "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"
    }
    var unknown = roles.hasBroker ? fileUsers(name) : []
    var line = (mechanism(of: name) == "PLAIN" ? ClusterSecurity.module : ClusterSecurity.scramModule) + " required"
    if let administrator, administrator.mechanism == mechanism(of: name), concernsThisClient(name),
      files.allSatisfy({ $0.logins[name]?.users.contains(administrator.user) != false }),
      unknown.remove(administrator.user) != nil
    {
      let password = administrator.password.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
      line += " user_\(administrator.user)=\"\(password)\""
    }
    guard unknown.isEmpty else {
      throw Self.missing(
        name,
        "the new broker would lock out \(unknown.sorted().joined(separator: ", ")), whose passwords are only in the "
          + "brokers' files. Store each in the cluster with `\(Shell.command("users create NAME --password-stdin"))`. "
          + "Or take the line from one of those files")
    }
    var random = SystemRandomNumberGenerator()
    for user in Set(files.compactMap { $0.logins[name] }.flatMap { namedOnly($0, name) }).sorted() {
      line += " user_\(user)=\"\(UUID128.random(using: &random))\""
    }
    return line + ";"
  }

  /// The users that the line must name, although their passwords in it have no effect.
  private func namedOnly(_ login: FileLogin, _ name: String) -> [String] {
    name.contains(".scram-") ? [] : login.replacedUsers
  }

  private func checkUsers(_ given: BrokerProperty) throws(ClusterError) {
    let logins = files.compactMap { $0.logins[given.name] }
    // A line with placeholders shows its users only at the node's start.
    guard !logins.isEmpty, let users = LoginModule(given.value)?.users.keys else { return }
    let needed = logins.map { Set($0.users + namedOnly($0, given.name)) }
    let common = needed.reduce(needed[0]) { $0.intersection($1) }
    let known: [String] = logins.flatMap { $0.users + $0.replacedUsers + $0.deletedUsers }
    if let lacking = common.subtracting(users).min() {
      throw ClusterError(
        .notPossible, "\(given.name) lacks the user \(lacking), whom the new broker would lock out. Add user_\(lacking)"
      )
    }
    guard !isLoginOfNodes(given.name),
      let stranger = Set(users).subtracting(known).min()
    else { return }
    throw ClusterError(
      .notPossible,
      "\(given.name) has the user \(stranger), whom no running broker has. Take the line from a current file")
  }
}
