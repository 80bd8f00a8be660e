import COpenSSL

/// A hash function, with HMAC (RFC 2104) and keys from passwords (PBKDF2, RFC 8018).
public enum HashFunction: Sendable {
  case sha256, sha512

  /// The length of a hash in bytes.
  public var size: Int { self == .sha256 ? 32 : 64 }

  public func hash(_ message: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: size)
    _ = EVP_Digest(message, message.count, &digest, nil, function, nil)
    return digest
  }

  public func hmac(_ message: [UInt8], key: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: size)
    _ = HMAC(function, key, Int32(clamping: key.count), message, message.count, &digest, nil)
    return digest
  }

  /// PBKDF2 with HMAC. The key is as long as a hash. An iteration takes about 0.3 µs, so limit the number that a peer
  /// can request.
  public func key(password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8] {
    var key = [UInt8](repeating: 0, count: size)
    password.withUnsafeBytes {
      _ = PKCS5_PBKDF2_HMAC(
        $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: password.count), salt,
        Int32(clamping: salt.count), Int32(clamping: iterations), function, Int32(size), &key)
    }
    return key
  }

  private var function: OpaquePointer? { self == .sha256 ? EVP_sha256() : EVP_sha512() }
}

/// Whether two secrets are equal. The time does not depend on where they differ, so an attacker learns nothing from it.
public func areEqualSecrets(_ a: [UInt8], _ b: [UInt8]) -> Bool {
  a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0
}

/// For stores that know no other checksum. It is not secure.
package func md5(_ message: [UInt8]) -> [UInt8] {
  var digest = [UInt8](repeating: 0, count: 16)
  _ = EVP_Digest(message, message.count, &digest, nil, EVP_md5(), nil)
  return digest
}
