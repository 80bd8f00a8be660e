import Primitives
import Security
import WebTokens

/// What client properties say about encryption and login, with the content of the stores that they name.
struct StatedSecurity: Equatable, Sendable {
  let protocolName: String
  /// Nil without TLS.
  private(set) var tls: TLSSettings?
  /// Nil without SASL.
  private(set) var mechanism: SaslMechanism?
  private(set) var user = ""
  private(set) var password = ""
  /// For OAUTHBEARER, which has neither a user nor a password.
  private(set) var tokenSource: TokenSource?

  init(_ properties: ClientProperties) throws(ClientError) {
    let stated = try properties.plainValue("security.protocol") ?? "PLAINTEXT"
    protocolName = stated.uppercased()
    let known = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]
    guard known.contains(protocolName) else {
      throw properties.problem(
        "security.protocol=\(stated) is unknown; use one of \(known.joined(separator: ", "))",
        with: "security.protocol")
    }
    if protocolName.hasSuffix("SSL") { tls = try Self.encryption(properties) }
    if protocolName.hasPrefix("SASL") { try readLogin(properties) }
  }

  /// Whether the other is the same client, with at most other secrets. A file that has lost its last lines is not: it
  /// might trust the system's CAs instead of its own.
  func differsOnlyInSecrets(from other: StatedSecurity) -> Bool {
    (protocolName, mechanism, user, password.isEmpty)
      == (other.protocolName, other.mechanism, other.user, other.password.isEmpty)
      && tls.map(Self.withoutSecrets) == other.tls.map(Self.withoutSecrets)
      && tokenSource?.identity == other.tokenSource?.identity
  }

  private static func withoutSecrets(_ tls: TLSSettings) -> TLSSettings {
    var plain = TLSSettings()
    plain.versions = tls.versions
    plain.cipherSuites = tls.cipherSuites
    plain.checksHostName = tls.checksHostName
    if tls.trustStore != nil || tls.trustedCertificates != nil { plain.trustedCertificates = "some" }
    if tls.keyStore != nil || !tls.certificateChain.isEmpty { plain.certificateChain = "some" }
    return plain
  }

  private mutating func readLogin(_ properties: ClientProperties) throws(ClientError) {
    let name = try properties.plainValue("sasl.mechanism") ?? "GSSAPI"
    mechanism = SaslMechanism(name: name)
    guard mechanism != nil else {
      throw properties.problem(
        "sasl.mechanism=\(name) is not supported; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER",
        with: "sasl.mechanism")
    }
    let module = LoginModule(try properties.value("sasl.jaas.config") ?? "")
    if mechanism == .oauthBearer {
      tokenSource = try Self.tokenSource(properties, module)
      return
    }
    guard let login = module?.login else {
      throw properties.problem(
        "sasl.jaas.config \(module == nil ? "is missing or malformed" : "has no user and password"); write "
          + #"org.apache.kafka.common.security.scram.ScramLoginModule required username="…" password="…";"#,
        with: "sasl.jaas.config")
    }
    user = login.user
    password = login.password
  }

  private static func tokenSource(_ properties: ClientProperties, _ module: LoginModule?) throws(ClientError)
    -> TokenSource
  {
    var values: [String: String] = [:]
    for name in TokenSource.names { values[name] = try properties.value(name) }
    do throws(AuthenticationError) { return try TokenSource(properties: values, options: module?.options ?? [:]) } catch
    {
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
