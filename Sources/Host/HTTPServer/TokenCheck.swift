/// Finds a request's token, and checks it.
struct TokenCheck {
  enum Outcome {
    /// The request has no token.
    case absent
    /// `user` is nil if tokens have no owners.
    case valid(user: String?)
    /// A refusal, or the redirect that sets the cookie.
    case answer(HTTPResponse)
  }

  /// Returns the owner of a token, or nil if the token is not valid.
  let owner: @Sendable (String) -> String?
  /// Cookies do not depend on the port, so the name must differ for two servers on one machine.
  let cookieName: String

  /// `ignoresOtherSchemes`: whether an `Authorization` without `Bearer` is meant for a proxy that logs users in.
  func check(_ head: RequestHead, ignoresOtherSchemes: Bool) -> Outcome {
    let inAddress = head.target.query.filter { $0.name == "token" }.map(\.value)
    guard inAddress.allSatisfy({ owner($0) != nil }) else { return .answer(Self.invalid) }
    let authorizations = head.headers.filter { $0.name == "authorization" }.map(\.value)
    if let bearer = authorizations.first(where: { $0.prefix(6).lowercased() == "bearer" }) {
      guard authorizations.count == 1, bearer.dropFirst(6).first == " " else { return .answer(Self.invalid) }
      return validated(bearer.dropFirst(7)) ?? .answer(Self.invalid)
    }
    if let token = inAddress.first {
      guard head.method.isSafe else {
        return .answer(Self.unauthorized("?token= works only with GET; send the token as Authorization: Bearer"))
      }
      // A page of another site can give an `EventSource` neither a header nor this server's cookie.
      if head.only("accept") == "text/event-stream" { return validated(token[...]) ?? .answer(Self.invalid) }
      let headers = [("Location", head.target.removing("token")), ("Set-Cookie", cookie(token, for: head))]
      return .answer(HTTPResponse(status: 303, headers: headers))
    }
    if let outcome = checkCookies(head) { return outcome }
    guard authorizations.isEmpty || ignoresOtherSchemes else {
      return .answer(Self.unauthorized("Authorization must have the form: Bearer TOKEN"))
    }
    return .absent
  }

  /// Nil if the request has no cookie of this server.
  private func checkCookies(_ head: RequestHead) -> Outcome? {
    let pairs = head.headers.filter { $0.name == "cookie" }.flatMap { $0.value.split(separator: ";") }
    let tokens = pairs.map { $0.drop { $0 == " " } }.filter { $0.hasPrefix(cookieName + "=") }
    guard !tokens.isEmpty else { return nil }
    for pair in tokens {
      if let outcome = validated(pair.dropFirst(cookieName.count + 1)) { return outcome }
    }
    // People cannot easily delete a cookie, and an old one would lock them out of a page that needs no token.
    var response = Self.unauthorized("this browser's token is wrong or has expired, and is now forgotten; load again")
    response.headers.append(("Set-Cookie", cookie("", for: head) + "; Max-Age=0"))
    return .answer(response)
  }

  private func validated(_ token: Substring) -> Outcome? {
    owner(String(token)).map { .valid(user: $0.isEmpty ? nil : $0) }
  }

  private func cookie(_ token: String, for head: RequestHead) -> String {
    "\(cookieName)=\(token); Path=/; HttpOnly; SameSite=Strict" + (head.cameOverTLS ? "; Secure" : "")
  }

  private static var invalid: HTTPResponse { unauthorized("the token is wrong or has expired") }

  static func unauthorized(_ message: String) -> HTTPResponse {
    var response = HTTPResponse.problem(401, "token_required", message)
    response.headers.append(("WWW-Authenticate", "Bearer realm=\"streamsocial\""))
    return response
  }
}
