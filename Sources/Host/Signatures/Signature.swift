/// HMAC-SHA256 (RFC 2104): proves that the author of a text knows a key.
public enum Signature {
  /// The signature as 64 hexadecimal digits.
  public static func of(_ message: [UInt8], key: [UInt8]) -> String {
    let digits = Array("0123456789abcdef")
    return String(HashFunction.sha256.hmac(message, key: key).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] })
  }

  public static func isValid(_ signature: String, of message: [UInt8], key: [UInt8]) -> Bool {
    areEqualSecrets(Array(signature.utf8), Array(of(message, key: key).utf8))
  }
}
