import CLibSSL
import Primitives

/// `ssl.cipher.suites` as OpenSSL takes it: one list for each version of TLS, with colons between the names.
///
/// As in Java, the setting is the complete list. So a version for which it names no suite is not used.
public struct CipherSuites {
  /// Empty if this version is not used.
  public let tls12: String
  let tls13: String

  /// Nil if the settings name no suites. Names that OpenSSL does not know are left out.
  public init?(_ settings: TLSSettings) throws(TLSError) {
    guard !settings.cipherSuites.isEmpty else { return nil }
    // Java uses the standard's names. For TLS 1.2, OpenSSL has other names, which do not begin with `TLS_`.
    let names = settings.cipherSuites.compactMap { OPENSSL_cipher_name($0).map { String(cString: $0) } }
      .filter { $0 != "(NONE)" && !$0.hasSuffix("_SCSV") }
    tls12 = settings.versions.contains(.tls12) ? names.filter { !$0.hasPrefix("TLS_") }.joined(separator: ":") : ""
    tls13 = settings.versions.contains(.tls13) ? names.filter { $0.hasPrefix("TLS_") }.joined(separator: ":") : ""
    guard !tls12.isEmpty || !tls13.isEmpty else {
      throw TLSError(
        "ssl.cipher.suites has no supported cipher suite for ssl.enabled.protocols; use names such as "
          + "TLS_AES_256_GCM_SHA384 (TLSv1.3) and TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 (TLSv1.2)")
    }
  }

  var versions: ClosedRange<TLSSettings.Version> {
    (tls12.isEmpty ? .tls13 : .tls12)...(tls13.isEmpty ? .tls12 : .tls13)
  }
}
