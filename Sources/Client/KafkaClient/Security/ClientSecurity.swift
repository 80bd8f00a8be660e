import IdentityProviders
import Primitives
import Secrets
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
  /// Whether connections use TLS.
  public var isEncrypted: Bool { context != nil }
  var context: TLSContext? { secrets.value.context }
  var login: Login? { secrets.value.login }
  let record = LoginRecord()
  /// Why the brokers have lately rejected these clients, as a sentence. Nil if they have not.
  package var trouble: String? {
    guard let rejection = record.failure else { return nil }
    guard let failure = login?.tokens?.failure, !rejection.contains(failure) else { return rejection }
    return "\(rejection). The provider gives no new token: \(failure)"
  }
  /// Nil without a password.
  package var credentials: (mechanism: String, user: String, password: String)? {
    login.flatMap { $0.tokens == nil ? ($0.mechanism.name, $0.user, $0.password) : nil }
  }
  /// Whether connections prove who they are, with SASL or a client certificate.
  package var authenticates: Bool { login != nil || settings.contains { $0.name == "ssl.certificate.pem" } }
  package var usesTokens: Bool { login?.tokens != nil }
  /// The same settings for librdkafka.
  var settings: [ClientSetting] {
    let present = secrets.value
    guard let login = present.login else { return present.transportSettings }
    let settings = present.transportSettings + [ClientSetting("sasl.mechanisms", login.mechanism.name)]
    guard login.tokens == nil else { return settings }
    return settings + [ClientSetting("sasl.username", login.user), ClientSetting("sasl.password", login.password)]
  }
  /// Nil unless this was made of properties.
  private let stated: StatedSecurity?
  private let secrets: RenewedSecret<Opened>

  /// Gets the news about secrets and logins in this process, on any thread. Only services have one.
  package static let log = Mutex<(@Sendable (String) -> Void)?>(nil)
  @Sendable static func say(_ text: String) { log.withLock { $0 }?(text) }

  /// What a new connection needs.
  private struct Opened: Sendable {
    var context: TLSContext?
    var transportSettings: [ClientSetting] = []
    var login: Login?
  }

  struct Login: Sendable {
    var mechanism: SaslMechanism
    var user: String
    var password: String
    /// For OAUTHBEARER, which has neither a user nor a password.
    var tokens: RenewedToken?

    /// It may wait for the first token.
    func client(by deadline: ContinuousClock.Instant) throws(AuthenticationError) -> SaslClient {
      var random = SystemRandomNumberGenerator()
      return SaslClient(
        mechanism, user: user, password: try tokens?.token(by: deadline).text ?? password,
        extensions: tokens?.source.extensions ?? [:], using: &random)
    }

    /// What to add to a broker's refusal. Kafka's tools read other characters than we do from a file in UTF-8.
    var advice: String {
      (user + password).utf8.allSatisfy { $0 < 0x80 }
        ? ""
        : ". The credentials contain non-ASCII characters. Apache Kafka misreads these in a file in UTF-8; "
          + #"write them like \u00e4 in the files of both broker and client"#
    }
  }

  /// No encryption, no login.
  public init() {
    bootstrapServers = nil
    stated = nil
    secrets = RenewedSecret(Opened())
  }

  /// The same encryption with another login. Only for a `BrokerConnection`.
  package init(_ other: ClientSecurity, mechanism: SaslMechanism, user: String, password: String) {
    bootstrapServers = other.bootstrapServers
    stated = nil
    let login = Login(mechanism: mechanism, user: user, password: password)
    secrets = RenewedSecret(Opened(context: other.context, login: login))
  }

  /// Reads a file of client properties. The error names the wrong property.
  public convenience init(file: String) throws(ClientError) { try self.init(try ClientProperties(file: file)) }

  /// Takes client properties without a file, for example with a password from the environment.
  public convenience init(properties: [String: String]) throws(ClientError) {
    try self.init(ClientProperties(properties))
  }

  private init(_ properties: ClientProperties) throws(ClientError) {
    bootstrapServers = try properties.plainValue("bootstrap.servers")
    let stated = try StatedSecurity(properties)
    self.stated = stated
    let tokens = stated.tokenSource.map { RenewedToken($0, say: Self.say, changed: LibraryLogins.renewTokens) }
    do throws(TLSError) { secrets = RenewedSecret(try Self.open(stated, tokens)) } catch {
      throw properties.problem("\(error)")
    }
  }

  private static func open(_ stated: StatedSecurity, _ tokens: RenewedToken?) throws(TLSError) -> Opened {
    var opened = Opened()
    if stated.protocolName != "PLAINTEXT" {
      opened.transportSettings = [ClientSetting("security.protocol", stated.protocolName)]
    }
    if let tls = try stated.tls?.opened() {
      opened.transportSettings += try LibraryEncryption.settings(tls)
      opened.context = try TLSContext(tls, isServer: false)
    }
    opened.login = stated.mechanism.map {
      Login(mechanism: $0, user: stated.user, password: stated.password, tokens: tokens)
    }
    return opened
  }

  /// From now on, new connections use the newest secrets in the file that this was made of, and in its stores.
  package func follow(_ file: String) {
    guard let first = stated, isEncrypted || login != nil, SmallFile.canBeReadAgain(file) else { return }
    let tokens = login?.tokens
    secrets.follow(named: file, inUse: first, say: Self.say) {
      try StatedSecurity(ClientProperties(file: file))
    } open: { new in
      guard new.differsOnlyInSecrets(from: first) else {
        throw SecretError("a secret is missing, or more than secrets has changed, which needs a restart")
      }
      let opened = try Self.open(new, tokens)
      guard opened.context?.validity?.contains(WallClock.milliseconds / 1000) != false else {
        throw SecretError("the certificate or its CA has expired, or is not valid yet")
      }
      if let source = new.tokenSource { tokens?.replace(source) }
      return opened
    } changed: { [weak self] in
      if let self { LibraryLogins.renewPassword(of: self) }
    }
  }

  /// A broker has refused the password or the token. Without a reason, it has only delayed its answer.
  func noteRefusal(_ reason: String?) {
    login?.tokens?.noteRefusal()
    if let reason { record.noteRejection(reason) } else { record.noteDelay() }
  }
}
