import JSON
import Primitives

/// A JSON Web Token (RFC 7519) that one of the trusted keys has signed. Its claims are not checked yet.
struct SignedToken {
  let header: JSON
  let claims: JSON
  /// The text of the claims.
  let payload: [UInt8]

  init(_ token: String, keys: [LoginKey]) throws(WebTokenRules.Fault) {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let head = Base64.urlBytes(parts[0]), let payload = Base64.urlBytes(parts[1]),
      let signature = Base64.urlBytes(parts[2])
    else { throw .format }
    let header = try Self.object(head)
    guard header["crit"] == nil else { throw .format }
    let (fitting, algorithm) = (keys.filter { $0.fits(header) }, header["alg"]?.string ?? "")
    guard !fitting.isEmpty else { throw .algorithm }
    let signed = Array("\(parts[0]).\(parts[1])".utf8)
    guard fitting.contains(where: { $0.isValid(signature, of: signed, by: algorithm) }) else { throw .signature }
    (self.header, self.payload, claims) = (header, payload, try Self.object(payload))
  }

  /// Parsers disagree on which of two members with one name counts, so such a token has no certain meaning.
  static func object(_ bytes: [UInt8]) throws(WebTokenRules.Fault) -> JSON {
    guard let text = String(validating: bytes, as: UTF8.self), let json = try? JSON(parsing: text),
      case .object(let members) = json
    else { throw .format }
    guard Set(members.map(\.0)).count == members.count else { throw .repetition }
    return json
  }
}
