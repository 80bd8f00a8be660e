import JSON
import Primitives

/// Where a client gets its tokens: from a file, or from a provider with its id and secret (RFC 6749, section 4.4).
public struct TokenSource: Equatable, Sendable {
  public let url: String
  public private(set) var access: ProviderAccess
  /// What the client sends to the broker beside the token (KIP-342).
  public let extensions: [String: String]
  private let (id, secret, scope): (String, String, String)
  /// Whom the token is for. Auth0 demands it.
  private let audience: String
  private let encodesHeader: Bool

  public static let urlName = "sasl.oauthbearer.token.endpoint.url"
  private static let idName = "sasl.oauthbearer.client.credentials.client.id"
  private static let secretName = "sasl.oauthbearer.client.credentials.client.secret"
  private static let scopeName = "sasl.oauthbearer.scope"
  private static let encodingName = "sasl.oauthbearer.header.urlencode"
  private static let readTimeoutName = "sasl.login.read.timeout.ms"
  private static let connectTimeoutName = "sasl.login.connect.timeout.ms"
  private static let extensionPrefix = "extension_"
  private static let audienceOption = "audience"
  /// The properties that it is made of.
  public static let names = [urlName, idName, secretName, scopeName, encodingName, readTimeoutName, connectTimeoutName]

  /// `options` are those of `sasl.jaas.config`, where clients before Kafka 4.1 have their id, secret and scope.
  public init(properties: [String: String], options: [String: String]) throws(AuthenticationError) {
    func value(_ name: String, or option: String = "") -> String {
      (properties[name] ?? options[option] ?? "").trimmedAsInJava
    }
    url = value(Self.urlName)
    (id, secret) = (value(Self.idName, or: "clientId"), value(Self.secretName, or: "clientSecret"))
    scope = value(Self.scopeName, or: "scope")
    encodesHeader = value(Self.encodingName).lowercased() == "true"
    audience = options[Self.audienceOption] ?? ""
    access = ProviderAccess(options: options)
    let named = options.filter { $0.key.hasPrefix(Self.extensionPrefix) }
    extensions = Dictionary(named.map { (String($0.key.dropFirst(Self.extensionPrefix.count)), $0.value) }) { $1 }
    guard url.isProviderURL else {
      throw AuthenticationError("OAUTHBEARER needs \(Self.urlName), which begins with https://, http:// or file:")
    }
    guard url.pathOfFileURL != nil || (!id.isEmpty && !secret.isEmpty) else {
      throw AuthenticationError("OAUTHBEARER needs \(Self.idName) and \(Self.secretName). Assertions are not supported")
    }
    func milliseconds(_ name: String) throws(AuthenticationError) -> Int? {
      guard let text = properties[name]?.trimmedAsInJava, !text.isEmpty else { return nil }
      guard let number = Int32(text), number >= 0 else {
        throw AuthenticationError("\(name) must be a number of milliseconds")
      }
      // Zero means no limit in Java. Here a request always has one, or no other could follow a request that hangs.
      return number > 0 ? Int(number) : nil
    }
    let reading = try milliseconds(Self.readTimeoutName) ?? access.timeoutMilliseconds
    access.timeoutMilliseconds = try min(Int(Int32.max), reading + (milliseconds(Self.connectTimeoutName) ?? 0))
  }

  /// What stays the same when a client gets a new secret.
  public var identity: [String] { [url, id] + extensions.map { "\($0.key)=\($0.value)" }.sorted() }

  /// Whether an option of `sasl.jaas.config` names no file of this machine.
  public static func isPortable(option: String) -> Bool {
    option.hasPrefix(extensionPrefix) || option == audienceOption
  }

  /// Names and values from which `init` makes the same source, if they are both its properties and its options. They
  /// lack the truststore, which another machine may not have.
  public var portable: [(String, String)] {
    Array(zip(Self.names, [url, id, secret, scope, "\(encodesHeader)", "\(access.timeoutMilliseconds)"]))
      + [(Self.audienceOption, audience)]
      + extensions.sorted { $0.key < $1.key }.map { (Self.extensionPrefix + $0.key, $0.value) }
  }

  /// The POST that asks for a token.
  public var request: (headers: [String], body: [UInt8]) {
    let login = encodesHeader ? "\(Self.formEncoded(id)):\(Self.formEncoded(secret))" : "\(id):\(secret)"
    let wishes = [("scope", scope), ("audience", audience)].filter { !$1.isEmpty }
    let form = "grant_type=client_credentials" + wishes.map { "&\($0)=\(Self.formEncoded($1))" }.joined()
    return (["Authorization: Basic \(Base64.text(login.utf8))", "Accept: application/json"], Array(form.utf8))
  }

  private static func formEncoded(_ text: String) -> String {
    text.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isPlain = byte < 0x80 && (character.isLetter || character.isNumber || "-._*".contains(character))
      return isPlain ? String(character) : "%" + String(0x100 + Int(byte), radix: 16, uppercase: true).dropFirst()
    }.joined()
  }
}

/// A token that a client shows to brokers.
public struct ClientToken: Sendable {
  public let text: String
  /// Unix seconds.
  public let expires: Double

  /// For a token that does not say when it ends, and whose provider does not either.
  private static let usualSeconds = 300.0
  private static let longestSeconds = 365 * 86_400.0

  /// The text of a file. `lifetime` is in seconds, and `now` in Unix seconds.
  public init(_ saved: String, lifetime: Double? = nil, now: Double) throws(AuthenticationError) {
    text = saved.trimmedAsInJava
    guard !text.isEmpty, text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
      throw AuthenticationError("it gives no token, or more than a token")
    }
    let payload = text.split(separator: ".").dropFirst().first.flatMap { Base64.urlBytes($0) } ?? []
    let stated = (try? JSON(parsing: String(decoding: payload, as: UTF8.self)))?["exp"]?.double
    expires = min(stated ?? now + (lifetime ?? Self.usualSeconds), now + Self.longestSeconds)
    guard expires > now else { throw AuthenticationError("its token has expired, by this machine's clock") }
  }

  /// A provider's answer (RFC 6749, sections 5.1 and 5.2).
  public init(status: Int, body: [UInt8], now: Double) throws(AuthenticationError) {
    let json = (try? JSON(parsing: String(savedText: body))) ?? .null
    guard status == 200 else {
      // Only the error's code is shown, because a description may repeat the secret.
      let code = json["error"]?.string.flatMap { Self.errorCodes.contains($0) ? " (\($0))" : nil } ?? ""
      throw AuthenticationError(
        "it answers with \(status)\(code)", mayPass: status >= 500 || status == 408 || status == 429)
    }
    let token = json["access_token"]?.string ?? json["id_token"]?.string ?? ""
    try self.init(token, lifetime: json["expires_in"]?.double, now: now)
  }

  private static let errorCodes = [
    "invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type",
    "invalid_scope", "access_denied",
  ]
}

extension String {
  /// Nil unless this is `file:/path` or `file:///path`.
  public var pathOfFileURL: String? {
    guard lowercased().hasPrefix("file:") else { return nil }
    return String(dropFirst(lowercased().hasPrefix("file:///") ? 7 : 5)).replacing("%20", with: " ")
  }

  public var isProviderURL: Bool { ["https://", "http://", "file:"].contains(where: lowercased().hasPrefix) }

  public var isLoopbackURL: Bool {
    lowercased().prefixMatch(of: #/https?://(localhost|127\.0\.0\.[0-9]{1,2}|\[::1\])(:[0-9]+)?(/|$)/#) != nil
  }
}
