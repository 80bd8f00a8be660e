import JSON
import Primitives

/// Decides whether a JSON Web Token (RFC 7519) is a login, and whose it is.
public struct WebTokenRules: Sendable {
  /// Why a token is not valid. It has nothing from the token, so it can go into a log.
  public enum Fault: String, Error {
    case format = "it is no JWT"
    case repetition = "it has a claim twice"
    case algorithm = "no key has its algorithm (alg) and id (kid)"
    case signature = "its signature is wrong"
    case issuer = "it has another issuer (iss)"
    case audience = "it has another audience (aud)"
    case purpose = "it is a refresh token, or is not meant for authentication"
    case binding = "it is bound to a client's key (cnf), which cannot be checked here"
    case expiry = "it has expired, or has no expiry (exp)"
    case early = "it is not valid yet (nbf)"
    case issue = "it has no valid time of issue (iat)"
    case scope = "it has a blank or repeated scope"
    case user = "it has no valid id of a user"
  }

  public var issuer: String
  /// A token must be for one of these. `none` stands for tokens that name neither an audience nor a client.
  public var audiences: [String]
  /// The claim with the user's id.
  public var userClaim: String

  /// The login's clock may be ahead of ours by this many seconds.
  private static let leeway = 60.0

  public init(issuer: String, audiences: [String], userClaim: String = "sub") {
    self.issuer = issuer
    self.audiences = audiences
    self.userClaim = userClaim
  }

  /// `now`: Unix seconds.
  public func user(of token: String, keys: [LoginKey], now: Double) throws(Fault) -> String {
    let signed = try SignedToken(token, keys: keys)
    let (header, claims, payload) = (signed.header, signed.claims, signed.payload)
    guard claims["iss"]?.string == issuer else { throw .issuer }
    guard Self.audiences(in: claims).contains(where: audiences.contains) else { throw .audience }
    guard Self.isLogin(header, claims) else { throw .purpose }
    if let binding = claims["cnf"], binding != .null { throw .binding }
    guard let expiry = claims["exp"]?.double, expiry > now else { throw .expiry }
    if let start = claims["nbf"], start != .null, start.double ?? .infinity > now + Self.leeway { throw .early }
    guard let user = claims[userClaim]?.string ?? number(in: payload) else { throw .user }
    return user
  }

  /// Without `aud`, the client counts: Cognito has it in `client_id`, Clerk in `azp`, Okta in `cid`, Entra in `appid`.
  private static func audiences(in claims: JSON) -> [String] {
    for name in ["aud", "client_id", "azp", "cid", "appid"] {
      guard let value = claims[name], value != .null, value != .array([]) else { continue }
      return (value.array ?? [value]).compactMap(\.string)
    }
    return ["none"]
  }

  /// Apps also use these claims for other things, such as the type of an account. So unknown values pass.
  private static let purposeClaims = ["typ", "type", "token_type", "tokenType", "token_use", "use", "kind", "purpose"]
  private static let otherPurposes = ["refresh", "offline", "logout", "reset", "verify", "verification"]

  /// A provider signs its other tokens with the same keys (RFC 8725, sections 3.11 and 3.12).
  private static func isLogin(_ header: JSON, _ claims: JSON) -> Bool {
    let type = header["typ"]?.string?.lowercased() ?? ""
    if type.hasSuffix("+jwt"), !type.split(whereSeparator: { !$0.isLetter }).contains(where: loginTypes.contains) {
      return false
    }
    // Logout tokens and other security events name their events by URIs (RFC 8417).
    if case .object(let events)? = claims["events"], events.contains(where: { $0.0.contains(":") }) { return false }
    if claims["refresh"]?.bool == true || ["refresh", "refresh_token"].contains(claims["scope"]?.string ?? "") {
      return false
    }
    let purposes = [type] + purposeClaims.compactMap { claims[$0]?.string?.lowercased() }
    return !purposes.contains { purpose in otherPurposes.contains { purpose.firstRange(of: $0) != nil } }
  }

  private static let loginTypes: Set<Substring> = ["at", "access", "id", "session"]

  /// The user's claim with all its digits, if it is a number.
  private func number(in payload: [UInt8]) -> String? {
    guard let claim = try? JSON.members(of: payload).first(where: { $0.name == userClaim }) else { return nil }
    return claim.text.allSatisfy { (48...57).contains($0) } ? String(decoding: claim.text, as: UTF8.self) : nil
  }
}
