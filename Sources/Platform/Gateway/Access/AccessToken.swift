import Signatures
import Social

/// A token `USER.EXPIRES.HMAC`. It is valid for one user, or for all users if it belongs to another server (`any`).
public enum AccessToken {
  /// - Parameters:
  ///   - user: a user's number, or `any`.
  ///   - expires: Unix seconds.
  public static func make(for user: String, expires: Int64, key: [UInt8]) -> String {
    let text = "\(user).\(expires)"
    return text + "." + Signature.of(Array(text.utf8), key: key)
  }

  /// The user of a token. Nil if it is not signed with this key or has expired. `now`: Unix seconds.
  static func owner(of token: String, key: [UInt8], now: Int64) -> String? {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, let expires = Int64(parts[1]), expires > now, isUser(parts[0]),
      Signature.isValid(String(parts[2]), of: Array("\(parts[0]).\(parts[1])".utf8), key: key)
    else { return nil }
    return String(parts[0])
  }

  /// Whether a token can be created for this user.
  public static func isUser(_ text: some StringProtocol) -> Bool {
    text == "any" || UserID.number(Array(text.utf8)) != nil
  }
}

extension Caller {
  /// `user` is the token's user. Nil if no token is needed.
  init(_ user: String?) {
    guard let user, user != "any", let number = UserID.number(Array(user.utf8)) else {
      self = .anyone
      return
    }
    self = .user(number)
  }
}
