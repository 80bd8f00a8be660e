import Primitives
import Signatures

/// The broker's side of a SCRAM authentication: two messages from the client, two responses.
///
/// An unknown user gets a salt like everybody else, always the same one, and fails only at the proof. So nobody can
/// find out which users exist.
struct ScramServer: Sendable {
  private enum State {
    case start
    /// If `isKnown` is false, the user does not exist and the credential is a decoy.
    case challenged(name: String, isKnown: Bool, ScramCredential, nonce: String, header: String, transcript: String)
    case ended
  }

  let mechanism: ScramMechanism
  private let ownNonce: String
  private var state = State.start

  /// `nonce` must be a new text for each authentication.
  init(_ mechanism: ScramMechanism, nonce: String) {
    self.mechanism = mechanism
    ownNonce = nonce
  }

  mutating func evaluate(_ token: [UInt8], _ credentials: some SaslCredentials) throws(SaslError) -> SaslStep {
    guard let text = String(validating: token, as: UTF8.self) else { throw .malformed("it is not UTF-8") }
    let before = state
    state = .ended
    switch before {
    case .start: return try challenge(text, credentials)
    case .challenged(let name, let isKnown, let credential, let nonce, let header, let transcript):
      let signature = try verify(text, credential, nonce: nonce, header: header, transcript: transcript)
      // The proof is computed for unknown users, too. So the response time does not show whether a user exists.
      guard let signature, isKnown else { throw .wrongCredentials }
      return .authenticated(Principal(user: name), Array("v=\(Base64.text(signature))".utf8))
    case .ended: throw .malformed("the exchange has ended")
    }
  }

  /// Answers `n,[a=AUTHZID],n=USER,r=NONCE` with `r=NONCE+OURS,s=SALT,i=ITERATIONS`.
  private mutating func challenge(
    _ text: String, _ credentials: some SaslCredentials
  ) throws(SaslError) -> SaslStep {
    let parts = text.split(separator: ",", maxSplits: 2, omittingEmptySubsequences: false)
    // `y` means: the client supports channel binding to TLS, and thinks that the server does not. This is true.
    guard parts.count == 3, parts[0] == "n" || parts[0] == "y", parts[1].isEmpty || parts[1].hasPrefix("a="),
      let values = ScramAttributes(parts[2])?.leading(["n", "r"]), ScramText.isNonce(values[1]),
      let name = ScramText.decoded(values[0]), let authorized = ScramText.decoded(String(parts[1].dropFirst(2)))
    else { throw .malformed("it is not a client's first SCRAM message") }
    guard authorized.isEmpty || authorized == name else { throw .otherAuthorizationID }
    let known = credentials.scramCredential(mechanism, of: name)
    let credential = known ?? decoy(for: name, credentials.decoyKey)
    let nonce = values[1] + ownNonce
    let answer = "r=\(nonce),s=\(Base64.text(credential.salt)),i=\(credential.iterations)"
    state = .challenged(
      name: name, isKnown: known != nil, credential, nonce: nonce, header: "\(parts[0]),\(parts[1]),",
      transcript: "\(parts[2]),\(answer),")
    return .challenge(Array(answer.utf8))
  }

  /// Checks `c=HEADER,r=NONCE,p=PROOF`. Returns the server's signature, or nil if the proof is wrong.
  private func verify(
    _ text: String, _ credential: ScramCredential, nonce: String, header: String, transcript: String
  ) throws(SaslError) -> [UInt8]? {
    guard let attributes = ScramAttributes(text[...]), let values = attributes.leading(["c", "r"]),
      let proof = attributes.last("p").flatMap({ Base64.bytes($0) }), let comma = text.lastIndex(of: ",")
    else { throw .malformed("it is not a client's final SCRAM message") }
    // librdkafka before 2.6.1 sends its own nonce twice. We accept this, because our nonce still follows and prevents
    // the replay of old messages.
    let isNonce = values[1] == nonce || values[1] == nonce.dropLast(ownNonce.count) + nonce
    guard isNonce, values[0] == Base64.text(header.utf8) else {
      throw .malformed("it belongs to another exchange")
    }
    let hash = mechanism.hash
    let message = Array((transcript + text[..<comma]).utf8)
    guard proof.count == hash.size else { return nil }
    let clientKey = exclusiveOr(proof, hash.hmac(message, key: credential.storedKey))
    guard areEqualSecrets(hash.hash(clientKey), credential.storedKey) else { return nil }
    return hash.hmac(message, key: credential.serverKey)
  }

  private func decoy(for name: String, _ key: [UInt8]) -> ScramCredential {
    let hash = mechanism.hash
    let salt = hash.hmac(Array("salt \(name)".utf8), key: key)
    return ScramCredential(
      salt: Array(salt.prefix(ScramMechanism.saltBytes)), iterations: ScramMechanism.usualIterations,
      storedKey: hash.hmac(Array("key \(name)".utf8), key: key), serverKey: salt)
  }
}
