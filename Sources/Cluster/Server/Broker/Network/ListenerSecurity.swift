import Machine
import Metadata
import NodeConfiguration
import Peers
import Primitives
import Secrets
import Security
import Settings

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
  /// `configuration` with the newest secrets that could be read from the node's file.
  private var present: BrokerConfiguration
  /// Nil without TLS.
  private var certificates: Renewal<TLSSettings>?
  /// The authorities alone. One that is withdrawn must not stay because the node's own key is unusable.
  private var authorities: Renewal<TLSSettings>?
  private var tlsInUse = TLSSettings()
  private var passwordsInUse: ListenerPasswords
  private var passwords: Renewal<ListenerPasswords>
  /// Milliseconds since 1970.
  private var nextExpiryWarning = Int64.min

  init(
    _ listener: Endpoint, _ configuration: BrokerConfiguration, on loop: any Loop, _ files: any FileSystem,
    secrets: any RandomNumberGenerator, log: Logger
  ) throws {
    self.listener = listener
    self.configuration = configuration
    present = configuration
    self.files = files
    self.log = log
    nodeNames = configuration.nodeNames
    isForControllers = listener.name == configuration.controllerListener.name
    login =
      listener.securityProtocol.usesSASL ? try ListenerLogin(listener, configuration, secrets: secrets, log: log) : nil
    passwordsInUse = try ListenerPasswords(listener, configuration)
    passwords = Renewal(inUse: passwordsInUse)
    nodeLogin = try passwordsInUse.nodeLogin(configuration.loginProviders, secrets: secrets, log: log)
    guard listener.securityProtocol.isEncrypted else {
      names = nil
      server = nil
      client = nil
      return
    }
    let rules = configuration.value(.sslPrincipalMappingRules, of: listener)?.description ?? "DEFAULT"
    names = try PrincipalMapping(rules)
    let settings = try configuration.tlsSettings(of: listener, files)
    certificates = Renewal(inUse: settings)
    authorities = Renewal(inUse: TLSSettings().trusting(like: settings))
    tlsInUse = settings
    do {
      server = try loop.security(settings, isServer: true)
      client = try loop.security(settings, isServer: false)
    } catch { throw ConfigurationError("\(listener.name): \(error)") }
  }

  /// A new secret counts at the second `refresh` that finds it.
  static let refreshInterval = TimeSpan.seconds(2)

  var hasSecrets: Bool { server != nil || login != nil }

  func toPeers(_ refusals: PeerRefusals) -> PeerSecurity {
    var security = PeerSecurity(client, nodeLogin)
    security.refusals = refusals
    return security
  }

  /// Logs once a day that the certificate expires, in its last 30 days and afterwards.
  func warnOfExpiry(wallClock now: Int64) {
    let day: Int64 = 86_400_000
    guard let end = server?.expiresAt, end - now < 30 * day, now >= nextExpiryWarning else { return }
    nextExpiryWarning = end > now ? min(end, now + day) : now + day
    log.warn(
      "the certificate or its CA \(end > now ? "expires soon" : "has expired"); replace its file",
      "listener=\(listener.name) end=\(Timestamp.wholeSeconds(milliseconds: end))")
  }

  /// Uses certificates and passwords that were replaced in the meantime. Existing connections keep the old ones. If the
  /// new ones are invalid, the log says why, and nothing changes.
  ///
  /// - Parameter image: has the users that were created in the cluster. Nil if the listener accepts no connections.
  func refresh(_ image: @autoclosure () -> MetadataImage? = nil) {
    guard hasSecrets else { return }
    let old = passwordsInUse
    let reading = Result { try configuration.withPresentSecrets() }
    // A damaged file of settings must not hold up a certificate that is in a file of its own.
    if case .success(let new) = reading { present = new }
    switch passwords.look(read: { try ListenerPasswords(listener, reading.get()) }, use: use(passwords:)) {
    case .renewed: reportRenewal(of: passwordsInUse.users(changedSince: old), image())
    case .kept(let reason): log.error("new passwords cannot be used; the old ones stay", details(reason))
    case nil: break
    }
    guard certificates != nil else { return }
    let tls = Result { try present.tlsSettings(of: listener, files) }
    switch certificates?.look(read: { try tls.get() }, use: use(tls:)) {
    case .renewed: log.info("certificates replaced", "listener=\(listener.name)")
    case .kept(let reason): log.error("new certificates cannot be used; the old ones stay", details(reason))
    case nil: break
    }
    _ = authorities?.look(read: { try TLSSettings().trusting(like: tls.get()) }, use: use(authorities:))
  }

  /// The users that a login on this listener can name. Nil without SASL.
  func users(in image: MetadataImage) -> BrokerUsers? {
    login.map {
      BrokerUsers(login: $0, created: image.security.credentials, nodes: nodeNames, isRevoked: image.revokesFilePassword)
    }
  }

  private func reportRenewal(of changed: [String], _ image: MetadataImage?) {
    let known = image.flatMap(users(in:))
    let ignored = changed.filter { known?.usesFile($0) == false }
    for user in ignored {
      log.error(
        "a new password has no effect, because `users create` or `users delete` has overruled the file",
        "listener=\(listener.name) user=\(user) next=\"set it with: streamsocial users create \(user) --password-stdin\"")
    }
    if ignored.isEmpty || ignored != changed { log.info("passwords replaced", "listener=\(listener.name)") }
  }

  private func use(authorities new: TLSSettings) throws {
    let settings = tlsInUse.trusting(like: new)
    guard settings != tlsInUse else { return }
    try use(tls: settings)
    log.info("CA certificates replaced", "listener=\(listener.name)")
  }

  private func use(passwords new: ListenerPasswords) throws {
    try new.checkCanReplace(passwordsInUse)
    passwordsInUse = new
    login?.use(new.users)
    switch new.own {
    case .password(_, _, let password): nodeLogin?.replace(password: password)
    case .tokens(let source): nodeLogin?.replace(source)
    case nil: break
    }
  }

  private func use(tls settings: TLSSettings) throws {
    try server?.replace(with: settings)
    try client?.replace(with: settings)
    tlsInUse = settings
    nextExpiryWarning = .min
  }

  private func details(_ reason: String) -> String { "listener=\(listener.name) reason=\"\(reason)\"" }
}

extension TLSSettings {
  /// The same settings with the authorities of others.
  fileprivate func trusting(like other: TLSSettings) -> TLSSettings {
    var settings = self
    settings.trustStore = other.trustStore
    settings.trustedCertificates = other.trustedCertificates
    return settings
  }
}
