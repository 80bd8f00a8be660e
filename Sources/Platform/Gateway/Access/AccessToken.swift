import Primitives
import Signatures
import Social
import WebTokens

/// A token `USER.EXPIRES.HMAC`. It is valid for one user, or for all users if it belongs to another server (`any`). A
/// user's name is written as `~` and base64url, because it may have any character. A moderator's token begins with `m-`.
public enum AccessToken {
  private static let moderatorMark = "m-"

  /// `user` is nil for a server. `expires`: Unix seconds.
  public static func make(for user: UserID?, isModerator: Bool = false, expires: Int64, key: [UInt8]) -> String {
    let name = user.map { $0.isNumber ? "\($0)" : "~" + Base64.urlText($0.name.utf8) } ?? "any"
    let text = "\(isModerator && user != nil ? moderatorMark : "")\(name).\(expires)"
    return text + "." + Signature.of(Array(text.utf8), key: key)
  }

  /// Nil if the token is not signed with this key or has expired. `now`: Unix seconds.
  static func caller(of token: String, key: [UInt8], now: Int64) -> Caller? {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let expires = Int64(parts[1]), expires > now,
      Signature.isValid(String(parts[2]), of: Array("\(parts[0]).\(parts[1])".utf8), key: key)
    else { return nil }
    if parts[0] == "any" { return .anyone }
    let written = parts[0].trimmingPrefix(moderatorMark)
    let name = written.hasPrefix("~") ? Base64.urlBytes(written.dropFirst()) : Array(written.utf8)
    return name.flatMap { UserID($0) }.map(written == parts[0] ? Caller.user : Caller.moderator)
  }
}

extension Caller {
  /// The owner of a token, as the HTTP server passes it on. No user's id is empty or has a control character.
  var owner: String { user.map { (mayModerate ? "\u{1}" : "") + $0.description } ?? "" }

  /// `owner` is nil for a server's token, and if no token is needed.
  init(_ owner: String?) {
    if let owner, owner.utf8.first == 1 {
      self = .moderator(UserID(Array(owner.utf8.dropFirst())) ?? .nobody)
    } else {
      self = owner.map { .user(UserID($0) ?? .nobody) } ?? .anyone
    }
  }
}
