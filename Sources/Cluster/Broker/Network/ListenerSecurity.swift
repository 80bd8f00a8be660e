import Machine
import Peers
import Primitives
import Security
import Settings
import WebTokens

/// The TLS and logins of one listener's connections, and of this node's connections to the same listener of other
/// nodes.
///
/// It belongs to the loop that it was created for.
package final class ListenerSecurity {
  let listener: Endpoint
  /// For connections that the listener accepts. Nil if they are not encrypted.
  let server: (any TransportSecurity)?
  /// For connections to other nodes. Nil if they are not encrypted.
  private let client: (any TransportSecurity)?
  /// The logins of a listener with SASL. Nil without SASL.
  let login: ListenerLogin?
  /// How this node logs in to the same listener of other nodes. Nil without SASL, or if nodes do not use this listener.
  private let nodeLogin: NodeLogin?
  /// How the subject of a certificate becomes the name of a user.
  let names: PrincipalMapping?
  /// The names that nodes must have. Nil if any client may act as a node.
  let nodeNames: NodeNames?
  let isForControllers: Bool
  private let configuration: BrokerConfiguration
  private let files: any FileSystem
  private let log: Logger
  private var settings: TLSSettings?
  private var lastProblem = ""
  /// Milliseconds since 1970.
  private var nextExpiryWarning = Int64.min

  init(
    _ listener: Endpoint, _ configuration: BrokerConfiguration, on loop: any Loop, _ files: any FileSystem,
    secrets: any RandomNumberGenerator, log: Logger
  ) throws {
    self.listener = listener
    self.configuration = configuration
    self.files = files
    self.log = log
    nodeNames = configuration.nodeNames
    isForControllers = listener.name == configuration.controllerListener.name
    login =
      listener.securityProtocol.usesSASL ? try ListenerLogin(listener, configuration, secrets: secrets, log: log) : nil
    nodeLogin = login == nil ? nil : try NodeLogin.of(listener, configuration, secrets: secrets, log: log)
    guard listener.securityProtocol.isEncrypted else {
      names = nil
      server = nil
      client = nil
      return
    }
    let rules = configuration.value(.sslPrincipalMappingRules, of: listener)?.description ?? "DEFAULT"
    names = try PrincipalMapping(rules)
    let settings = try configuration.tlsSettings(of: listener, files)
    self.settings = settings
    do {
      server = try loop.security(settings, isServer: true)
      client = try loop.security(settings, isServer: false)
    } catch { throw ConfigurationError("\(listener.name): \(error)") }
  }

  var toPeers: PeerSecurity { PeerSecurity(client, nodeLogin) }

  /// Logs once a day that the certificate expires, in its last 30 days and afterwards.
  func warnOfExpiry(wallClock now: Int64) {
    let day: Int64 = 86_400_000
    guard let end = server?.expiresAt, end - now < 30 * day, now >= nextExpiryWarning else { return }
    nextExpiryWarning = end > now ? min(end, now + day) : now + day
    log.warn(
      "the certificate or its authority \(end > now ? "expires soon" : "has expired"); replace its file",
      "listener=\(listener.name) end=\(Timestamp.wholeSeconds(milliseconds: end))")
  }

  /// Uses certificates that were replaced in the meantime. Existing connections keep the old ones. If the new ones are
  /// invalid, the log says why, and nothing changes.
  func refresh() {
    guard let server, let client else { return }
    do {
      let new = try configuration.tlsSettings(of: listener, files)
      guard new != settings else { return }
      try server.replace(with: new)
      try client.replace(with: new)
      // Invalid ones are tried again, because a certificate's time may begin later.
      settings = new
      nextExpiryWarning = .min
      lastProblem = ""
      log.info("certificates replaced", "listener=\(listener.name)")
    } catch {
      let problem = "\(error)"
      guard problem != lastProblem else { return }
      lastProblem = problem
      log.error("new certificates cannot be used; the old ones stay", "listener=\(listener.name) reason=\"\(problem)\"")
    }
  }
}

extension NodeLogin {
  /// Nil if nodes do not use this listener.
  fileprivate static func of(
    _ listener: Endpoint, _ configuration: BrokerConfiguration, secrets: any RandomNumberGenerator, log: Logger
  ) throws(ConfigurationError) -> NodeLogin? {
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
      let providers = try configuration.loginProviders.required()
      do throws(LoginTrouble) {
        let source = try TokenSource(properties: properties, options: module?.options ?? [:])
        return NodeLogin(source, providers, say: log.providerNews, secrets: secrets)
      } catch { throw ConfigurationError("\(listener.name): other nodes use this listener, so \(error)") }
    }
    guard let login = module?.login else {
      throw ConfigurationError(
        "\(listener.name): other nodes use this listener, so sasl.jaas.config for \(name) needs username=\"…\" "
          + "password=\"…\", with which this node logs in to them")
    }
    return NodeLogin(mechanism, user: login.0, password: login.1, secrets: secrets)
  }
}
