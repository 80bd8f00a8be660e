import JSON
import Primitives

/// Decides whether a JWT logs a client in to a broker (KIP-768). The rules for claims are those of Apache Kafka, which
/// differ from the gateway's: they allow for clocks that disagree, and demand `iat`.
public struct BrokerTokenRules: Sendable {
  /// Nil if any issuer will do.
  public var issuer: String?
  /// A token must be for one of these. If there are none, it must name no audience.
  public var audiences: [String] = []
  public var userClaim = "sub"
  public var scopeClaim = "scope"
  public var clockSkewSeconds = 30.0

  public init() {}

  /// The token's user, and when the token ends. Times are Unix seconds.
  public func login(with token: String, keys: [LoginKey], now: Double) throws(WebTokenRules.Fault) -> (
    user: String, expires: Double
  ) {
    let signed = try SignedToken(token, keys: keys)
    guard signed.header["cty"]?.string?.lowercased().hasSuffix("jwt") != true else { throw .format }
    func claim(_ name: String) -> JSON? { signed.claims[name].flatMap { $0 == .null ? nil : $0 } }
    guard ["iss", "sub", "jti"].compactMap(claim).allSatisfy({ $0.string != nil }) else { throw .format }
    guard issuer == nil || claim("iss")?.string == issuer else { throw .issuer }
    guard isForUs(claim("aud")) else { throw .audience }
    let expires = try end(claim, now: now.rounded(.down))
    guard Self.areScopes(claim(scopeClaim)) else { throw .scope }
    guard let user = claim(userClaim)?.string?.trimmedAsInJava, !user.isEmpty else { throw .user }
    return (user, expires)
  }

  private func isForUs(_ audience: JSON?) -> Bool {
    guard let audience else { return audiences.isEmpty }
    let named = (audience.array ?? [audience]).map(\.string)
    return !named.contains(nil) && audiences.contains(where: named.contains)
  }

  private func end(_ claim: (String) -> JSON?, now: Double) throws(WebTokenRules.Fault) -> Double {
    guard let expires = claim("exp")?.double?.rounded(.down), expires > now - clockSkewSeconds else { throw .expiry }
    guard let issued = claim("iat")?.double?.rounded(.down), issued >= 0, issued <= expires else { throw .issue }
    if let start = claim("nbf"), start.double?.rounded(.down) ?? .infinity > min(expires, now + clockSkewSeconds) {
      throw .early
    }
    return expires
  }

  /// Scopes give no permissions. Kafka only demands that they are not blank or repeated.
  private static func areScopes(_ claim: JSON?) -> Bool {
    guard let claim, let listed = claim.string == nil ? claim.array : [claim] else { return true }
    let scopes = Set(listed.compactMap { $0.string?.trimmedAsInJava })
    return scopes.count == listed.count && !scopes.contains("")
  }
}
