/// The messages of OAUTHBEARER (RFC 7628), and the broker's side of them.
struct BearerExchange: Sendable {
  /// When the accepted token ends, in milliseconds since 1970.
  private(set) var expires: Int64?
  private(set) var refusal: SaslError?

  static let separator: Character = "\u{1}"
  /// All that a client learns about a token that is refused.
  static let invalidToken = #"{"status":"invalid_token"}"#

  static func message(token: String, extensions: [String: String]) -> [UInt8] {
    let pairs = ["auth=Bearer \(token)"] + extensions.map { "\($0.key)=\($0.value)" }.sorted()
    return Array((["n,,"] + pairs + ["", ""]).joined(separator: String(separator)).utf8)
  }

  /// A client's first message has the form `n,[a=USER],^Aauth=Bearer TOKEN^A[NAME=VALUE^A]…^A`.
  static func parse(_ message: [UInt8]) throws(SaslError) -> (token: String, asUser: String?) {
    let parts = message.split(separator: 1, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    let header = parts.first?.split(separator: ",", omittingEmptySubsequences: false) ?? []
    let pairs = parts.dropFirst().dropLast(2).map { $0.split(separator: "=", maxSplits: 1) }
    guard parts.suffix(2) == ["", ""], header.count == 3, header[0] == "n", header[2].isEmpty,
      header[1].isEmpty || header[1].hasPrefix("a="),
      pairs.allSatisfy({ $0.count == 2 && $0[0].allSatisfy { $0.isASCII && $0.isLetter } }),
      let words = pairs.last(where: { $0[0] == "auth" })?[1].split(separator: " "), words.count == 2,
      words[0].lowercased() == "bearer"
    else { throw .malformed("it is not a client's first OAUTHBEARER message") }
    let user = String(header[1].dropFirst(2)).replacing("=2C", with: ",").replacing("=3D", with: "=")
    return (String(words[1]), header[1].isEmpty ? nil : user)
  }

  mutating func evaluate(_ message: [UInt8], _ credentials: some SaslCredentials) throws(SaslError) -> SaslStep {
    // The client must acknowledge the refusal before the login fails.
    if let refusal { throw refusal }
    let (token, asUser) = try Self.parse(message)
    let owner: (user: String, expires: Int64)
    do { owner = try credentials.owner(ofToken: token) } catch {
      refusal = error
      return .challenge(Array(Self.invalidToken.utf8))
    }
    guard asUser == nil || asUser == owner.user else { throw .otherAuthorizationID }
    expires = owner.expires
    return .authenticated(Principal(user: owner.user), [])
  }
}
