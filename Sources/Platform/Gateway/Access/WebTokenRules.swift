import JSON
import Primitives
import Social

/// Decides whether a JSON Web Token (RFC 7519) is one of the app's, and whose it is.
public struct WebTokenRules: Sendable {
  /// Why a token is not valid. It has nothing from the token, so it can go into the log.
  enum Fault: String, Error {
    case format = "it is no JWT"
    case algorithm = "no key has its algorithm (alg) and id (kid)"
    case signature = "its signature is wrong"
    case issuer = "its issuer (iss) is not that of --jwt-issuer"
    case audience = "its audience (aud) is not that of --jwt-audience"
    case expiry = "it has expired, or has no expiry (exp)"
    case early = "it is not valid yet (nbf)"
    case user = "the claim of --jwt-user-claim has no user's id"
  }

  public var issuer: String
  public var audience: String
  /// The claim with the user's id.
  public var userClaim: String

  /// The login's clock may be ahead of the gateway's by this many seconds.
  private static let leeway = 60.0

  public init(issuer: String, audience: String, userClaim: String = "sub") {
    self.issuer = issuer
    self.audience = audience
    self.userClaim = userClaim
  }

  /// `now`: Unix seconds.
  func user(of token: String, keys: [LoginKey], now: Double) throws(Fault) -> UserID {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let header = Base64.urlBytes(parts[0]).flatMap(Self.json), header["crit"] == nil,
      let payload = Base64.urlBytes(parts[1]), let signature = Base64.urlBytes(parts[2])
    else { throw .format }
    let id = header["kid"]?.string
    let fitting = keys.filter { $0.algorithm == header["alg"]?.string && ($0.id == nil || id == nil || $0.id == id) }
    guard !fitting.isEmpty else { throw .algorithm }
    let signed = Array("\(parts[0]).\(parts[1])".utf8)
    guard fitting.contains(where: { $0.isValid(signature, of: signed) }) else { throw .signature }
    guard let claims = Self.json(payload) else { throw .format }
    guard claims["iss"]?.string == issuer else { throw .issuer }
    guard (claims["aud"]?.array ?? [claims["aud"] ?? .null]).contains(.string(audience)) else { throw .audience }
    guard let expiry = claims["exp"]?.double, expiry > now else { throw .expiry }
    if let start = claims["nbf"], start != .null, start.double ?? .infinity > now + Self.leeway { throw .early }
    guard let user = user(in: payload) else { throw .user }
    return user
  }

  private static func json(_ bytes: [UInt8]) -> JSON? {
    String(validating: bytes, as: UTF8.self).flatMap { try? JSON(parsing: $0) }
  }

  /// A number keeps all its digits.
  private func user(in payload: [UInt8]) -> UserID? {
    guard let claim = try? JSON.members(of: payload).first(where: { $0.name == userClaim }) else { return nil }
    if let text = claim.value.string { return UserID(text) }
    return claim.text.allSatisfy { (48...57).contains($0) } ? UserID(claim.text) : nil
  }
}
