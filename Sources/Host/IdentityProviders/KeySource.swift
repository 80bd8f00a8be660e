import JSON
import Libc
import Primitives
import WebClient
import WebTokens

/// A place with the keys of a login.
package enum KeySource: Sendable {
  case file(String)
  case secretFile(String)
  /// A provider's set of keys, or its OpenID configuration. As in Kafka, a broker follows redirects and allows HTTP. The
  /// gateway does neither.
  case address(String, ofBroker: ProviderAccess? = nil)

  /// What a file has, or the `errno` of reading it.
  enum Saved: Equatable {
    case bytes([UInt8])
    case failure(Int32)
  }

  private static let mostRedirects = 5

  package init(fileOrAddress text: String) {
    self = ["http://", "https://"].contains(where: text.lowercased().hasPrefix) ? .address(text) : .file(text)
  }

  package var name: String {
    switch self {
    case .file(let name), .secretFile(let name), .address(let name, _): name
    }
  }

  var isFile: Bool { if case .address = self { false } else { true } }

  /// Nil unless this is a file.
  var saved: Saved? { isFile ? SmallFile.bytes(of: name).map(Saved.bytes) ?? .failure(errno) : nil }

  /// The keys in `saved`. Without that, it asks the provider, and blocks the calling thread.
  func read(_ saved: Saved?) -> KeyCache.Reading {
    do throws(LoginKey.Mistake) {
      switch saved {
      case nil: return try fetch(name, mayBeConfiguration: true)
      case .failure(let code): return code == ENOENT ? .gone(errorText(code)) : .wrong(errorText(code))
      case .bytes(let bytes):
        guard bytes.contains(where: { $0 > 0x20 }) else { return .gone("it is empty") }
        if case .secretFile = self { return .keys([try LoginKey.secret(in: bytes)]) }
        return .keys(try LoginKey.keys(in: bytes))
      }
    } catch { return error.isWellFormed ? .unusable(error.reason) : .wrong(error.reason) }
  }

  private func fetch(_ url: String, mayBeConfiguration: Bool, redirects: Int = 0) throws(LoginKey.Mistake)
    -> KeyCache.Reading
  {
    guard case .address(let first, let access) = self,
      url.isLoopbackURL || url.lowercased().hasPrefix("https://")
        || (access != nil && first.lowercased().hasPrefix("http:"))
    else {
      return .wrong("keys from another machine need https://, because anybody on the way could replace them")
    }
    var request: WebRequest
    do throws(AuthenticationError) { request = try WebRequest(toProvider: url, access) } catch {
      return .wrong(error.description)
    }
    // The token is only for the server that the settings name.
    if let file = access?.keysTokenFile, Self.origin(of: url) == Self.origin(of: first) {
      guard let token = SmallFile.text(of: file) else { return .wrong("jwksTokenFile \(file): \(errorText())") }
      request.headers.append("Authorization: Bearer " + token.filter { !$0.isWhitespace })
    }
    let answer: WebRequest.Answer
    do throws(WebRequest.Failure) { answer = try request.send() } catch { return .away(error.reason) }
    switch answer.status {
    case 200: if let reason = answer.interruption { return .away(reason) }
    case 300..<400:
      guard access != nil, redirects < Self.mostRedirects,
        let next = answer.headers["location"].flatMap({ Self.address(of: $0, from: url) })
      else { return .wrong("it redirects to another address. Use that one") }
      return try fetch(next, mayBeConfiguration: mayBeConfiguration, redirects: redirects + 1)
    case 404: return .wrong("it answers with 404. The address of keys often ends in /.well-known/jwks.json")
    default: return .away("it answers with \(answer.status)")
    }
    if mayBeConfiguration, let next = (try? JSON(parsing: String(savedText: answer.body)))?["jwks_uri"]?.string {
      return try fetch(next, mayBeConfiguration: false)
    }
    // Whoever can fetch a shared secret can sign with it.
    return .keys(try LoginKey.keys(in: answer.body).filter { !$0.isSecret })
  }

  /// The scheme, host and port.
  private static func origin(of url: String) -> String {
    url.prefix { $0 != "?" }.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
  }

  /// Where a header `Location` leads. Nil if that has another scheme, which Java does not follow either.
  private static func address(of location: String, from url: String) -> String? {
    let scheme = url.prefix { $0 != "/" }.lowercased()
    if location.hasPrefix("//") { return scheme + location }
    if location.hasPrefix("/") { return origin(of: url) + location }
    if location.prefix(while: { $0 != "/" && $0 != "?" }).contains(":") {
      return location.lowercased().hasPrefix(scheme) ? location : nil
    }
    let path = url.dropFirst(origin(of: url).count).prefix { $0 != "?" }
    return origin(of: url) + (path.lastIndex(of: "/").map { String(path[...$0]) } ?? "/") + location
  }
}
