import Testing

@testable import HTTPServer

/// Which requests need a token, tested without sockets.
@Suite struct TokenRuleTests {
  private typealias Headers = [(name: String, value: String)]
  private static let local: Headers = [("Host", "127.0.0.1:8081")]

  private func check(
    _ rule: TokenRule, address: String = "127.0.0.1", hosts: [String] = ["localhost"]
  ) throws -> AccessCheck {
    let policy = AccessPolicy(
      .tokens { $0 == "good" ? "7" : nil }, tokenRule: rule, hosts: hosts, publicPaths: ["/health"])
    return try AccessCheck(policy, address: address, port: 8081)
  }

  private func answer(
    _ check: AccessCheck, _ headers: Headers, _ method: String = "GET", _ target: String = "/a", isHTTP10: Bool = false
  ) throws -> HTTPResponse {
    let target = try #require(RequestTarget(target))
    let head = try RequestHead(method: method, target: target, isHTTP10: isHTTP10, headers: headers)
    return check.refusal(of: head) ?? HTTPResponse(status: 200)
  }

  @Test(arguments: TokenRule.allCases)
  func aTokenThatIsSentIsAlwaysChecked(_ rule: TokenRule) throws {
    let check = try check(rule)
    let wrong: [Headers] = [
      [("Authorization", "Bearer bad")], [("Authorization", "bearer")], [("Cookie", "streamsocial-8081=bad")],
      [("Authorization", "Bearer good"), ("Authorization", "Bearer bad")],
    ]
    for (method, path) in [("GET", "/a"), ("POST", "/a"), ("GET", "/health")] {
      for headers in wrong { #expect(try answer(check, Self.local + headers, method, path).status == 401) }
      #expect(try answer(check, Self.local, method, path + "?token=bad").status == 401)
    }
    var user: String?
    let head = try RequestHead(method: "POST", target: "/a", headers: Self.local + [("Authorization", "Bearer good")])
    #expect(check.refusal(of: head, user: &user) == nil && user == "7")
  }

  @Test(arguments: [
    "Forwarded", "X-Forwarded-For", "x-forwarded-host", "X-Forwarded-Proto", "X-Real-IP", "Via", "CF-Connecting-IP",
    "X-Original-Forwarded-For",
  ])
  func forwardedRequestsNeedAToken(_ name: String) throws {
    let headers = Self.local + [(name, "127.0.0.1")]
    #expect(try answer(check(.public), headers).status == 401)
    #expect(try answer(check(.public), headers + [("Authorization", "Bearer good")]).status == 200)
    #expect(try answer(check(.public), headers, "GET", "/health").status == 200)
    #expect(try answer(check(.optional), headers).status == 200)
  }

  @Test func aServerForItsOwnMachineNeedsNoToken() throws {
    for host in ["127.0.0.1:8081", "[::1]:8081", "LOCALHOST:9000"] {
      #expect(try answer(check(.public), [("Host", host)]).status == 200, "\(host)")
      #expect(try answer(check(.always), [("Host", host)]).status == 401, "\(host)")
    }
  }

  @Test(arguments: [("127.0.0.1", "social.example"), ("127.0.0.1", "platform:8081"), ("0.0.0.0", "localhost")])
  func noHostOpensAServerThatOthersCanReach(address: String, name: String) throws {
    let check = try check(.public, address: address, hosts: [name])
    for host in ["127.0.0.1:8081", "localhost:8081", "[::1]:8081", name] {
      #expect(try answer(check, [("Host", host)]).status == 401, "\(host)")
      #expect(try answer(check, [("Host", host)], "GET", "http://localhost:8081/a").status == 401, "\(host)")
      #expect(try answer(check, [("Host", host), ("Authorization", "Bearer good")]).status == 200, "\(host)")
    }
    #expect(try answer(check, [], isHTTP10: true).status == 401)
  }

  @Test func aPlainProxyPassOfNginxIsNoticed() throws {
    let closing = Self.local + [("Connection", "close")]
    #expect(try answer(check(.public), closing, isHTTP10: true).status == 401)
    #expect(try answer(check(.public), closing).status == 200)
    #expect(try answer(check(.public), Self.local, isHTTP10: true).status == 200)
  }

  @Test func healthChecksNeedNoHostButGainNothingWithoutOne() throws {
    for method in ["GET", "OPTIONS"] {
      #expect(try answer(check(.always), [], method, "/health", isHTTP10: true).status == 200)
    }
    #expect(try answer(check(.public, hosts: ["social.example"]), [], isHTTP10: true).status == 401)
    #expect(try answer(check(.public, hosts: []), [], isHTTP10: true).status == 200)
  }

  @Test func theLoginOfAProxyIsNoToken() throws {
    let basic = Self.local + [("Authorization", "Basic YTpi")]
    #expect(try answer(check(.optional), basic).status == 200)
    #expect(try answer(check(.public), basic).status == 401)
    #expect(try answer(check(.always), basic + [("Cookie", "streamsocial-8081=good")]).status == 200)
  }

  @Test func cookiesAreForgottenIfWrongAndKeptSecretOverTLS() throws {
    func cookie(_ headers: Headers, _ target: String) throws -> String? {
      try answer(check(.public), Self.local + headers, "GET", target).headers.first { $0.name == "Set-Cookie" }?.value
    }
    let old: Headers = [("Cookie", "streamsocial-8081=bad")]
    #expect(try cookie(old, "/")?.hasSuffix("Max-Age=0") == true)
    #expect(try cookie(old, "/?token=good")?.hasPrefix("streamsocial-8081=good;") == true)
    #expect(try cookie([("X-Forwarded-Proto", "https")], "/?token=good")?.hasSuffix("; Secure") == true)
  }

  @Test func aServerWithoutTokensRefusesThoseWhoNeedOne() throws {
    let check = try AccessCheck(AccessPolicy(tokenRule: .public), address: "127.0.0.1", port: 8081)
    #expect(try answer(check, Self.local).status == 200)
    #expect(try answer(check, Self.local + [("Via", "1.1 proxy"), ("Authorization", "Bearer any")]).status == 401)
    #expect(throws: HTTPServerError.tokenRequired(address: "0.0.0.0")) {
      try AccessCheck(AccessPolicy(tokenRule: .public), address: "0.0.0.0", port: 8081)
    }
  }
}
