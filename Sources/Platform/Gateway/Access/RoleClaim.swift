import JSON
import Primitives
import WebTokens

/// A value in a JWT's claim that gives its user a role: `CLAIM=VALUE`.
public struct RoleClaim: Sendable {
  private let name: String
  private let value: String

  /// Nil if a side is empty.
  public init?(_ text: String) {
    guard let sign = text.lastIndex(of: "="), sign > text.startIndex, text.index(after: sign) < text.endIndex else {
      return nil
    }
    name = String(text[..<sign])
    value = String(text[text.index(after: sign)...])
  }

  /// For a token whose signature was checked.
  static func isAny(of roles: [RoleClaim], in token: String) -> Bool {
    guard !roles.isEmpty, let payload = token.split(separator: ".").dropFirst().first.flatMap({ Base64.urlBytes($0) }),
      let claims = try? JSON(parsing: String(decoding: payload, as: UTF8.self))
    else { return false }
    return roles.contains { $0.holds(in: claims) }
  }

  /// A name with dots may be one claim, as Auth0's addresses are, or a path into objects.
  private func holds(in claims: JSON) -> Bool {
    let claim = claims[name] ?? name.split(separator: ".").reduce(claims as JSON?) { $0?[String($1)] }
    if case .array(let values)? = claim { return values.contains { $0.string == value } }
    if let text = claim?.string {
      return text == value || name == "scope" && text.split(separator: " ").contains(value[...])
    }
    return claim?.bool.map { "\($0)" } == value
  }
}
