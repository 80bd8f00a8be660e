/// A complete request that the access policy has allowed.
///
/// All content comes from outside. `HTTPLimits` limits its size, and path and query are decoded and valid UTF-8. The
/// handler must check everything else.
public struct HTTPRequest: Sendable {
  public var method: HTTPMethod
  /// The decoded path, for logs. The router uses its segments, so an encoded slash does not separate segments.
  public var path: String
  /// The decoded query, in order: `a=1&b` is `("a", "1"), ("b", "")`.
  public var query: [(name: String, value: String)]
  /// In order, with names in lower case.
  public var headers: [(name: String, value: String)]
  public var body: [UInt8]
  /// The decoded segments that matched `{name}` in the route's pattern.
  public var parameters: [String: String]
  /// The owner of the request's token. Nil if tokens have no owners or are not required.
  public var user: String?

  public init(
    method: HTTPMethod, path: String, query: [(name: String, value: String)] = [],
    headers: [(name: String, value: String)] = [], body: [UInt8] = [], parameters: [String: String] = [:],
    user: String? = nil
  ) {
    self.method = method
    self.path = path
    self.query = query
    self.headers = headers
    self.body = body
    self.parameters = parameters
    self.user = user
  }

  /// The first header with this name, ignoring case.
  public func header(_ name: String) -> String? {
    let wanted = name.lowercased()
    return headers.first { $0.name == wanted }?.value
  }

  /// The first query parameter with this name.
  public func query(_ name: String) -> String? {
    query.first { $0.name == name }?.value
  }

  /// The id of the last event that a reconnecting browser has received (server-sent events, HTML standard).
  public var lastEventID: String? { header("last-event-id") }
}

/// A request method. Case matters (RFC 9110, 9.1).
public struct HTTPMethod: Hashable, Sendable, CustomStringConvertible {
  public let name: String

  public init(_ name: String) { self.name = name }

  public static let get = HTTPMethod("GET")
  public static let head = HTTPMethod("HEAD")
  public static let post = HTTPMethod("POST")
  public static let delete = HTTPMethod("DELETE")
  public static let options = HTTPMethod("OPTIONS")

  /// Whether it only reads (RFC 9110, 9.2.1). Requests of other origins are then allowed, except under `ownPagesOnly`.
  public var isSafe: Bool { self == .get || self == .head }

  public var description: String { name }
}
