import CLibSSL

/// Reads certificates and keys in PEM.
enum PEM {
  /// The blocks of a text, with a line break after every 64 digits. Kafka also accepts PEM in a single long line, but
  /// OpenSSL does not.
  static func normalized(_ text: String) -> String {
    var result = ""
    var rest = text[...]
    while let begin = range(of: "-----BEGIN ", in: rest),
      let labelEnd = range(of: "-----", in: rest[begin.upperBound...])
    {
      let label = rest[begin.upperBound..<labelEnd.lowerBound]
      guard let end = range(of: "-----END \(label)-----", in: rest[labelEnd.upperBound...]) else { break }
      let body = rest[labelEnd.upperBound..<end.lowerBound]
      result += "-----BEGIN \(label)-----\n"
      if body.contains(":") {
        // An encrypted key in the older format begins with header lines, so we keep its line breaks.
        result += body.drop { $0.isNewline }.map { $0.isNewline ? "\n" : $0 }
      } else {
        let digits = Array(body.utf8.filter { $0 > 32 })
        for start in stride(from: 0, to: digits.count, by: 64) {
          result += String(decoding: digits[start..<min(start + 64, digits.count)], as: UTF8.self) + "\n"
        }
      }
      result += "-----END \(label)-----\n"
      rest = rest[end.upperBound...]
    }
    return result
  }

  private static func range(of word: String, in text: Substring) -> Range<Substring.Index>? {
    text.firstRange(of: word)
  }

  /// All certificates, in the order of the text. The caller frees them.
  static func certificates(_ text: String) throws(TLSError) -> [OpaquePointer] {
    var found: [OpaquePointer] = []
    reading(text) { source in
      while let certificate = PEM_read_bio_X509(source, nil, nil, nil) { found.append(certificate) }
    }
    ERR_clear_error()
    // A file that is half written has a block without its end.
    let expected = text.ranges(of: "-----BEGIN CERTIFICATE-----").count
    guard !found.isEmpty, found.count == expected else {
      for certificate in found { X509_free(certificate) }
      throw TLSError(expected == 0 ? "found no certificate in PEM" : "cannot read certificate \(found.count + 1)")
    }
    return found
  }

  /// The first private key. The caller frees it.
  static func privateKey(_ text: String, password: String) throws(TLSError) -> OpaquePointer {
    var key: OpaquePointer?
    if text.contains("ENCRYPTED") { _ = hasOldCiphers }
    reading(text) { source in
      // Without a password, OpenSSL would ask for one on the terminal.
      key = password.withCString { PEM_read_bio_PrivateKey(source, nil, nil, UnsafeMutableRawPointer(mutating: $0)) }
    }
    guard let key else {
      throw .last(
        text.contains("ENCRYPTED") ? "cannot read the private key; check ssl.key.password" : "found no private key")
    }
    return key
  }

  /// Keys and stores from older tools are encrypted with DES or RC2. OpenSSL has these in a provider of their own.
  static let hasOldCiphers = OSSL_PROVIDER_try_load(nil, "legacy", 1) != nil

  /// The certificates of a text, as OpenSSL writes them.
  static func plainCertificates(_ text: String) throws(TLSError) -> String {
    let found = try certificates(text)
    defer { for certificate in found { X509_free(certificate) } }
    return found.map(Self.text(ofCertificate:)).joined()
  }

  /// The first private key of a text, without encryption.
  static func plainKey(_ text: String, password: String) throws(TLSError) -> String {
    let key = try privateKey(text, password: password)
    defer { EVP_PKEY_free(key) }
    return Self.text(ofKey: key)
  }

  static func text(ofCertificate certificate: OpaquePointer) -> String {
    written { PEM_write_bio_X509($0, certificate) }
  }

  static func text(ofKey key: OpaquePointer) -> String {
    written { PEM_write_bio_PrivateKey($0, key, nil, nil, 0, nil, nil) }
  }

  /// The text that `write` puts into a BIO. Empty if it fails.
  static func written(_ write: (OpaquePointer) -> Int32) -> String {
    guard let sink = BIO_new(BIO_s_mem()) else { return "" }
    defer { BIO_free(sink) }
    var bytes: UnsafeMutablePointer<CChar>?
    guard write(sink) > 0, case let count = ctls_bytes(sink, &bytes), count > 0 else { return "" }
    return String(decoding: UnsafeRawBufferPointer(start: bytes, count: count), as: UTF8.self)
  }

  private static func reading(_ text: String, _ body: (OpaquePointer) -> Void) {
    let bytes = Array(normalized(text).utf8)
    bytes.withUnsafeBytes { raw in
      guard let source = BIO_new_mem_buf(raw.baseAddress, Int32(clamping: raw.count)) else { return }
      body(source)
      BIO_free(source)
    }
  }
}
