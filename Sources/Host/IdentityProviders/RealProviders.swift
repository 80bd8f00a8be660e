import Libc
import WebClient
import WebTokens

/// The providers of a node that runs on a real machine.
package struct RealProviders: LoginProviders {
  package init() {}

  package func keys(
    at url: String, authorities: String?, renewingEvery seconds: Double, say: @escaping @Sendable (String) -> Void
  ) throws(LoginTrouble) -> any KeySupply {
    let source = url.pathOfFileURL.map(KeySource.file) ?? .address(url, authorities: authorities, allowsHTTP: true)
    // The start of a node must not wait for a provider.
    let first = source.isFile ? source.read() : nil
    if let reason = first?.mistake { throw LoginTrouble(reason) }
    return RenewedKeys(source, first: first, renewingEvery: seconds, say: say)
  }

  package func tokens(from source: TokenSource, say: @escaping @Sendable (String) -> Void) -> any TokenSupply {
    let supply = RenewedToken(source, say: say)
    supply.start()
    return supply
  }
}

extension WebRequest {
  init(toProvider url: String, authorities: String?) {
    self.init(url: url, patience: .seconds(5))
    headers = ["User-Agent: streamsocial"]
    usesProxies = !url.isLoopbackURL
    self.authorities = authorities ?? environmentVariable("SSL_CERT_FILE")
    answerBytesMax = 1 << 20
  }
}
