import IdentityProviders
import Primitives
import Security
import Synchronization
import TLS
import WebTokens

/// How clients connect to their cluster: with or without encryption, and as which user.
///
///     ClientSecurity.ofThisProcess = try ClientSecurity(file: "client.properties")
///
/// The file has the properties of Kafka's own clients. Stores are in PEM or PKCS#12. Properties that concern neither
/// encryption nor login are ignored.
public final class ClientSecurity: Sendable {
  /// The default for all clients of this process. Initially no encryption and no login.
  public static var ofThisProcess: ClientSecurity {
    get { present.withLock { $0 } }
    set { present.withLock { $0 = newValue } }
  }
  private static let present = Mutex(ClientSecurity())

  /// The file's `bootstrap.servers`.
  public let bootstrapServers: String?
  let context: TLSContext?
  /// Whether connections use TLS.
  public var isEncrypted: Bool { context != nil }
  var login: Login? { presentLogin.withLock { $0 } }
  private let presentLogin = Mutex<Login?>(nil)
  /// Nil without a password.
  package var credentials: (mechanism: String, user: String, password: String)? {
    login.flatMap { $0.tokens == nil ? ($0.mechanism.name, $0.user, $0.password) : nil }
  }
  package var usesTokens: Bool { login?.tokens != nil }
  /// The same settings for librdkafka.
  var settings: [ClientSetting] {
    guard let login else { return transportSettings }
    guard login.tokens == nil else { return transportSettings + [ClientSetting("sasl.mechanisms", login.mechanism.name)] }
    return transportSettings + [
      ClientSetting("sasl.mechanisms", login.mechanism.name), ClientSetting("sasl.username", login.user),
      ClientSetting("sasl.password", login.password),
    ]
  }
  private let transportSettings: [ClientSetting]

  struct Login: Sendable {
    var mechanism: SaslMechanism
    var user: String
    var password: String
    /// For OAUTHBEARER, which has neither a user nor a password.
    var tokens: RenewedToken?

    /// It may wait for the first token.
    func client(by deadline: ContinuousClock.Instant) throws(LoginTrouble) -> SaslClient {
      var random = SystemRandomNumberGenerator()
      return SaslClient(
        mechanism, user: user, password: try tokens?.token(by: deadline).text ?? password,
        extensions: tokens?.source.extensions ?? [:], using: &random)
    }

    /// What to add to a broker's refusal. Kafka's tools read other characters than we do from a file in UTF-8.
    var advice: String {
      (user + password).utf8.allSatisfy { $0 < 0x80 }
        ? ""
        : ". The login has characters beyond ASCII. Apache Kafka misreads these in a file in UTF-8; "
          + #"write them like \u00e4 in the files of both broker and client"#
    }
  }

  /// No encryption, no login.
  public init() {
    bootstrapServers = nil
    context = nil
    transportSettings = []
  }

  /// The same encryption with another login. Only for a `BrokerConnection`.
  package init(_ other: ClientSecurity, mechanism: SaslMechanism, user: String, password: String) {
    (bootstrapServers, context, transportSettings) = (other.bootstrapServers, other.context, [])
    presentLogin.withLock { $0 = Login(mechanism: mechanism, user: user, password: password) }
  }

  /// Reads a file of client properties. The error names the wrong property.
  public convenience init(file: String) throws(ClientError) { try self.init(try ClientProperties(file: file)) }

  /// Takes client properties without a file, for example with a password from the environment.
  public convenience init(properties: [String: String]) throws(ClientError) {
    try self.init(ClientProperties(properties))
  }

  private init(_ properties: ClientProperties) throws(ClientError) {
    bootstrapServers = try properties.plainValue("bootstrap.servers")
    let stated = try properties.plainValue("security.protocol") ?? "PLAINTEXT"
    let name = stated.uppercased()
    let known = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]
    guard known.contains(name) else {
      throw properties.problem(
        "security.protocol=\(stated) is unknown; use one of \(known.joined(separator: ", "))",
        with: "security.protocol")
    }
    var settings = [ClientSetting("security.protocol", name)]
    if name.hasSuffix("SSL") {
      let stated = try Self.encryption(properties)
      do throws(TLSError) {
        let tls = try stated.opened()
        settings += try LibraryEncryption.settings(tls)
        context = try TLSContext(tls, isServer: false)
      } catch { throw properties.problem("\(error)") }
    } else {
      context = nil
    }
    transportSettings = name == "PLAINTEXT" ? [] : settings
    let login = name.hasPrefix("SASL") ? try Self.login(properties) : nil
    presentLogin.withLock { $0 = login }
  }

  /// From now on, new connections use the user's newest password in this file, so that a service outlives a change.
  package func followPassword(in file: String) {
    guard credentials != nil else { return }
    Task { [weak self] in
      while (try? await Task.sleep(for: .milliseconds(500))) != nil, let self, let old = self.login {
        guard let new = try? Self.login(ClientProperties(file: file)), new.user == old.user, new.password != old.password
        else { continue }
        self.presentLogin.withLock { $0?.password = new.password }
        LibraryLogins.renew(self)
      }
    }
  }

  private static func login(_ properties: ClientProperties) throws(ClientError) -> Login {
    let name = try properties.plainValue("sasl.mechanism") ?? "GSSAPI"
    guard let mechanism = SaslMechanism(name: name) else {
      throw properties.problem(
        "sasl.mechanism=\(name) is not supported; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER",
        with: "sasl.mechanism")
    }
    let module = LoginModule(try properties.value("sasl.jaas.config") ?? "")
    if mechanism == .oauthBearer {
      let tokens = RenewedToken(try tokenSource(properties, module), changed: LibraryLogins.renewTokens)
      return Login(mechanism: mechanism, user: "", password: "", tokens: tokens)
    }
    guard let (user, password) = module?.login else {
      throw properties.problem(
        "sasl.jaas.config \(module == nil ? "is missing or malformed" : "has no user and password"); write "
          + #"org.apache.kafka.common.security.scram.ScramLoginModule required username="…" password="…";"#,
        with: "sasl.jaas.config")
    }
    return Login(mechanism: mechanism, user: user, password: password)
  }

  private static func tokenSource(_ properties: ClientProperties, _ module: LoginModule?) throws(ClientError)
    -> TokenSource
  {
    var values: [String: String] = [:]
    for name in TokenSource.names { values[name] = try properties.value(name) }
    do throws(LoginTrouble) { return try TokenSource(properties: values, options: module?.options ?? [:]) } catch {
      throw properties.problem(error.description, with: TokenSource.urlName)
    }
  }

  private static func encryption(_ properties: ClientProperties) throws(ClientError) -> TLSSettings {
    var values: [String: String] = [:]
    for name in TLSSettings.names { values[name] = try properties.value(name) }
    do throws(TLSSettings.Problem) { return try TLSSettings(values, contents: ClientProperties.contents) } catch {
      throw properties.problem(error.description, with: error.setting)
    }
  }
}
