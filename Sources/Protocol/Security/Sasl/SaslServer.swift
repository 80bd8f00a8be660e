import Signatures

public enum SaslMechanism: Hashable, Sendable {
  case plain
  case scram(ScramMechanism)
  case oauthBearer

  public var name: String {
    switch self {
    case .plain: "PLAIN"
    case .scram(let mechanism): mechanism.name
    case .oauthBearer: "OAUTHBEARER"
    }
  }

  public static let all: [SaslMechanism] = [.plain, .scram(.sha256), .scram(.sha512), .oauthBearer]

  public init?(name: String) {
    guard let mechanism = Self.all.first(where: { $0.name == name }) else { return nil }
    self = mechanism
  }
}

/// Why an authentication failed. The description is for the log. Clients get `clientMessage`.
public enum SaslError: Error, Equatable, CustomStringConvertible {
  case malformed(String)
  /// The user does not exist or the password is wrong. The client does not learn which.
  case wrongCredentials
  /// The client asked to act as another user, which Kafka does not allow.
  case otherAuthorizationID
  /// Only in clients: the server does not know the user's credential, so it is the wrong server.
  case wrongServer
  /// The reason is only for the log.
  case invalidToken(String)

  public var description: String {
    switch self {
    case .malformed(let reason): "Malformed SASL token: \(reason)"
    case .wrongCredentials: "Invalid username or password"
    case .otherAuthorizationID: "Client requested an authorization id that is different from username"
    case .wrongServer: "The server did not prove that it knows this user"
    case .invalidToken(let reason): "Invalid token, because \(reason)"
    }
  }

  /// The error message of SaslAuthenticate with the code SASL_AUTHENTICATION_FAILED.
  public func clientMessage(_ mechanism: SaslMechanism) -> String {
    if case .invalidToken = self { return BearerExchange.invalidToken }
    if self == .otherAuthorizationID || (self == .wrongCredentials && mechanism == .plain) {
      return "Authentication failed: \(self)"
    }
    return "Authentication failed during authentication due to invalid credentials with SASL mechanism "
      + mechanism.name
  }
}

/// The users' credentials that a broker knows.
public protocol SaslCredentials {
  func scramCredential(_ mechanism: ScramMechanism, of user: String) -> ScramCredential?
  /// For PLAIN. Compare with `areEqualSecrets`.
  func isPassword(_ password: String, of user: String) -> Bool
  /// Random bytes that clients do not know. They are used to create salts for users that do not exist.
  var decoyKey: [UInt8] { get }
  /// For OAUTHBEARER. `expires`: milliseconds since 1970.
  func owner(ofToken token: String) throws(SaslError) -> (user: String, expires: Int64)
}

extension SaslCredentials {
  public func owner(ofToken token: String) throws(SaslError) -> (user: String, expires: Int64) {
    throw .invalidToken("there are no keys")
  }
}

/// The server's reaction to a client's token.
public enum SaslStep: Equatable, Sendable {
  case challenge([UInt8])
  /// The authentication is complete. The token must still be sent to the client.
  case authenticated(Principal, [UInt8])
}

/// The broker's side of an authentication, for all mechanisms. It does no I/O: pass it the token of each
/// SaslAuthenticate request. After an error it cannot be used again.
public struct SaslServer: Sendable {
  private enum Exchange {
    case plain
    case scram(ScramServer)
    case bearer(BearerExchange)
  }

  public let mechanism: SaslMechanism
  private var exchange: Exchange

  /// `random` must be unpredictable.
  public init(_ mechanism: SaslMechanism, using random: inout some RandomNumberGenerator) {
    self.mechanism = mechanism
    exchange =
      switch mechanism {
      case .plain: .plain
      case .scram(let scram): .scram(ScramServer(scram, nonce: ScramText.nonce(&random)))
      case .oauthBearer: .bearer(BearerExchange())
      }
  }

  /// When the token of a complete login ends, in milliseconds since 1970. Nil for a password.
  public var expires: Int64? { if case .bearer(let bearer) = exchange { bearer.expires } else { nil } }

  /// The error, if the last challenge has told the client that its login will fail.
  public var refusal: SaslError? { if case .bearer(let bearer) = exchange { bearer.refusal } else { nil } }

  /// The JWT, if this message would have to be checked against a provider's keys.
  public func bearerToken(in message: [UInt8]) -> String? {
    mechanism == .oauthBearer && refusal == nil ? (try? BearerExchange.parse(message))?.token : nil
  }

  public mutating func evaluate(_ token: [UInt8], _ credentials: some SaslCredentials) throws(SaslError) -> SaslStep {
    switch exchange {
    case .plain: return try Self.plain(token, credentials)
    case .scram(var scram):
      defer { exchange = .scram(scram) }
      return try scram.evaluate(token, credentials)
    case .bearer(var bearer):
      defer { exchange = .bearer(bearer) }
      return try bearer.evaluate(token, credentials)
    }
  }

  /// RFC 4616: `[AUTHZID] NUL USER NUL PASSWORD`.
  private static func plain(_ token: [UInt8], _ credentials: some SaslCredentials) throws(SaslError) -> SaslStep {
    let parts = token.split(separator: 0, maxSplits: 3, omittingEmptySubsequences: false).map {
      String(validating: $0, as: UTF8.self)
    }
    guard parts.count == 3, let authorized = parts[0], let user = parts[1], let password = parts[2] else {
      throw .malformed("it does not have 3 texts")
    }
    guard !user.isEmpty, !password.isEmpty else { throw .malformed("no username or no password") }
    guard credentials.isPassword(password, of: user) else { throw .wrongCredentials }
    guard authorized.isEmpty || authorized == user else { throw .otherAuthorizationID }
    return .authenticated(Principal(user: user), [])
  }
}
