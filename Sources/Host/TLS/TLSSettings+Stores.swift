import CLibSSL
import Primitives

extension TLSSettings {
  /// The same settings without stores and passwords. Certificates and the key are in the plain PEM that every library
  /// reads. An error names the setting and its file.
  public func opened() throws(TLSError) -> TLSSettings {
    guard TLSContext.openSSLIsReady else { throw .last("cannot initialize OpenSSL") }
    var opened = self
    (opened.keyStore, opened.trustStore, opened.keyPassword) = (nil, nil, "")
    var (chainOrigin, keyOrigin) = ("ssl.keystore.certificate.chain", "ssl.keystore.key")
    var trustOrigin = "ssl.truststore.certificates"
    if let keyStore {
      let origin = "ssl.keystore.location=\(keyStore.path)"
      let found = try Self.naming(origin) { () throws(TLSError) -> Identity in
        if let store = try keyStore.asPKCS12("ssl.keystore", keyPassword: keyPassword) {
          return try store.identity(keyPassword: keyPassword)
        }
        let text = try keyStore.text()
        return Identity(certificate: text, privateKey: text)
      }
      if certificateChain.isEmpty { (opened.certificateChain, chainOrigin) = (found.certificate, origin) }
      if privateKey.isEmpty { (opened.privateKey, keyOrigin) = (found.privateKey, origin) }
    }
    if keyStore != nil || !certificateChain.isEmpty {
      let (chain, key) = (opened.certificateChain, opened.privateKey)
      opened.certificateChain = try Self.naming(chainOrigin) { () throws(TLSError) in try PEM.plainCertificates(chain) }
      opened.privateKey = try Self.naming(keyOrigin) { () throws(TLSError) in
        try PEM.plainKey(key, password: keyPassword)
      }
    }
    if let trustStore {
      trustOrigin = "ssl.truststore.location=\(trustStore.path)"
      opened.trustedCertificates = try Self.naming(trustOrigin) { () throws(TLSError) -> String in
        guard let store = try trustStore.asPKCS12("ssl.truststore") else { return try trustStore.text() }
        return try store.trustedCertificates()
      }
    }
    if let text = opened.trustedCertificates {
      opened.trustedCertificates = try Self.naming(trustOrigin) { () throws(TLSError) in
        try PEM.plainCertificates(text)
      }
    }
    return opened
  }

  private static func naming<Value>(_ origin: String, _ body: () throws(TLSError) -> Value) throws(TLSError) -> Value {
    do throws(TLSError) { return try body() } catch { throw TLSError("\(origin): \(error)") }
  }
}

extension TLSSettings.Store {
  fileprivate func text() throws(TLSError) -> String {
    do { return try String(savedText: bytes) } catch { throw TLSError("it is no PKCS#12 store, and \(error)") }
  }

  /// Nil if the file is text. Its content decides, not `ssl.keystore.type`: Java also opens PKCS#12 with the type JKS.
  fileprivate func asPKCS12(_ setting: String, keyPassword: String = "") throws(TLSError) -> PKCS12Store? {
    if bytes.starts(with: [0xfe, 0xed, 0xfe, 0xed]) { throw conversion(from: "JKS", setting, keyPassword) }
    if bytes.starts(with: [0xce, 0xce, 0xce, 0xce]) { throw conversion(from: "JCEKS", setting, keyPassword) }
    // A sequence of ASN.1. Only an empty store is shorter than 128 bytes, and has its length in the second byte.
    guard bytes.count > 2, bytes[0] == 0x30, bytes[1] >= 0x80 || bytes[2] == 0x02 else { return nil }
    return try PKCS12Store(bytes, password: password, passwordSetting: "\(setting).password")
  }

  private func conversion(from format: String, _ setting: String, _ keyPassword: String) -> TLSError {
    func quoted(_ path: String) -> String { "'" + path.replacing("'", with: #"'\''"#) + "'" }
    let converted = (path.hasSuffix(".jks") ? String(path.dropLast(4)) : path) + ".p12"
    // With this option, keytool gives the key the new store's password. Without it, it fails if the two differ.
    let hasOwnPassword = !keyPassword.isEmpty && keyPassword != password
    return TLSError(
      "only Java reads a \(format) keystore. Convert it, then set \(setting).location=\(converted) and "
        + "\(setting).type=PKCS12\(hasOwnPassword ? ", and remove ssl.key.password" : ""):\n"
        + "  keytool -importkeystore -srckeystore \(quoted(path)) -srcstoretype \(format) "
        + "-destkeystore \(quoted(converted)) -deststoretype PKCS12\(hasOwnPassword ? " -destkeypass unused" : "")")
  }
}
