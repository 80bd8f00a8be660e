import Primitives
import Security
import Synchronization
import TLS

/// How clients connect to their cluster: with or without encryption, and as which user.
///
///     ClientSecurity.ofThisProcess = try ClientSecurity(file: "client.properties")
///
/// The file has the properties of Kafka's own clients. Only PEM stores are supported. Properties that concern neither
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
  let login: Login?
  /// The same settings for librdkafka.
  let settings: [ClientSetting]

  struct Login: Sendable {
    var mechanism: SaslMechanism
    var user: String
    var password: String
  }

  /// No encryption, no login.
  public init() {
    bootstrapServers = nil
    context = nil
    login = nil
    settings = []
  }

  /// Reads a file of client properties. The error names the wrong property.
  public convenience init(file: String) throws(ClientError) { try self.init(try Properties(file: file)) }

  /// Takes client properties without a file, for example with a password from the environment.
  public convenience init(properties: [String: String]) throws(ClientError) { try self.init(Properties(properties)) }

  private init(_ properties: Properties) throws(ClientError) {
    bootstrapServers = properties["bootstrap.servers"]
    let name = properties["security.protocol"] ?? "PLAINTEXT"
    let known = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]
    guard known.contains(name) else {
      throw properties.problem("security.protocol=\(name) is unknown; use one of \(known.joined(separator: ", "))")
    }
    var settings = [ClientSetting("security.protocol", name)]
    if name.hasSuffix("SSL") {
      let tls = try Self.encryption(properties)
      do throws(TLSError) { context = try TLSContext(tls, isServer: false) } catch {
        throw properties.problem("\(error)")
      }
      settings += Self.settings(tls)
    } else {
      context = nil
    }
    login = name.hasPrefix("SASL") ? try Self.login(properties) : nil
    if let login {
      settings += [
        ClientSetting("sasl.mechanisms", login.mechanism.name), ClientSetting("sasl.username", login.user),
        ClientSetting("sasl.password", login.password),
      ]
    }
    self.settings = name == "PLAINTEXT" ? [] : settings
  }

  private static func login(_ properties: Properties) throws(ClientError) -> Login {
    let name = properties["sasl.mechanism"] ?? "GSSAPI"
    guard let mechanism = SaslMechanism(name: name) else {
      throw properties.problem("sasl.mechanism=\(name) is not supported; use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
    }
    guard let (user, password) = properties["sasl.jaas.config"].flatMap({ LoginModule($0)?.login }) else {
      throw properties.problem(
        "sasl.jaas.config has no user and password; write "
          + #"org.apache.kafka.common.security.scram.ScramLoginModule required username="…" password="…";"#)
    }
    return Login(mechanism: mechanism, user: user, password: password)
  }

  private static func encryption(_ properties: Properties) throws(ClientError) -> TLSSettings {
    for store in ["ssl.truststore.type", "ssl.keystore.type"] {
      if let type = properties[store], type != "PEM" {
        throw properties.problem(
          "\(store)=\(type) is not supported; use PEM (keytool and openssl pkcs12 can convert a store)")
      }
    }
    var settings = TLSSettings()
    settings.trustedCertificates = try properties.store("ssl.truststore.location", "ssl.truststore.certificates")
    if let chain = try properties.store("ssl.keystore.location", "ssl.keystore.certificate.chain") {
      settings.certificateChain = chain
      settings.privateKey = properties["ssl.keystore.key"] ?? chain
      settings.keyPassword = properties["ssl.key.password"] ?? ""
    }
    // As in Kafka, an empty value turns off the check of the host name.
    settings.checksHostName = properties["ssl.endpoint.identification.algorithm"]?.isEmpty != true
    return settings
  }

  private static func settings(_ tls: TLSSettings) -> [ClientSetting] {
    var settings = [ClientSetting("ssl.endpoint.identification.algorithm", tls.checksHostName ? "https" : "none")]
    if let trusted = tls.trustedCertificates { settings.append(ClientSetting("ssl.ca.pem", trusted)) }
    if !tls.certificateChain.isEmpty {
      settings.append(ClientSetting("ssl.certificate.pem", tls.certificateChain))
      settings.append(ClientSetting("ssl.key.pem", tls.privateKey))
      if !tls.keyPassword.isEmpty { settings.append(ClientSetting("ssl.key.password", tls.keyPassword)) }
    }
    return settings
  }
}

/// Client properties, often from a file. If a name appears there more than once, its last value counts.
private struct Properties {
  private let file: String?
  private var values: [String: String] = [:]

  init(_ values: [String: String]) {
    file = nil
    self.values = values
  }

  init(file: String) throws(ClientError) {
    self.file = file
    for entry in PropertiesFile(try Self.text(of: file)).entries { values[entry.key] = entry.value }
  }

  subscript(name: String) -> String? { values[name] }

  /// A PEM store: the text in property `inline`, or the file that property `location` names.
  func store(_ location: String, _ inline: String) throws(ClientError) -> String? {
    if let text = values[inline] { return text }
    guard let path = values[location] else { return nil }
    return try Self.text(of: path)
  }

  func problem(_ text: String) -> ClientError { ClientError(code: -186, (file.map { "\($0): " } ?? "") + text) }

  private static func text(of path: String) throws(ClientError) -> String {
    guard let text = SmallFile.text(of: path) else { throw ClientError(code: -186, "\(path) cannot be read") }
    return text
  }
}
