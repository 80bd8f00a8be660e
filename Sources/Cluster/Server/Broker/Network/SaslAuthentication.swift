import Machine
import Primitives
import Security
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
      return now < expires ? nil : "the session has expired: see connections.max.reauth.ms, or its token has ended"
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

  /// Why the login will fail, once the client has been told that its token is invalid.
  var pendingRefusal: SaslError? { if case .exchanging(let server) = state { server.refusal } else { nil } }

  /// Whether this message has a JWT whose key may be new.
  func lacksKey(for message: [UInt8]) -> Bool {
    guard case .exchanging(let server) = state, let token = server.bearerToken(in: message) else { return false }
    return login.tokens?.lacksKey(for: token) == true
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
        let limit = login.maxLifetimes[server.mechanism]
        let left = server.expires.map { TimeSpan.milliseconds(max(0, $0.subtracting(clamping: users.wallClock))) }
        let lifetime = [limit, left].compactMap { $0 }.min()
        expires = lifetime.map { now + $0 } ?? .distantFuture
        return .authenticated(found, answer, lifetime: lifetime ?? .zero)
      }
    } catch {
      return .failed(message: error.clientMessage(server.mechanism), reason: "\(error)")
    }
  }
}

