/// The authenticated identity of a client: a type, usually `User`, and a name.
public struct Principal: Hashable, Sendable, CustomStringConvertible {
  public var type: String
  public var name: String
  /// A second name, if the client's certificate has another subject in OpenSSL's form than in Java's. Rights and quotas
  /// of both names apply.
  public var alias: String?

  public static let userType = "User"
  /// A client that did not authenticate.
  public static let anonymous = Principal(user: "ANONYMOUS")

  public init(type: String, name: String) {
    self.type = type
    self.name = name
  }

  public init(user name: String, alias: String? = nil) {
    self.init(type: Self.userType, name: name)
    self.alias = alias == name ? nil : alias
  }

  /// The principal under each of its names.
  public var forms: [Principal] { ([name] + (alias.map { [$0] } ?? [])).map { Principal(type: type, name: $0) } }

  /// Parses `User:alice`. Nil for anything else.
  public init?(_ text: String) {
    guard let colon = text.firstIndex(of: ":") else { return nil }
    self.init(type: String(text[..<colon]), name: String(text[text.index(after: colon)...]))
  }

  /// Parses `super.users`. Semicolons separate the principals, because the names in certificates contain commas.
  public static func list(_ text: String) -> [Principal]? {
    let items = text.split(separator: ";").map { $0.trimmingSpaces() }.filter { !$0.isEmpty }
    let principals = items.compactMap { Principal($0) }
    return principals.count == items.count ? principals : nil
  }

  public var description: String { "\(type):\(name)" }
}

extension Substring {
  func trimmingSpaces() -> String {
    var text = drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return String(text)
  }
}
