import CRDKafka
import Libc
import Primitives
import TLS

/// Makes librdkafka's connections accept and show the same certificates as our own.
enum LibraryEncryption {
  private static let truststore = "ssl.ca.pem"
  private static let chain = "ssl.certificate.pem"

  /// `tls` comes from `TLSSettings.opened()`. librdkafka cannot turn off TLS 1.3, nor choose among its cipher suites.
  static func settings(_ tls: TLSSettings) throws(TLSError) -> [ClientSetting] {
    var settings = [ClientSetting("ssl.endpoint.identification.algorithm", tls.checksHostName ? "https" : "none")]
    if let trusted = tls.trustedCertificates { settings.append(ClientSetting(truststore, trusted)) }
    if !tls.certificateChain.isEmpty {
      settings += [ClientSetting(chain, tls.certificateChain), ClientSetting("ssl.key.pem", tls.privateKey)]
    }
    if let suites = try CipherSuites(tls)?.tls12 ?? (tls.versions.contains(.tls12) ? nil : "") {
      // The list cannot be empty. OpenSSL never offers this suite without a shared key, so TLS 1.2 is off.
      settings.append(ClientSetting("ssl.cipher.suites", suites.isEmpty ? "PSK-AES256-GCM-SHA384" : suites))
    }
    return settings
  }

  /// Calls `create` after completing the configuration with what settings cannot express.
  static func completing<Client>(_ configuration: OpaquePointer, create: () -> Client) -> Client {
    if !value(truststore, in: configuration).isEmpty,
      value("enable.ssl.certificate.verification", in: configuration) == "true"
    {
      acceptPartialChains(configuration)
    }
    // Before version 2.8, librdkafka takes intermediate certificates only from a file. It reads that file in `create`.
    let certificates = value(chain, in: configuration)
    var ends: [Int32] = [-1, -1]
    guard certificates.ranges(of: "-----BEGIN CERTIFICATE").count > 1, pipe(&ends) == 0 else { return create() }
    defer { close(ends[0]) }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
    _ = write(ends[1], certificates, certificates.utf8.count)
    close(ends[1])
    rd_kafka_conf_set(configuration, "ssl.certificate.location", "/dev/fd/\(ends[0])", nil, 0)
    return create()
  }

  private static func acceptPartialChains(_ configuration: OpaquePointer) {
    rd_kafka_conf_set_ssl_cert_verify_cb(configuration) { client, _, _, error, depth, bytes, count, text, space, _ in
      guard let error else { return 0 }
      let certificate = UnsafeRawBufferPointer(start: bytes, count: count)
      let continues = PartialChain.continues(after: &error.pointee, certificate: certificate, depth: depth) {
        LibraryEncryption.value(LibraryEncryption.truststore, in: rd_kafka_conf(client))
      }
      if !continues, let text, space > 0 {
        strncpy(text, PartialChain.reason(for: error.pointee), space - 1)
        text[space - 1] = 0
      }
      return continues ? 1 : 0
    }
  }

  /// Empty if it is not set.
  private static func value(_ name: String, in configuration: OpaquePointer?) -> String {
    var size = 0
    guard rd_kafka_conf_get(configuration, name, nil, &size) == RD_KAFKA_CONF_OK, size > 0 else { return "" }
    var text = [CChar](repeating: 0, count: size)
    rd_kafka_conf_get(configuration, name, &text, &size)
    return String(nullTerminated: text)
  }
}
