import NodeConfiguration
import Security
import Settings

/// The users that may be nodes of the cluster. An identity provider chooses its users' names, so a token with one of
/// these names would get a node's permissions.
///
/// `streamsocial.node.principal` names the nodes exactly. Without it, they are inferred from the way they authenticate.
struct NodeUsers {
  private let template: NodeNames?
  /// Nodes are anonymous on listeners without logins.
  private var names: Set<String> = [Principal.anonymous.name]
  /// Whether nodes are named after their certificates' subjects, such as `CN=node1`.
  private var includesSubjects = false

  /// - Parameter clients: the listener that accepts the tokens.
  init(_ configuration: BrokerConfiguration, besides clients: Endpoint) {
    template = configuration.nodeNames
    guard template == nil else { return }
    let superUsers = Set((configuration.authorizer?.superUsers ?? []).map(\.name))
    let clientNames = configuration.loginModules(of: clients).flatMap(\.users.keys)
    for listener in [configuration.controllerListener, configuration.interBrokerListener] {
      for module in configuration.loginModules(of: listener) {
        names.formUnion(superUsers.intersection(module.users.keys).subtracting(clientNames))
        guard let own = module.login?.user else { continue }
        names.insert(own)
        names.formUnion(superUsers.union(module.users.keys).filter { Self.differOnlyInDigits($0, own) })
      }
      guard listener.securityProtocol == .ssl else { continue }
      includesSubjects = true
      // Rules can turn a subject into any name.
      let rules = configuration.value(.sslPrincipalMappingRules, of: listener)?.description ?? "DEFAULT"
      if rules != "DEFAULT" { names.formUnion(superUsers.subtracting(clientNames)) }
    }
  }

  func contains(_ user: String) -> Bool {
    if names.contains(user) || template?.node(of: Principal(user: user)) != nil { return true }
    // Some providers' names are Base64, which has this sign only at its end.
    return includesSubjects && user.contains("=") && !user.hasSuffix("=")
  }

  private static func differOnlyInDigits(_ one: String, _ other: String) -> Bool {
    one.filter { !$0.isNumber } == other.filter { !$0.isNumber }
  }
}
