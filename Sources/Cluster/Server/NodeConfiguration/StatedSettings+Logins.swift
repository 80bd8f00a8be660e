import Security
import Settings
import WebTokens

/// The mechanisms with which clients authenticate to a listener with SASL.
extension StatedSettings {
  /// Kafka's own classes for OpenID Connect, whose work a node does without being told.
  static func isBuiltInClass(_ name: String, _ value: String) -> Bool {
    let classes = [
      "OAuthBearerValidatorCallbackHandler", "OAuthBearerLoginCallbackHandler", "DefaultJwtValidator",
      "BrokerJwtValidator", "DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever",
    ]
    return name.hasSuffix(".class") && value.hasPrefix("org.apache.kafka.common.security.oauthbearer.")
      && classes.contains { value.hasSuffix(".\($0)") }
  }

  /// Those that are enabled. OAUTHBEARER counts only with keys, because unsigned tokens are never accepted.
  func mechanisms(of listener: Endpoint) -> [SaslMechanism] {
    let named = (value(.saslEnabledMechanisms, of: listener)?.list ?? []).compactMap { SaslMechanism(name: $0) }
    return named.filter { $0 != .oauthBearer || !keysURL(of: listener).isEmpty }
  }

  private func keysURL(of listener: Endpoint) -> String {
    value(.saslOAuthBearerJWKSEndpointURL, of: listener, for: .oauthBearer)?.text ?? ""
  }

  mutating func checkLogins(of listener: Endpoint) {
    let (mechanisms, line) = (mechanisms(of: listener), name(.saslEnabledMechanisms, of: listener))
    for mechanism in mechanisms { checkLoginModule(name(.saslJaasConfig, of: listener, for: mechanism)) }
    if mechanisms.contains(.oauthBearer) {
      checkTokens(of: listener)
    } else if value(.saslEnabledMechanisms, of: listener)?.list?.contains(SaslMechanism.oauthBearer.name) == true {
      let reason =
        "OAUTHBEARER on \(listener.name) needs \(Setting.saslOAuthBearerJWKSEndpointURL), the provider's keys"
      mechanisms.isEmpty ? refuse(line: line, reason) : warn(line: line, "\(reason); the mechanism is off")
    }
    guard !listener.securityProtocol.isEncrypted else { return }
    let allowance = Setting.streamsocialAllowPlainWithoutTLS
    if mechanisms.contains(.plain), value(allowance)?.flag != true {
      refuse(
        line: line,
        "\(listener.name): PLAIN would send passwords in the clear; use SASL_SSL, or SCRAM-SHA-512. For tests, set "
          + "\(allowance)=true (KAFKA_STREAMSOCIAL_ALLOW_PLAIN_WITHOUT_TLS)")
    } else if !listener.isLoopback, let open = mechanisms.first(where: { $0 == .plain || $0 == .oauthBearer }) {
      warn(
        line: line, "\(listener.name) has no TLS, so an eavesdropper can read and replay \(open.name) credentials")
    }
  }

  private mutating func checkLoginModule(_ name: String) {
    guard let line = values[name], !isRefused(line: name) else { return }
    let (module, known) = (
      line.prefix { !$0.isWhitespace }, ["Plain", "Scram", "OAuthBearer"].map { "\($0)LoginModule" }
    )
    if LoginModule(line) == nil {
      refuse(line: name, "\(name) is not `…LoginModule required name=\"value\" …;`")
    } else if !known.contains(where: { module.hasSuffix($0) }) {
      refuse(line: name, "\(name) can only have \(known.joined(separator: " or ")); Java classes cannot be loaded")
    }
  }

  private mutating func checkTokens(of listener: Endpoint) {
    let (url, line) = (keysURL(of: listener), name(.saslOAuthBearerJWKSEndpointURL, of: listener, for: .oauthBearer))
    if !url.isProviderURL, !isRefused(line: line) {
      refuse(line: line, "\(line) must begin with https://, http:// or file:")
    } else if url.lowercased().hasPrefix("http://"), !url.isLoopbackURL {
      warn(line: line, "\(line) has no TLS, so an on-path attacker can replace the keys and authenticate as any user")
    }
    let issuer = Setting.saslOAuthBearerExpectedIssuer
    if !isOperators(name(issuer, of: listener, for: .oauthBearer)) {
      refuse(
        line: line,
        "\(listener.name) would accept tokens of every issuer that uses these keys, such as another tenant. Set "
          + "\(issuer) to your tokens' iss claim. To accept that, set: \(issuer)=")
    }
  }
}
