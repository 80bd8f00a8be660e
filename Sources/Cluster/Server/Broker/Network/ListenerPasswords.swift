import Machine
import NodeConfiguration
import Peers
import Security
import Settings
import WebTokens

/// The passwords that a node's settings have for one listener. Empty without SASL.
struct ListenerPasswords: Equatable {
  /// How this node authenticates to the same listener of other nodes.
  enum Own: Equatable {
    case password(SaslMechanism, user: String, String)
    case tokens(TokenSource)
  }

  /// For each mechanism, the passwords by user.
  let users: [SaslMechanism: [String: String]]
  /// Nil if nodes do not use this listener.
  let own: Own?

  init(_ listener: Endpoint, _ configuration: BrokerConfiguration) throws(ConfigurationError) {
    let usesSASL = listener.securityProtocol.usesSASL
    users = usesSASL ? configuration.passwords(of: listener) : [:]
    own = usesSASL ? try Self.own(on: listener, configuration) : nil
  }

  func nodeLogin(_ providers: (any LoginProviders)?, secrets: any RandomNumberGenerator, log: Logger)
    throws(ConfigurationError) -> NodeLogin?
  {
    switch own {
    case .password(let mechanism, let user, let password):
      NodeLogin(mechanism, user: user, password: password, secrets: secrets)
    case .tokens(let source): NodeLogin(source, try providers.required(), say: log.providerNews, secrets: secrets)
    case nil: nil
    }
  }

  /// The users must stay the same, because their names have decided who counts as a node and what can be revoked.
  func checkCanReplace(_ old: ListenerPasswords) throws(ConfigurationError) {
    guard users.mapValues({ Set($0.keys) }) == old.users.mapValues({ Set($0.keys) }), ownName == old.ownName else {
      throw ConfigurationError("the settings name other users or another provider, which needs a restart")
    }
    guard emptyCount <= old.emptyCount else { throw ConfigurationError("a password is empty") }
  }

  /// The users who have another password than in `old`, sorted.
  func users(changedSince old: ListenerPasswords) -> [String] {
    Set(users.flatMap { mechanism, passwords in passwords.filter { old.users[mechanism]?[$0] != $1 }.keys }).sorted()
  }

  private var ownName: [String] {
    switch own {
    case .password(_, let user, _): [user]
    case .tokens(let source): source.identity
    case nil: []
    }
  }

  private var emptyCount: Int {
    var passwords = users.values.flatMap(\.values)
    if case .password(_, _, let password) = own { passwords.append(password) }
    return passwords.count { $0.allSatisfy(\.isWhitespace) }
  }

  private static func own(on listener: Endpoint, _ configuration: BrokerConfiguration) throws(ConfigurationError)
    -> Own?
  {
    guard let setting = configuration.nodeMechanism(on: listener) else { return nil }
    let name = configuration.string(setting) ?? ""
    guard let mechanism = configuration.mechanisms(of: listener).first(where: { $0.name == name }) else {
      throw ConfigurationError("\(listener.name): \(setting)=\(name) must be one of sasl.enabled.mechanisms")
    }
    let module = configuration.loginModule(mechanism, of: listener)
    if mechanism == .oauthBearer {
      var properties: [String: String] = [:]
      for setting in TokenSource.names.compactMap({ BrokerSettings.table[$0] }) {
        properties[setting.name] = configuration.value(setting, of: listener, for: mechanism)?.description
      }
      do throws(AuthenticationError) {
        return .tokens(try TokenSource(properties: properties, options: module?.options ?? [:]))
      } catch { throw ConfigurationError("\(listener.name): other nodes use this listener, so \(error)") }
    }
    guard let login = module?.login else {
      throw ConfigurationError(
        "\(listener.name): other nodes use this listener, so sasl.jaas.config for \(name) needs username=\"…\" "
          + "password=\"…\", with which this node authenticates to them")
    }
    return .password(mechanism, user: login.user, login.password)
  }
}

extension BrokerConfiguration {
  /// For each mechanism of a listener with SASL, the passwords by user.
  func passwords(of listener: Endpoint) -> [SaslMechanism: [String: String]] {
    var passwords: [SaslMechanism: [String: String]] = [:]
    for mechanism in mechanisms(of: listener) where mechanism != .oauthBearer {
      passwords[mechanism] = loginModule(mechanism, of: listener)?.users
    }
    return passwords
  }
}
