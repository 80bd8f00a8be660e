import Libc
import Primitives
import TLS
import WebClient
import WebTokens

/// The providers of a node that runs on a real machine.
package struct RealProviders: LoginProviders {
  package init() {}

  package func keys(
    at url: String, _ access: ProviderAccess, renewingEvery seconds: Double, say: @escaping @Sendable (String) -> Void
  ) throws(AuthenticationError) -> any KeySupply {
    let source = url.pathOfFileURL.map(KeySource.file) ?? .address(url, ofBroker: access)
    // The start of a node must not wait for a provider.
    return try RenewedKeys(source, waits: false, renewingEvery: seconds, say: say)
  }

  package func tokens(from source: TokenSource, say: @escaping @Sendable (String) -> Void) -> any TokenSupply {
    let supply = RenewedToken(source, say: say)
    supply.start()
    return supply
  }
}

extension WebRequest {
  /// `access` is nil for the gateway, whose start waits for the answer.
  init(toProvider url: String, _ access: ProviderAccess?) throws(AuthenticationError) {
    self.init(url: url, patience: .milliseconds(access?.timeoutMilliseconds ?? 5000))
    headers = ["User-Agent: streamsocial"]
    usesProxies = !url.isLoopbackURL
    answerBytesMax = 1 << 20
    guard let path = access?.truststore, url.lowercased().hasPrefix("https:") else { return }
    guard let bytes = SmallFile.bytes(of: path) else {
      throw AuthenticationError("ssl.truststore.location=\(path) cannot be read: \(errorText())")
    }
    var tls = TLSSettings()
    tls.trustStore = TLSSettings.Store(path: path, bytes: bytes, password: access?.truststorePassword)
    do throws(TLSError) { authoritiesText = try tls.opened().trustedCertificates } catch {
      throw AuthenticationError(error.description)
    }
  }
}
