import JSON
import Libc
import Primitives
import WebClient
import WebTokens

/// A place with keys of the app's login.
enum KeySource: Sendable {
  case file(String)
  case secretFile(String)
  /// A provider's set of keys, or its OpenID configuration.
  case address(String)

  init(fileOrAddress text: String) {
    self = ["http://", "https://"].contains(where: text.lowercased().hasPrefix) ? .address(text) : .file(text)
  }

  var name: String {
    switch self {
    case .file(let name), .secretFile(let name), .address(let name): name
    }
  }

  var renewalSeconds: Double { if case .address = self { 30 } else { 1 } }

  /// Blocks the calling thread.
  func read() -> KeyCache.Reading {
    do throws(LoginKey.Mistake) {
      if case .address = self { return try Self.fetch(name, mayBeConfiguration: true) }
      guard let bytes = SmallFile.bytes(of: name) else {
        return errno == ENOENT ? .gone(errorText(ENOENT)) : .wrong(errorText())
      }
      guard bytes.contains(where: { $0 > 0x20 }) else { return .gone("it is empty") }
      if case .secretFile = self { return .keys([try LoginKey.secret(in: bytes)]) }
      return .keys(try LoginKey.keys(in: bytes))
    } catch { return error.isWellFormed ? .unusable(error.reason) : .wrong(error.reason) }
  }

  private static func fetch(_ url: String, mayBeConfiguration: Bool) throws(LoginKey.Mistake) -> KeyCache.Reading {
    guard isLoopback(url) || url.lowercased().hasPrefix("https://") else {
      return .wrong("keys from another machine need https://, because anybody on the way could replace them")
    }
    var request = WebRequest(url: url, patience: .seconds(5))
    request.headers = ["User-Agent: streamsocial-gateway"]
    request.usesProxies = !isLoopback(url)
    request.authorities = environmentVariable("SSL_CERT_FILE")
    request.answerBytesMax = 1 << 20
    let answer: WebRequest.Answer
    do throws(WebRequest.Failure) { answer = try request.send() } catch { return .away(error.reason) }
    switch answer.status {
    case 200: if let reason = answer.interruption { return .away(reason) }
    case 300..<400: return .wrong("it redirects to another address. Use that one")
    case 404: return .wrong("it answers with 404. The address of keys often ends in /.well-known/jwks.json")
    default: return .away("it answers with \(answer.status)")
    }
    if mayBeConfiguration, let next = (try? JSON(parsing: String(savedText: answer.body)))?["jwks_uri"]?.string {
      return try fetch(next, mayBeConfiguration: false)
    }
    // Whoever can fetch a shared secret can sign with it.
    return .keys(try LoginKey.keys(in: answer.body).filter { !$0.isSecret })
  }

  static func isLoopback(_ url: String) -> Bool {
    url.lowercased().prefixMatch(of: #/https?://(localhost|127\.0\.0\.[0-9]{1,2}|\[::1\])(:[0-9]+)?(/|$)/#) != nil
  }
}
