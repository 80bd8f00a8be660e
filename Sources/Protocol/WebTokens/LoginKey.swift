import JSON
import Primitives
import Signatures

/// A key with which a login signs its JWTs. The key decides which algorithms count, so a token cannot make a server
/// take a public key for a shared secret.
public struct LoginKey: Sendable {
  enum Material: Sendable {
    case secret([UInt8])
    case key(PublicKey)
  }

  /// What is wrong with a file of keys.
  public struct Mistake: Error {
    public var reason: String
    /// Whether it has keys, but only such that cannot be used. It then still says that all others are withdrawn.
    public var isWellFormed = false
  }

  var material: Material
  /// The `kid` of a JSON Web Key.
  var id: String?
  /// Its `alg`, which excludes the others.
  var onlyAlgorithm: String?

  private static let shortestSecret = 16

  public var isSecret: Bool { if case .secret = material { true } else { false } }

  /// Whether it is shorter than RFC 7518, section 3.2, demands. Many apps have such a secret, so it is accepted.
  public var isWeak: Bool { if case .secret(let secret) = material { secret.count < 32 } else { false } }

  var algorithms: [String] {
    let possible = if case .key(let key) = material { key.algorithms } else { ["HS256"] }
    return possible.filter { onlyAlgorithm == nil || $0 == onlyAlgorithm }
  }

  /// Whether a JWT with this header can be signed with this key.
  func fits(_ header: JSON) -> Bool {
    let named = header["kid"]?.string
    return algorithms.contains(header["alg"]?.string ?? "") && (id == nil || named == nil || id == named)
  }

  /// Whether the token may be signed with a newer key than these. It checks no signature, so it costs little.
  public static func isMissing(for token: String, among keys: [LoginKey]) -> Bool {
    guard let header = Base64.urlBytes(token.prefix { $0 != "." }).flatMap({ try? SignedToken.object($0) }) else {
      return false
    }
    return keys.isEmpty || header["kid"]?.string.map { id in !keys.contains { $0.id == id || $0.fits(header) } } == true
  }

  func isValid(_ signature: [UInt8], of message: [UInt8], by algorithm: String) -> Bool {
    switch material {
    case .secret(let secret): areEqualSecrets(signature, HashFunction.sha256.hmac(message, key: secret))
    case .key(let key): key.isValid(signature, of: message, by: algorithm)
    }
  }

  /// The content of a file with a shared secret, without what an editor adds: a byte order mark and the line's end.
  public static func secret(in saved: [UInt8]) throws(Mistake) -> LoginKey {
    var secret: [UInt8]
    do { secret = try saved.savedKey() } catch { throw Mistake(reason: error.description) }
    while secret.last == 0x0a || secret.last == 0x0d { secret.removeLast() }
    let text = String(decoding: secret, as: UTF8.self)
    if text.contains("-----BEGIN ") || text.contains("\"kty\"") {
      throw Mistake(reason: "it has a key and no shared secret. Use --jwt-key for it")
    }
    guard secret.count >= shortestSecret else {
      throw Mistake(
        reason:
          "a secret of less than \(shortestSecret) bytes can be guessed. Configure a longer one in the token issuer")
    }
    return LoginKey(material: .secret(secret))
  }

  /// The keys in a file with PEM blocks, also inside JSON as with Firebase, a JSON Web Key, or a set of them (JWKS, RFC 7517).
  public static func keys(in saved: [UInt8]) throws(Mistake) -> [LoginKey] {
    let text: String
    do { text = try String(savedText: saved) } catch { throw Mistake(reason: error.description) }
    if text.contains("PRIVATE KEY-----") {
      throw Mistake(reason: "it has a private key. Only the public one is needed: openssl pkey -in FILE -pubout")
    }
    var keys = pemKeys(text)
    var isWellFormed = text.contains("-----END ")
    if text.trimmedAsInJava.hasPrefix("{") {
      let json: JSON
      do throws(JSONError) { json = try JSON(parsing: text) } catch { throw Mistake(reason: "\(error)") }
      if json == .object([]) || json["keys"]?.array?.isEmpty == true { return [] }
      isWellFormed = isWellFormed || json["keys"]?.array != nil || json["kty"]?.string != nil
      keys += (json["keys"]?.array ?? [json]).compactMap(webKey)
    }
    guard keys.isEmpty else { return keys }
    throw Mistake(
      reason:
        "it has no public key as PEM or JWKS: RSA with at least 2,048 bits, ECDSA or Ed25519. For HS256, the gateway "
        + "has --jwt-secret",
      isWellFormed: isWellFormed)
  }

  private static func pemKeys(_ text: String) -> [LoginKey] {
    // Keys from environment variables often have `\n` for their line breaks.
    let parts = text.replacing("\\n", with: "").split(separator: "-----")
    return zip(parts, parts.dropFirst()).compactMap { label, content in
      guard label.hasPrefix("BEGIN "), let format = PublicKey.Format(rawValue: String(label.dropFirst(6))),
        let der = Base64.bytes(String(content.filter { !$0.isWhitespace }))
      else { return nil }
      return PublicKey(der: der, format).map { LoginKey(material: .key($0)) }
    }
  }

  /// Nil for keys with another purpose or algorithm, which a set may also have.
  private static func webKey(_ json: JSON) -> LoginKey? {
    func bytes(_ name: String) -> [UInt8] { json[name]?.string.flatMap { Base64.urlBytes($0) } ?? [] }
    let material: Material? =
      switch (json["kty"]?.string, json["crv"]?.string ?? "") {
      case ("RSA", _): PublicKey(modulus: bytes("n"), exponent: bytes("e")).map(Material.key)
      case ("EC", let name):
        PublicKey.Curve(rawValue: name).flatMap { PublicKey(x: bytes("x"), y: bytes("y"), on: $0) }.map(Material.key)
      case ("OKP", "Ed25519"): PublicKey(ed25519: bytes("x")).map(Material.key)
      case ("oct", _) where bytes("k").count >= shortestSecret: .secret(bytes("k"))
      default: nil
      }
    guard let material, json["use"]?.string ?? "sig" == "sig" else { return nil }
    if let operations = json["key_ops"]?.array, !operations.contains(.string("verify")) { return nil }
    let key = LoginKey(material: material, id: json["kid"]?.string, onlyAlgorithm: json["alg"]?.string)
    return key.algorithms.isEmpty ? nil : key
  }
}
