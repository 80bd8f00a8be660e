import Primitives
import Security
import WebTokens
import Wire

/// This node's login to the same listener of other nodes, or a mirror's to its source: a password, or tokens.
package final class NodeLogin {
  private let mechanism: SaslMechanism
  /// Nil with tokens.
  let user: String?
  private var password = ""
  private var tokens: (any TokenSupply)?
  private var extensions: [String: String] = [:]
  private var secrets: any RandomNumberGenerator

  package init(_ mechanism: SaslMechanism, user: String, password: String, secrets: any RandomNumberGenerator) {
    self.mechanism = mechanism
    self.user = user
    self.password = password
    self.secrets = secrets
  }

  package init(
    _ source: TokenSource, _ providers: any LoginProviders, say: @escaping @Sendable (String) -> Void,
    secrets: any RandomNumberGenerator
  ) {
    (mechanism, user, extensions, self.secrets) = (.oauthBearer, nil, source.extensions, secrets)
    tokens = providers.tokens(from: source, say: say)
  }

  /// For the next logins.
  package func replace(password: String) { self.password = password }
  package func replace(_ source: TokenSource) { tokens?.replace(source) }

  func noteRefusal() { tokens?.noteRefusal() }

  func begin() throws(AuthenticationError) -> Exchange {
    let password = try tokens?.token().text ?? password
    return Exchange(
      client: SaslClient(mechanism, user: user ?? "", password: password, extensions: extensions, using: &secrets))
  }

  /// One login on one connection: the mechanism's name, then tokens (KIP-152).
  struct Exchange {
    enum Step {
      case send([UInt8])
      /// `lifetime`: how long until the node must log in again. Zero means never.
      case done(lifetime: TimeSpan)
      case failed(String)
    }

    fileprivate var client: SaslClient
    private var hasMechanism = false

    fileprivate init(client: SaslClient) { self.client = client }

    func first(correlationID: Int32, clientID: String) -> [UInt8] {
      var request = SaslHandshakeRequest()
      request.mechanism = client.mechanism.name
      return request.frame(version: 1, correlationId: correlationID, clientId: clientID)
    }

    /// The next step after a response.
    mutating func next(after frame: UnsafeRawBufferPointer, correlationID: Int32, clientID: String) -> Step {
      do {
        var token: [UInt8] = []
        var lifetime = TimeSpan.zero
        if hasMechanism {
          let response = try SaslAuthenticateResponse.decodeFrame(frame, version: 1).response
          guard response.errorCode == 0 else { return .failed(response.errorMessage ?? "authentication failed") }
          token = response.authBytes
          lifetime = .milliseconds(response.sessionLifetimeMs)
        } else {
          let response = try SaslHandshakeResponse.decodeFrame(frame, version: 1).response
          guard response.errorCode == 0 else {
            return .failed(
              "\(client.mechanism.name) is not enabled there; \(response.mechanisms.joined(separator: ", ")) is")
          }
          hasMechanism = true
        }
        guard let next = try client.next(after: token) else { return .done(lifetime: lifetime) }
        var request = SaslAuthenticateRequest()
        request.authBytes = next
        return .send(request.frame(version: 1, correlationId: correlationID, clientId: clientID))
      } catch { return .failed("\(error)") }
    }
  }
}
