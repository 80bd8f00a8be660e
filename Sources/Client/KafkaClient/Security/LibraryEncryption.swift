import Primitives
import TLS

/// Makes librdkafka's connections accept and show the same certificates as our own.
enum LibraryEncryption {
  /// `tls` comes from `TLSSettings.opened()`. librdkafka cannot turn off TLS 1.3, nor choose among its cipher suites.
  static func settings(_ tls: TLSSettings) throws(TLSError) -> [ClientSetting] {
    var settings = [ClientSetting("ssl.endpoint.identification.algorithm", tls.checksHostName ? "https" : "none")]
    if let trusted = tls.trustedCertificates { settings.append(ClientSetting("ssl.ca.pem", trusted)) }
    if !tls.certificateChain.isEmpty {
      settings += [
        ClientSetting("ssl.certificate.pem", tls.certificateChain), ClientSetting("ssl.key.pem", tls.privateKey),
      ]
    }
    if let suites = try CipherSuites(tls)?.tls12 ?? (tls.versions.contains(.tls12) ? nil : "") {
      // The list cannot be empty. OpenSSL never offers this suite without a shared key, so TLS 1.2 is off.
      settings.append(ClientSetting("ssl.cipher.suites", suites.isEmpty ? "PSK-AES256-GCM-SHA384" : suites))
    }
    return settings
  }

  /// Makes each connection of the client that `create` returns use the newest certificates of `security`, unless the
  /// caller's own settings name others.
  static func following<Client>(_ security: ClientSecurity, unless own: [ClientSetting], create: () -> Client) -> Client
  {
    let namesOthers = own.contains { ["ssl.ca.", "ssl.certificate.", "ssl.key"].contains(where: $0.name.hasPrefix) }
    return LentCertificates { namesOthers ? nil : security.context }.lend(toContextsOf: create)
  }
}
