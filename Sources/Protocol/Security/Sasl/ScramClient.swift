import Primitives
import Signatures

/// The client's side of a SCRAM authentication. It also checks that the server knows the user's credential.
struct ScramClient: Sendable {
  private enum State {
    case start
    case greeted
    case proven(signature: [UInt8])
    case ended
  }

  let mechanism: ScramMechanism
  private let user: String
  private let password: String
  private let nonce: String
  private var state = State.start
  /// The server chooses the number of iterations. Without a limit it could keep the client busy for minutes.
  private static let maxIterations = 1_000_000

  /// `nonce` must be a new text for each authentication.
  init(_ mechanism: ScramMechanism, user: String, password: String, nonce: String) {
    self.mechanism = mechanism
    self.user = user
    self.password = password
    self.nonce = nonce
  }

  private var firstMessage: String { "n=\(ScramText.encoded(user)),r=\(nonce)" }

  /// The next token for the server. `token` is the server's last one. Nil if the server has proved that it knows the
  /// credential.
  mutating func next(after token: [UInt8]) throws(SaslError) -> [UInt8]? {
    guard let text = String(validating: token, as: UTF8.self) else { throw .malformed("it is not UTF-8") }
    let before = state
    state = .ended
    switch before {
    case .start:
      state = .greeted
      return Array("n,,\(firstMessage)".utf8)
    case .greeted: return try prove(text)
    case .proven(let signature):
      guard let value = ScramAttributes(text[...])?.leading(["v"])?.first, let given = Base64.bytes(value) else {
        throw .malformed("it is not a server's final SCRAM message: \(text.prefix(100))")
      }
      guard areEqualSecrets(given, signature) else { throw .wrongServer }
      return nil
    case .ended: throw .malformed("the exchange has ended")
    }
  }

  private mutating func prove(_ text: String) throws(SaslError) -> [UInt8] {
    guard let values = ScramAttributes(text[...])?.leading(["r", "s", "i"]), let salt = Base64.bytes(values[1]),
      let iterations = Int(values[2]), values[0].hasPrefix(nonce), values[0] != nonce
    else { throw .malformed("it is not a server's first SCRAM message: \(text.prefix(100))") }
    guard (ScramMechanism.iterations.lowerBound...Self.maxIterations).contains(iterations) else {
      throw .malformed("\(iterations) iterations are too few or too many")
    }
    let hash = mechanism.hash
    let salted = hash.key(password: Array(password.utf8), salt: salt, iterations: iterations)
    let clientKey = hash.hmac(Array("Client Key".utf8), key: salted)
    let final = "c=biws,r=\(values[0])"
    let message = Array("\(firstMessage),\(text),\(final)".utf8)
    let proof = exclusiveOr(clientKey, hash.hmac(message, key: hash.hash(clientKey)))
    state = .proven(signature: hash.hmac(message, key: hash.hmac(Array("Server Key".utf8), key: salted)))
    return Array("\(final),p=\(Base64.text(proof))".utf8)
  }
}
