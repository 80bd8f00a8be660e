import COpenSSL

/// A key that checks the signatures of JSON Web Tokens (RFC 7518, section 3, and RFC 8037).
public final class PublicKey: @unchecked Sendable {
  /// The curves of ECDSA, by their names in a JSON Web Key.
  public enum Curve: String, CaseIterable, Sendable {
    case p256 = "P-256"
    case p384 = "P-384"
    case p521 = "P-521"

    /// `size`: the bytes of a coordinate.
    fileprivate var facts: (algorithm: String, size: Int, nameInOpenSSL: String, identifier: [UInt8]) {
      switch self {
      case .p256: ("ES256", 32, "prime256v1", [0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7])
      case .p384: ("ES384", 48, "secp384r1", [0x2b, 0x81, 4, 0, 0x22])
      case .p521: ("ES512", 66, "secp521r1", [0x2b, 0x81, 4, 0, 0x23])
      }
    }
  }

  /// The structures in which a key can be, named like their PEM labels.
  public enum Format: String, Sendable {
    case subjectPublicKeyInfo = "PUBLIC KEY"
    case rsa = "RSA PUBLIC KEY"
    case certificate = "CERTIFICATE"
  }

  /// Those that this kind of key is for, such as `RS256`.
  public let algorithms: [String]
  private let curve: Curve?
  /// OpenSSL does not change a key that it only uses for checks.
  private let key: OpaquePointer

  /// Nil if the bytes are damaged, or the key is of another kind, or is an RSA key of less than 2,048 bits.
  public init?(der: [UInt8], _ format: Format) {
    defer { ERR_clear_error() }
    let found = der.withUnsafeBufferPointer { bytes -> OpaquePointer? in
      var start = bytes.baseAddress
      switch format {
      case .subjectPublicKeyInfo: return d2i_PUBKEY(nil, &start, bytes.count)
      case .rsa: return d2i_PublicKey(EVP_PKEY_RSA, nil, &start, bytes.count)
      case .certificate:
        let certificate = d2i_X509(nil, &start, bytes.count)
        defer { X509_free(certificate) }
        return certificate.flatMap(X509_get_pubkey)
      }
    }
    guard let found else { return nil }
    var name = [CChar](repeating: 0, count: 32)
    _ = EVP_PKEY_get_group_name(found, &name, name.count, nil)
    curve = Curve.allCases.first { name.starts(with: $0.facts.nameInOpenSSL.utf8CString) }
    if EVP_PKEY_get_base_id(found) == EVP_PKEY_RSA, EVP_PKEY_get_bits(found) >= 2048 {
      algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]
    } else if EVP_PKEY_get_base_id(found) == EVP_PKEY_ED25519 {
      algorithms = ["EdDSA"]
    } else if let curve {
      algorithms = [curve.facts.algorithm]
    } else {
      EVP_PKEY_free(found)
      return nil
    }
    key = found
  }

  /// The numbers are big-endian, as in a JSON Web Key.
  public convenience init?(modulus: [UInt8], exponent: [UInt8]) {
    self.init(der: Self.sequence(ofIntegers: [modulus, exponent]), .rsa)
  }

  public convenience init?(x: [UInt8], y: [UInt8], on curve: Curve) {
    let size = curve.facts.size
    guard x.count <= size, y.count <= size else { return nil }
    let kind = Self.element(6, [0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1]) + Self.element(6, curve.facts.identifier)
    self.init(kind: kind, point: [4] + [x, y].flatMap { [UInt8](repeating: 0, count: size - $0.count) + $0 })
  }

  public convenience init?(ed25519 point: [UInt8]) {
    self.init(kind: Self.element(6, [0x2b, 0x65, 0x70]), point: point)
  }

  private convenience init?(kind: [UInt8], point: [UInt8]) {
    self.init(der: Self.element(0x30, Self.element(0x30, kind) + Self.element(3, [0] + point)), .subjectPublicKeyInfo)
  }

  deinit { EVP_PKEY_free(key) }

  /// A signature of ECDSA is its two numbers, each as long as a coordinate.
  public func isValid(_ signature: [UInt8], of message: [UInt8], by algorithm: String) -> Bool {
    guard algorithms.contains(algorithm), let context = EVP_MD_CTX_new() else { return false }
    defer {
      EVP_MD_CTX_free(context)
      ERR_clear_error()
    }
    var bytes = signature
    if let size = curve?.facts.size {
      guard signature.count == 2 * size else { return false }
      bytes = Self.sequence(ofIntegers: [Array(signature[..<size]), Array(signature[size...])])
    }
    let hash = algorithm == "EdDSA" ? nil : EVP_get_digestbyname("SHA" + algorithm.dropFirst(2))
    var options: OpaquePointer?
    guard EVP_DigestVerifyInit(context, &options, hash, nil, key) == 1 else { return false }
    if algorithm.hasPrefix("PS") {
      guard EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0,
        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0
      else { return false }
    }
    return EVP_DigestVerify(context, bytes, bytes.count, message, message.count) == 1
  }

  // MARK: - DER (X.690)

  private static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
    guard content.count >= 0x80 else { return [tag, UInt8(content.count)] + content }
    let length = withUnsafeBytes(of: content.count.bigEndian) { Array($0.drop { $0 == 0 }) }
    return [tag, 0x80 | UInt8(length.count)] + length + content
  }

  private static func sequence(ofIntegers numbers: [[UInt8]]) -> [UInt8] {
    let integers = numbers.flatMap { number -> [UInt8] in
      let digits = Array(number.drop { $0 == 0 })
      return element(2, digits.first ?? 0x80 >= 0x80 ? [0] + digits : digits)
    }
    return element(0x30, integers)
  }
}
