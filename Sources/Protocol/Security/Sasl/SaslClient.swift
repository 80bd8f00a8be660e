/// The client's side of an authentication, for all mechanisms.
public struct SaslClient: Sendable {
  private enum Exchange {
    case plain([UInt8]?)
    case scram(ScramClient)
    case bearer([UInt8]?)
  }

  public let mechanism: SaslMechanism
  private var exchange: Exchange

  /// For OAUTHBEARER, the password is the token. `random` must be unpredictable.
  public init(
    _ mechanism: SaslMechanism, user: String, password: String, extensions: [String: String] = [:],
    using random: inout some RandomNumberGenerator
  ) {
    self.mechanism = mechanism
    exchange =
      switch mechanism {
      case .plain: .plain(Array("\0\(user)\0\(password)".utf8))
      case .scram(let scram):
        .scram(ScramClient(scram, user: user, password: password, nonce: ScramText.nonce(&random)))
      case .oauthBearer: .bearer(BearerExchange.message(token: password, extensions: extensions))
      }
  }

  /// The next token for the server. `token` is the server's last one, and empty at first. Nil if the authentication is
  /// complete.
  public mutating func next(after token: [UInt8] = []) throws(SaslError) -> [UInt8]? {
    switch exchange {
    case .plain(let first):
      exchange = .plain(nil)
      return first
    case .scram(var scram):
      defer { exchange = .scram(scram) }
      return try scram.next(after: token)
    case .bearer(let first):
      exchange = .bearer(nil)
      // Any answer to the token is a refusal. The broker ends the login after it has been acknowledged.
      return first ?? (token.isEmpty ? nil : [1])
    }
  }
}
