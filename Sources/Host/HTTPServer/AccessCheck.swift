/// An `AccessPolicy` for one address and port. Checks requests.
struct AccessCheck {
  private let policy: AccessPolicy
  /// Nil if the server has no tokens.
  private let tokens: TokenCheck?
  private let rule: TokenRule
  private let address: String
  private let port: UInt16
  private let listensOnAll: Bool
  /// Split into segments, as in the router: `/health%2Flive` is a different path than `/health/live`.
  private let publicPaths: [[String]]
  /// The `Host` values of nearly all requests. They are accepted without parsing.
  private let usualHosts: [String]

  init(_ policy: AccessPolicy, address: String, port: UInt16) throws(HTTPServerError) {
    self.policy = policy
    self.address = address.lowercased()
    self.port = port
    listensOnAll = ["", "0.0.0.0", "::"].contains(address)
    publicPaths = policy.publicPaths.map { path in
      path.dropFirst().split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    }
    usualHosts = ["127.0.0.1:\(port)", "localhost:\(port)"]
    let stated = policy.tokenRule?.applied(on: address, hosts: policy.hosts)
    let owner: (@Sendable (String) -> String?)?
    switch policy.authentication {
    case .none:
      guard Self.isLoopback(self.address) || (stated ?? .always) != .always else {
        throw .tokenRequired(address: address)
      }
      owner = nil
    case .openForReading: owner = nil
    case .tokens(let given): owner = given
    case .renewedToken(let present):
      guard AccessPolicy.Authentication.isFit(token: present()) else { throw .tokenUnfit }
      owner = { Self.isEqual(Array($0.utf8), Array(present().utf8)) ? "" : nil }
    }
    tokens = owner.map { TokenCheck(owner: $0, cookieName: "streamsocial-\(port)") }
    rule = stated ?? (owner == nil ? .optional : .always)
  }

  /// The response to a rejected request, or a redirect that sets the cookie. Nil if the request is allowed.
  func refusal(of head: RequestHead) -> HTTPResponse? {
    var user: String?
    return refusal(of: head, user: &user)
  }

  /// `user`: gets the owner of the request's token.
  func refusal(of head: RequestHead, user: inout String?) -> HTTPResponse? {
    // Only HTTP/1.0 may lack a host. Browsers always send one, so such a request is no DNS rebinding.
    let host = head.target.authority ?? head.only("host") ?? usualHosts[0]
    guard accepts(host: host) else {
      return .problem(421, "misdirected", "this server does not accept this Host; its operator can add it with --host")
    }
    if let answer = preflight(head) { return answer }
    if !head.method.isSafe {
      if case .openForReading = policy.authentication {
        return .problem(403, "read_only", "this server is read-only")
      }
      if let refusal = originRefusal(of: head, host: host) { return refusal }
    } else if policy.ownPagesOnly.contains(head.target.segments.first ?? ""), isFromAnotherSite(head),
      sharedOrigin(of: head) == nil
    {
      return .problem(403, "foreign_origin", "pages of this site may not read this")
    }
    switch tokens?.check(head, ignoresOtherSchemes: rule == .optional) ?? .absent {
    case .answer(let response): return response
    case .valid(let owner):
      user = owner
      return nil
    case .absent:
      if head.method.isSafe, publicPaths.contains(head.target.segments) { return nil }
      guard let demand = tokenDemand(head) else { return nil }
      guard let visitors = policy.visitors, visitors.admits(head) else { return demand }
      user = visitors.user
      return nil
    }
  }

  // MARK: Host

  func accepts(host: String) -> Bool {
    if usualHosts.contains(host) { return true }
    guard let (name, givenPort) = Self.nameAndPort(host.lowercased()) else { return false }
    if policy.allowsAnyHost { return true }
    for allowed in policy.hosts {
      guard let (allowedName, allowedPort) = Self.nameAndPort(allowed.lowercased()) else { continue }
      if allowedName == name, allowedPort == nil || allowedPort == givenPort { return true }
    }
    guard (givenPort ?? 80) == port else { return false }
    if ["localhost", "127.0.0.1", "::1"].contains(name) || name == address { return true }
    // A numeric address needs no name service, so nobody can have redirected it to this server.
    return listensOnAll && Self.isNumeric(name)
  }

  static func nameAndPort(_ host: String) -> (name: String, port: UInt16?)? {
    var name = host[...]
    var rest = Substring()
    if host.hasPrefix("[") {
      guard let end = host.firstIndex(of: "]") else { return nil }
      name = host[host.index(after: host.startIndex)..<end]
      rest = host[host.index(after: end)...]
    } else if let colon = host.firstIndex(of: ":") {
      name = host[..<colon]
      rest = host[colon...]
    }
    guard !name.isEmpty, !name.utf8.contains(where: { "/?#@\\, ".utf8.contains($0) }) else { return nil }
    if rest.isEmpty { return (String(name), nil) }
    guard rest.first == ":", rest.dropFirst().utf8.allSatisfy({ (0x30...0x39).contains($0) }),
      let port = UInt16(rest.dropFirst())
    else { return nil }
    return (String(name), port)
  }

  static func isLoopback(_ address: String) -> Bool {
    address == "localhost" || address == "::1" || address.hasPrefix("127.") && isNumeric(address)
  }

  private static func isNumeric(_ name: String) -> Bool {
    if name.contains(":") { return name.utf8.allSatisfy { "0123456789abcdef:.".utf8.contains($0) } }
    let parts = name.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
  }

  // MARK: Origin

  /// The origin of the page that sent the request, if it is one of the allowed ones.
  private func sharedOrigin(of head: RequestHead) -> String? {
    guard !policy.origins.isEmpty, let origin = head.only("origin"), policy.origins.contains(origin) else { return nil }
    return origin
  }

  /// The headers that allow the browser to pass the response to a page of this origin.
  func sharingHeaders(for head: RequestHead) -> [(name: String, value: String)] {
    guard let origin = sharedOrigin(of: head) else { return [] }
    return [
      ("Access-Control-Allow-Origin", origin), ("Vary", "Origin"), ("Access-Control-Expose-Headers", "Retry-After"),
      ("Cross-Origin-Resource-Policy", "cross-origin"),
    ]
  }

  /// The response to a CORS preflight request. It does not check tokens; the request itself does.
  private func preflight(_ head: RequestHead) -> HTTPResponse? {
    guard head.method == .options, head.only("access-control-request-method") != nil, sharedOrigin(of: head) != nil
    else { return nil }
    return HTTPResponse(
      status: 204,
      headers: [
        ("Access-Control-Allow-Methods", "GET, POST"),
        ("Access-Control-Allow-Headers", "Authorization, Content-Encoding, Content-Type, Last-Event-ID"),
        ("Access-Control-Max-Age", "600"),
      ])
  }

  private func originRefusal(of head: RequestHead, host: String) -> HTTPResponse? {
    if sharedOrigin(of: head) != nil { return nil }
    let origins = head.headers.filter { $0.name == "origin" }
    for origin in origins {
      guard origin.value == "http://" + host || origin.value == "https://" + host else {
        return .problem(403, "foreign_origin", "pages of this origin may not do this")
      }
    }
    return isFromAnotherSite(head) ? .problem(403, "foreign_origin", "pages of this site may not do this") : nil
  }

  /// Whether the browser says that a page of another origin sent the request. Another port of the same machine counts
  /// as another origin. Programs do not send this header, nor do browsers that use plain HTTP to other machines.
  private func isFromAnotherSite(_ head: RequestHead) -> Bool {
    head.headers.contains { $0.name == "sec-fetch-site" && $0.value != "same-origin" && $0.value != "none" }
  }

  // MARK: token

  /// The response to a request without a token. Nil if it needs none.
  private func tokenDemand(_ head: RequestHead) -> HTTPResponse? {
    guard rule == .always || rule == .public && head.isForwarded else { return nil }
    let reason = rule == .public ? " through a proxy" : ""
    let remedy =
      tokens == nil
      ? ", and this server has none; its operator can give it one with --token-file"
      : ": Authorization: Bearer, or ?token="
    return TokenCheck.unauthorized("a token is required\(reason)\(remedy)")
  }

  /// The time does not depend on the content, so it does not show how much of a guess was right.
  static func isEqual(_ given: [UInt8], _ secret: [UInt8]) -> Bool {
    var difference = given.count ^ secret.count
    for (index, byte) in given.enumerated() {
      difference |= Int(byte ^ secret[index % max(secret.count, 1)])
    }
    return difference == 0
  }
}
