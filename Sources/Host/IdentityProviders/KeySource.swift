import JSON
import Libc
import Primitives
import WebClient
import WebTokens

/// A place with the keys of a login.
package enum KeySource: Sendable {
  case file(String)
  case secretFile(String)
  /// A provider's set of keys, or its OpenID configuration. `allowsHTTP` concerns other machines.
  case address(String, authorities: String? = nil, allowsHTTP: Bool = false)

  package init(fileOrAddress text: String) {
    self = ["http://", "https://"].contains(where: text.lowercased().hasPrefix) ? .address(text) : .file(text)
  }

  package var name: String {
    switch self {
    case .file(let name), .secretFile(let name), .address(let name, _, _): name
    }
  }

  var isFile: Bool { if case .address = self { false } else { true } }

  /// Blocks the calling thread.
  package func read() -> KeyCache.Reading {
    do throws(LoginKey.Mistake) {
      if !isFile { return try fetch(name, mayBeConfiguration: true) }
      guard let bytes = SmallFile.bytes(of: name) else {
        return errno == ENOENT ? .gone(errorText(ENOENT)) : .wrong(errorText())
      }
      guard bytes.contains(where: { $0 > 0x20 }) else { return .gone("it is empty") }
      if case .secretFile = self { return .keys([try LoginKey.secret(in: bytes)]) }
      return .keys(try LoginKey.keys(in: bytes))
    } catch { return error.isWellFormed ? .unusable(error.reason) : .wrong(error.reason) }
  }

  private func fetch(_ url: String, mayBeConfiguration: Bool) throws(LoginKey.Mistake) -> KeyCache.Reading {
    guard case .address(let first, let authorities, let allowsHTTP) = self,
      url.isLoopbackURL || url.lowercased().hasPrefix("https://")
        || (allowsHTTP && first.lowercased().hasPrefix("http:"))
    else {
      return .wrong("keys from another machine need https://, because anybody on the way could replace them")
    }
    let request = WebRequest(toProvider: url, authorities: authorities)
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
}
