import Machine
import Primitives
import Security
import Signatures
import Wire

/// The login of one connection to a listener with SASL. The client names a mechanism, then sends tokens. It must do so
/// again before the session expires (KIP-368).
struct SaslAuthentication {
  private enum State {
    case wantsMechanism
    case exchanging(SaslServer)
    case authenticated
  }

  /// The result of a token.
  enum Outcome {
    case challenge([UInt8])
    /// `lifetime`: how long until the client must authenticate again. Zero means never.
    case authenticated(Principal, [UInt8], lifetime: TimeSpan)
    /// `message` is for the client, `reason` for the log.
    case failed(message: String, reason: String)
  }

  private let login: ListenerLogin
  private var state = State.wantsMechanism
  private var principal: Principal?
  private var mechanism: SaslMechanism?
  private var expires = Instant.distantFuture
  /// The client sends tokens without request headers, because it used version 0 of SaslHandshake.
  private(set) var takesBareTokens = false

  init(_ login: ListenerLogin) { self.login = login }

  /// Why a request is not served now. Nil if it is served.
  func refusal(of api: ApiKey, at now: Instant) -> String? {
    switch api {
    case .apiVersions, .saslHandshake: return nil
    case .saslAuthenticate:
      if case .exchanging = state { return nil }
      return "SaslAuthenticate before SaslHandshake"
    default:
      guard principal != nil else { return "\(api.name) before authentication" }
      guard case .authenticated = state else { return "\(api.name) during authentication" }
      return now < expires ? nil : "the session has expired: see connections.max.reauth.ms"
    }
  }

  mutating func choose(_ name: String, version: Int16) -> ErrorCode {
    if case .exchanging = state { return .illegalSaslState }
    guard let chosen = login.mechanisms.first(where: { $0.name == name }) else { return .unsupportedSaslMechanism }
    // A client that authenticates again must keep its name and mechanism.
    if let mechanism, mechanism != chosen { return .illegalSaslState }
    mechanism = chosen
    state = .exchanging(login.exchange(chosen))
    takesBareTokens = version == 0
    return .none
  }

  mutating func take(_ token: [UInt8], _ users: BrokerUsers, at now: Instant) -> Outcome {
    guard case .exchanging(var server) = state else {
      return .failed(message: "SaslHandshake must come first", reason: "a token without a SaslHandshake")
    }
    state = .wantsMechanism
    do throws(SaslError) {
      switch try server.evaluate(token, users) {
      case .challenge(let answer):
        state = .exchanging(server)
        return .challenge(answer)
      case .authenticated(let found, let answer):
        guard principal == nil || principal == found else {
          return .failed(
            message: "Cannot change principals during re-authentication from \(principal?.description ?? ""): \(found)",
            reason: "the principal changed to \(found)")
        }
        principal = found
        state = .authenticated
        takesBareTokens = false
        if login.maxLifetime > .zero { expires = now + login.maxLifetime }
        return .authenticated(found, answer, lifetime: login.maxLifetime)
      }
    } catch {
      return .failed(message: error.clientMessage(server.mechanism), reason: "\(error)")
    }
  }
}

/// The mechanisms of a listener with SASL, and the users that its settings name.
final class ListenerLogin {
  let mechanisms: [SaslMechanism]
  let maxLifetime: TimeSpan
  let maxTokenBytes: Int
  /// In bytes. PLAIN and SCRAM need no more. Anybody may send tokens, and larger ones would keep the loop busy.
  private static let longestToken = 32 << 10
  /// The passwords of the users for PLAIN, by name.
  let passwords: [String: String]
  fileprivate let scram: [ScramMechanism: [String: ScramCredential]]
  fileprivate let decoyKey: [UInt8]
  fileprivate let nodeLogins: [String]
  /// For each user of PLAIN, a hash of the password that has matched a credential. Matching takes milliseconds.
  private var matched: [String: (credential: ScramCredential, hash: [UInt8])] = [:]
  private var secrets: any RandomNumberGenerator
  var failures = FailedLogins()

  init(_ listener: Endpoint, _ configuration: BrokerConfiguration, secrets: any RandomNumberGenerator) throws {
    var secrets = secrets
    mechanisms = (configuration.value(.saslEnabledMechanisms, of: listener)?.list ?? []).compactMap {
      SaslMechanism(name: $0)
    }
    guard !mechanisms.isEmpty else {
      throw ConfigurationError("\(listener.name): sasl.enabled.mechanisms is empty; use SCRAM-SHA-512, for example")
    }
    if mechanisms.contains(.plain), !listener.securityProtocol.isEncrypted {
      throw ConfigurationError(
        "\(listener.name): PLAIN would send passwords in the clear; use SASL_SSL, or SCRAM-SHA-512")
    }
    maxLifetime = .milliseconds(configuration.value(.connectionsMaxReauthMs, of: listener)?.number ?? 0)
    let largest = configuration.value(.saslServerMaxReceiveSize, of: listener)?.number ?? 524_288
    maxTokenBytes = min(Int(largest), Self.longestToken)
    var passwords: [String: String] = [:]
    var scram: [ScramMechanism: [String: ScramCredential]] = [:]
    for mechanism in mechanisms {
      guard let line = configuration.loginModule(mechanism.name, of: listener) else { continue }
      guard let module = LoginModule(line) else {
        throw ConfigurationError(
          "\(listener.name): sasl.jaas.config for \(mechanism.name) is not `…LoginModule required name=\"value\" …;`")
      }
      switch mechanism {
      case .plain: passwords = module.users
      case .scram(let kind):
        scram[kind] = module.users.mapValues { password in
          ScramCredential(
            kind, password: password, salt: ScramMechanism.salt(using: &secrets),
            iterations: ScramMechanism.usualIterations)
        }
      }
    }
    self.passwords = passwords
    self.scram = scram
    nodeLogins = configuration.nodeLogins(on: listener)
    decoyKey = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &secrets) }
    self.secrets = secrets
  }

  fileprivate func exchange(_ mechanism: SaslMechanism) -> SaslServer { SaslServer(mechanism, using: &secrets) }

  fileprivate func matches(
    _ password: String, of user: String, _ credential: ScramCredential, _ mechanism: ScramMechanism
  ) -> Bool {
    let hash = HashFunction.sha256.hmac(Array(password.utf8), key: decoyKey)
    if let known = matched[user], known.credential == credential { return areEqualSecrets(hash, known.hash) }
    let given = ScramCredential(mechanism, password: password, salt: credential.salt, iterations: credential.iterations)
    guard areEqualSecrets(given.storedKey, credential.storedKey) else { return false }
    matched[user] = (credential, hash)
    return true
  }
}

/// The users that a broker accepts: those created in the cluster, and those in its configuration file, which a new
/// cluster starts with. A created user replaces the file's password for every mechanism.
///
/// Nodes can log in only with credentials from the file. Otherwise anybody who may create users could create one that
/// counts as a node.
struct BrokerUsers: SaslCredentials {
  let login: ListenerLogin
  let created: [ScramMechanism: [String: ScramCredential]]
  let nodes: NodeNames?
  /// Whether the user's password in the file was revoked; see `FilePasswords`.
  var isRevoked: (String) -> Bool = { _ in false }

  private func usesFile(_ user: String) -> Bool {
    if nodes?.node(of: Principal(user: user)) != nil || login.nodeLogins.contains(user) { return true }
    return !isRevoked(user) && created.values.allSatisfy { $0[user] == nil }
  }

  func scramCredential(_ mechanism: ScramMechanism, of user: String) -> ScramCredential? {
    if usesFile(user), let credential = login.scram[mechanism]?[user] { return credential }
    return nodes?.node(of: Principal(user: user)) == nil ? created[mechanism]?[user] : nil
  }

  /// As in Kafka, PLAIN is only for the users that the file names.
  func isPassword(_ password: String, of user: String) -> Bool {
    guard let expected = login.passwords[user] else { return false }
    guard usesFile(user) else {
      let mechanism: ScramMechanism = created[.sha512]?[user] == nil ? .sha256 : .sha512
      return created[mechanism]?[user].map { login.matches(password, of: user, $0, mechanism) } ?? false
    }
    // Kafka's clients read a file in UTF-8 as ISO-8859-1. Kafka's broker does the same, so it accepts what they send.
    return [expected, String(latin1: expected.utf8)].contains { areEqualSecrets(Array(password.utf8), Array($0.utf8)) }
  }

  var decoyKey: [UInt8] { login.decoyKey }
}
