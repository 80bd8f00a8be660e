extension RequestHead {
  /// Headers that proxies, load balancers and tunnels add: RFC 7239, RFC 9110 (7.6.3), RFC 8586, and common custom.
  private static let proxyHeaders: Set = [
    "forwarded", "via", "cdn-loop", "x-real-ip", "x-client-ip", "x-cluster-client-ip", "client-ip", "true-client-ip",
    "cf-connecting-ip", "fastly-client-ip", "fly-client-ip", "x-scheme", "x-url-scheme", "front-end-https",
  ]
  private static let proxyPrefixes = ["x-forwarded", "forwarded-", "x-original-", "x-envoy-"]

  /// Whether the request shows that it came through a proxy.
  var isForwarded: Bool {
    // A plain `proxy_pass` of nginx adds no header, and replaces `Host` with our own address. But it speaks HTTP/1.0
    // and asks to close the connection, which a real client of that version has no reason to do.
    if isHTTP10, first("host") != nil, first("connection") == "close" { return true }
    return headers.contains { header in
      Self.proxyHeaders.contains(header.name) || Self.proxyPrefixes.contains { header.name.hasPrefix($0) }
    }
  }

  /// Whether a proxy says that its client uses TLS.
  var cameOverTLS: Bool { first("x-forwarded-proto")?.lowercased() == "https" }
}
