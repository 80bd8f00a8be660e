/// The rules for access to the server. They are checked before a handler runs and before a body is read.
///
/// - `Host` must be a loopback name with the server's port, the server's address, or one of `hosts` (otherwise 421).
///   This stops attacks by DNS rebinding, where a page's own host name is changed to point to this server.
/// - If a browser sends a request that is not GET or HEAD, it must come from the server's own pages: `Origin` must be
///   the server's, and `Sec-Fetch-Site` must be `same-origin` or `none` (otherwise 403). Under `ownPagesOnly`, the
///   second rule also applies to GET and HEAD.
/// - A token comes as `Authorization: Bearer`, as a cookie, or as `?token=` in a GET request. The last form is answered
///   with a redirect that sets the cookie (`HttpOnly`, `SameSite=Strict`). A wrong token gets 401, and so does a missing
///   one that `tokenRule` demands. Tokens are compared in constant time.
public struct AccessPolicy: Sendable {
  public enum Authentication: Sendable {
    /// There are no tokens. Allowed only on a loopback address, unless `tokenRule` is `optional`.
    case none
    /// There is one token at a time (16 to 512 letters, digits and `-._~+/=`).
    case renewedToken(@Sendable () -> String)
    /// The closure returns the owner of a valid token (`HTTPRequest.user`).
    case tokens(@Sendable (String) -> String?)
    /// Everyone may read (GET and HEAD), but nothing else. For pages with metrics in a private network.
    case openForReading

    /// One token that does not change.
    public static func token(_ text: String) -> Authentication { .renewedToken { text } }

    /// Whether it is a b64token of RFC 6750, which is also valid in a cookie, and has a good length.
    public static func isFit(token: String) -> Bool {
      (16...512).contains(token.utf8.count)
        && token.utf8.allSatisfy { byte in
          switch byte {
          case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: true
          default: "-._~+/=".utf8.contains(byte)
          }
        }
    }
  }

  /// What may be read without a token although `tokenRule` demands one.
  public struct Visitors: Sendable {
    private let paths: [[Substring]]
    private let closedParameters: Set<String>
    let user: String

    /// In `paths`, `*` stands for one segment. Handlers see `user` as the owner of a visitor's request.
    public init(paths: [String], closedParameters: Set<String>, user: String) {
      self.paths = paths.map { $0.split(separator: "/") }
      self.closedParameters = closedParameters
      self.user = user
    }

    func admits(_ head: RequestHead) -> Bool {
      guard head.method.isSafe, !head.target.query.contains(where: { closedParameters.contains($0.name) }) else {
        return false
      }
      return paths.contains { path in path.elementsEqual(head.target.segments) { $0 == "*" || $0 == $1 } }
    }
  }

  public var visitors: Visitors?
  public var authentication: Authentication
  /// Which requests need a token. Nil: all if there are tokens, otherwise none.
  public var tokenRule: TokenRule?
  /// Other names by which clients may call the server: `name`, or `name:port` to allow only this port.
  public var hosts: [String]
  /// Whether every `Host` is accepted. For metrics, because scrapers use their own names for the server.
  public var allowsAnyHost: Bool
  /// Paths that need no token, for health checks. They must match exactly.
  public var publicPaths: [String]
  /// First path segments that pages of other sites may not request at all. A browser hides the response from such
  /// pages, but the server would still have to compute it.
  public var ownPagesOnly: Set<String>
  /// Other sites whose pages have the same rights as the server's own, for example `https://app.example`. They get the
  /// necessary CORS headers. They cannot use the cookie, so they must send a token.
  public var origins: [String]

  public init(
    _ authentication: Authentication = .none, tokenRule: TokenRule? = nil, hosts: [String] = [],
    allowsAnyHost: Bool = false, publicPaths: [String] = [], ownPagesOnly: Set<String> = [], origins: [String] = [],
    visitors: Visitors? = nil
  ) {
    self.visitors = visitors
    self.authentication = authentication
    self.tokenRule = tokenRule
    self.hosts = hosts
    self.allowsAnyHost = allowsAnyHost
    self.publicPaths = publicPaths
    self.ownPagesOnly = ownPagesOnly
    self.origins = origins
  }
}
