import Primitives
import Signatures
import Social
import WebTokens

/// A token `USER.EXPIRES.HMAC`. It is valid for one user, or for all users if it belongs to another server (`any`). A
/// user's name is written as `~` and base64url, because it may have any character.
public enum AccessToken {
  /// `user` is nil for a server. `expires`: Unix seconds.
  public static func make(for user: UserID?, expires: Int64, key: [UInt8]) -> String {
    let name = user.map { $0.isNumber ? "\($0)" : "~" + Base64.urlText($0.name.utf8) } ?? "any"
    let text = "\(name).\(expires)"
    return text + "." + Signature.of(Array(text.utf8), key: key)
  }

  /// Nil if the token is not signed with this key or has expired. `now`: Unix seconds.
  static func caller(of token: String, key: [UInt8], now: Int64) -> Caller? {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let expires = Int64(parts[1]), expires > now,
      Signature.isValid(String(parts[2]), of: Array("\(parts[0]).\(parts[1])".utf8), key: key)
    else { return nil }
    if parts[0] == "any" { return .anyone }
    let name = parts[0].hasPrefix("~") ? Base64.urlBytes(parts[0].dropFirst()) : Array(parts[0].utf8)
    return name.flatMap { UserID($0) }.map(Caller.user)
  }
}

extension Caller {
  /// The owner of a token, as the HTTP server passes it on. No user's id is empty.
  var owner: String { user?.description ?? "" }

  /// `owner` is nil for a server's token, and if no token is needed.
  init(_ owner: String?) { self = owner.map { .user(UserID($0) ?? .nobody) } ?? .anyone }
}
