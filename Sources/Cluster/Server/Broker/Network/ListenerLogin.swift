import Machine
import NodeConfiguration
import Primitives
import Security
import Signatures

/// The mechanisms of a listener with SASL, and the users that its settings name.
final class ListenerLogin {
  let mechanisms: [SaslMechanism]
  /// Only of the mechanisms whose sessions are limited.
  let maxLifetimes: [SaslMechanism: TimeSpan]
  /// Nil without OAUTHBEARER.
  let tokens: ListenerTokens?
  let maxTokenBytes: Int
  /// In bytes. Anybody may send tokens, and large ones keep the loop busy. Only a JWT with many claims needs more.
  private static let longestWithPassword = 32 << 10
  /// The passwords of the users for PLAIN, by name.
  private(set) var passwords: [String: String] = [:]
  fileprivate var scram: [ScramMechanism: [String: ScramCredential]] = [:]
  /// The passwords of which `scram` was made.
  private var scramPasswords: [ScramMechanism: [String: String]] = [:]
  fileprivate let decoyKey: [UInt8]
  fileprivate let nodeLogins: [String]
  /// For each user of PLAIN, a hash of the password that has matched a credential. Matching takes milliseconds.
  private var matched: [String: (credential: ScramCredential, hash: [UInt8])] = [:]
  private var secrets: any RandomNumberGenerator
  var failures = FailedLogins()

  init(_ listener: Endpoint, _ configuration: BrokerConfiguration, secrets: any RandomNumberGenerator, log: Logger)
    throws
  {
    mechanisms = configuration.mechanisms(of: listener)
    guard !mechanisms.isEmpty else {
      throw ConfigurationError("\(listener.name): sasl.enabled.mechanisms is empty; use SCRAM-SHA-512, for example")
    }
    let limits = mechanisms.map {
      ($0, configuration.value(.connectionsMaxReauthMs, of: listener, for: $0)?.number ?? 0)
    }
    maxLifetimes = Dictionary(limits.filter { $1 > 0 }.map { ($0, .milliseconds($1)) }) { $1 }
    tokens = mechanisms.contains(.oauthBearer) ? try ListenerTokens(listener, configuration, log: log) : nil
    let largest = configuration.value(.saslServerMaxReceiveSize, of: listener)?.number ?? 524_288
    maxTokenBytes = tokens == nil ? min(Int(largest), Self.longestWithPassword) : Int(largest)
    nodeLogins = configuration.nodeLogins(on: listener)
    var secrets = secrets
    decoyKey = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &secrets) }
    self.secrets = secrets
    use(configuration.passwords(of: listener))
  }

  /// Takes the users' passwords for the next logins.
  func use(_ all: [SaslMechanism: [String: String]]) {
    for mechanism in mechanisms {
      guard let users = all[mechanism] else { continue }
      if mechanism == .plain { passwords = users }
      guard case .scram(let kind) = mechanism else { continue }
      // A credential takes milliseconds.
      for (user, password) in users where scramPasswords[kind]?[user] != password {
        scram[kind, default: [:]][user] = ScramCredential(
          kind, password: password, salt: ScramMechanism.salt(using: &secrets),
          iterations: ScramMechanism.usualIterations)
      }
      scramPasswords[kind] = users
    }
  }

  func exchange(_ mechanism: SaslMechanism) -> SaslServer { SaslServer(mechanism, using: &secrets) }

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
/// Nodes can authenticate only with credentials from the file. Otherwise anybody who may create users could create one
/// that counts as a node.
struct BrokerUsers: SaslCredentials {
  let login: ListenerLogin
  let created: [ScramMechanism: [String: ScramCredential]]
  let nodes: NodeNames?
  /// Whether the user's password in the file was revoked; see `FilePasswords`.
  var isRevoked: (String) -> Bool = { _ in false }
  /// Milliseconds since 1970.
  var wallClock: Int64 = 0

  func usesFile(_ user: String) -> Bool {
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

  func owner(ofToken token: String) throws(SaslError) -> (user: String, expires: Int64) {
    guard let tokens = login.tokens else { throw .invalidToken("there are no keys") }
    return try tokens.owner(of: token, at: wallClock)
  }

  var decoyKey: [UInt8] { login.decoyKey }
}
