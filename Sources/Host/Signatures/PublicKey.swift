import COpenSSL

/// A key that checks signatures of a SHA-256 hash: RSA (PKCS #1 v1.5), or ECDSA on the curve P-256.
public final class PublicKey: @unchecked Sendable {
  public enum Kind: Sendable { case rsa, p256 }

  /// The structures in which a key can be, named like their PEM labels.
  public enum Format: String, Sendable {
    case subjectPublicKeyInfo = "PUBLIC KEY"
    case rsa = "RSA PUBLIC KEY"
    case certificate = "CERTIFICATE"
  }

  public let kind: Kind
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
    var curve = [CChar](repeating: 0, count: 32)
    _ = EVP_PKEY_get_group_name(found, &curve, curve.count, nil)
    if EVP_PKEY_get_base_id(found) == EVP_PKEY_RSA, EVP_PKEY_get_bits(found) >= 2048 {
      kind = .rsa
    } else if curve.starts(with: "prime256v1".utf8CString) {
      kind = .p256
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

  /// A point on P-256.
  public convenience init?(x: [UInt8], y: [UInt8]) {
    guard x.count <= 32, y.count <= 32 else { return nil }
    let ellipticCurve = Self.element(6, [0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1])
    let p256 = Self.element(6, [0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7])
    let point = [x, y].flatMap { [UInt8](repeating: 0, count: 32 - $0.count) + $0 }
    let info = Self.element(0x30, ellipticCurve + p256) + Self.element(3, [0, 4] + point)
    self.init(der: Self.element(0x30, info), .subjectPublicKeyInfo)
  }

  deinit { EVP_PKEY_free(key) }

  /// A signature of ECDSA is its two numbers with 32 bytes each (RFC 7518, 3.4).
  public func isValid(_ signature: [UInt8], of message: [UInt8]) -> Bool {
    guard kind == .rsa || signature.count == 64, let context = EVP_MD_CTX_new() else { return false }
    defer {
      EVP_MD_CTX_free(context)
      ERR_clear_error()
    }
    let bytes =
      kind == .rsa ? signature : Self.sequence(ofIntegers: [Array(signature[..<32]), Array(signature[32...])])
    return EVP_DigestVerifyInit(context, nil, EVP_sha256(), nil, key) == 1
      && EVP_DigestVerify(context, bytes, bytes.count, message, message.count) == 1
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
