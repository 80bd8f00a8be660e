import Machine
import NodeConfiguration
import Security
import Settings
import WebTokens

/// Checks the tokens of a listener with OAUTHBEARER.
struct ListenerTokens {
  let supply: any KeySupply
  private var rules = BrokerTokenRules()
  /// The users whose tokens are refused. Nil if nodes authenticate to this listener with tokens.
  private let nodes: NodeUsers?

  init(_ listener: Endpoint, _ configuration: BrokerConfiguration, log: Logger) throws(ConfigurationError) {
    func value(_ setting: Setting) -> SettingValue? { configuration.value(setting, of: listener, for: .oauthBearer) }
    func text(_ setting: Setting) -> String? { value(setting)?.text.flatMap { $0.isEmpty ? nil : $0 } }
    rules.issuer = text(.saslOAuthBearerExpectedIssuer)
    rules.audiences = value(.saslOAuthBearerExpectedAudience)?.list ?? []
    rules.userClaim = text(.saslOAuthBearerSubClaimName) ?? rules.userClaim
    rules.scopeClaim = text(.saslOAuthBearerScopeClaimName) ?? rules.scopeClaim
    rules.clockSkewSeconds = Double(value(.saslOAuthBearerClockSkewSeconds)?.number ?? 0)
    let isForNodes =
      configuration.nodeMechanism(on: listener).flatMap(configuration.string) == SaslMechanism.oauthBearer.name
    nodes = isForNodes ? nil : NodeUsers(configuration, besides: listener)
    let url = text(.saslOAuthBearerJWKSEndpointURL) ?? ""
    let providers = try configuration.loginProviders.required()
    do throws(AuthenticationError) {
      supply = try providers.keys(
        at: url, ProviderAccess(options: configuration.loginModule(.oauthBearer, of: listener)?.options ?? [:]),
        renewingEvery: Double(value(.saslOAuthBearerJWKSEndpointRefreshMs)?.number ?? 0) / 1000, say: log.providerNews)
    } catch {
      throw ConfigurationError("\(listener.name): \(Setting.saslOAuthBearerJWKSEndpointURL) is \(url): \(error)")
    }
  }

  /// Whether the provider may have a key for this token that this node has not seen yet. Then the keys are read again.
  func lacksKey(for token: String) -> Bool {
    guard LoginKey.isMissing(for: token, among: supply.keys) else { return false }
    supply.noteUnknownKey()
    return true
  }

  /// Times are milliseconds since 1970.
  func owner(of token: String, at now: Int64) throws(SaslError) -> (user: String, expires: Int64) {
    let login: (user: String, expires: Double)
    do { login = try rules.login(with: token, keys: supply.keys, now: Double(now) / 1000) } catch {
      if error == .signature { supply.noteUnknownKey() }
      throw .invalidToken("\(error.rawValue)\(advice(error))")
    }
    guard nodes?.contains(login.user) != true else {
      throw .invalidToken("its user has the name of a node; see docs/guides/oauth.md#names-of-nodes")
    }
    return (login.user, Int64(min(login.expires, Double(Int32.max) * 100) * 1000))
  }

  private func advice(_ fault: WebTokenRules.Fault) -> String {
    let setting: Setting? =
      switch fault {
      case .issuer: .saslOAuthBearerExpectedIssuer
      case .audience: .saslOAuthBearerExpectedAudience
      case .user: .saslOAuthBearerSubClaimName
      case .algorithm, .signature: .saslOAuthBearerJWKSEndpointURL
      default: nil
      }
    return setting.map { "; see \($0)" } ?? ""
  }
}

extension (any LoginProviders)? {
  func required() throws(ConfigurationError) -> any LoginProviders {
    guard let self else { throw ConfigurationError("OAUTHBEARER needs a broker that runs as a process of its own") }
    return self
  }
}

extension Logger {
  var providerNews: @Sendable (String) -> Void { { warn("identity provider", "reason=\"\($0)\"") } }
}
