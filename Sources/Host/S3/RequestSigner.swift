import Primitives
import Signatures

/// Signs requests with AWS Signature Version 4.
struct RequestSigner {
  let keys: AccessKeys

  /// The headers with those that prove who sends the request.
  ///
  /// - Parameters:
  ///   - path: encoded, and `query` as `query(_:)` makes it.
  ///   - headers: with names in lower case, among them `host` and `x-amz-content-sha256`.
  ///   - now: milliseconds since 1970.
  func signed(
    _ method: String, path: String, query: String, headers: [String: String], region: String, now: Int64
  ) -> [String: String] {
    let time = Timestamp.wholeSeconds(milliseconds: now).filter { $0 != "-" && $0 != ":" }
    var headers = headers
    headers["x-amz-date"] = time
    headers["x-amz-security-token"] = keys.token
    let sorted = headers.sorted { $0.key < $1.key }
    let names = sorted.map(\.key).joined(separator: ";")
    let lines = sorted.map { "\($0.key):\($0.value)\n" }.joined()
    let request = [method, path, query, lines, names, headers["x-amz-content-sha256"] ?? ""].joined(separator: "\n")
    let scope = [String(time.prefix(8)), region, "s3", "aws4_request"]
    let key = scope.reduce(Array("AWS4\(keys.secret)".utf8)) { HashFunction.sha256.hmac(Array($1.utf8), key: $0) }
    let text = ["AWS4-HMAC-SHA256", time, scope.joined(separator: "/"), Self.sha256(Array(request.utf8))]
    let signature = Signature.of(Array(text.joined(separator: "\n").utf8), key: key)
    headers["authorization"] =
      "\(text[0]) Credential=\(keys.id)/\(text[2]), SignedHeaders=\(names), Signature=\(signature)"
    return headers
  }

  static func sha256(_ bytes: [UInt8]) -> String { HashFunction.sha256.hash(bytes).map(digits).joined() }

  /// Stores refuse a query unless it is sorted and encoded exactly like this.
  static func query(_ values: [String: String]) -> String {
    values.sorted { $0.key < $1.key }.map { "\($0.key)=\(encoded($0.value))" }.joined(separator: "&")
  }

  static func encoded(_ text: String, keeping signs: String = "") -> String {
    text.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isKept = byte < 128 && (character.isLetter || character.isNumber || ("-._~" + signs).contains(character))
      return isKept ? String(character) : "%" + digits(byte).uppercased()
    }.joined()
  }

  private static func digits(_ byte: UInt8) -> String { (byte < 16 ? "0" : "") + String(byte, radix: 16) }
}
