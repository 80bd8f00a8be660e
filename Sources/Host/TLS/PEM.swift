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
        result += body.drop { $0.isNewline }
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
    let expected = normalized(text).split(separator: "\n").filter { $0 == "-----BEGIN CERTIFICATE-----" }.count
    guard !found.isEmpty, found.count == expected else {
      for certificate in found { X509_free(certificate) }
      throw TLSError(expected == 0 ? "found no certificate in PEM" : "cannot read certificate \(found.count + 1)")
    }
    return found
  }

  /// The first private key. The caller frees it.
  static func privateKey(_ text: String, password: String) throws(TLSError) -> OpaquePointer {
    var key: OpaquePointer?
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

  private static func reading(_ text: String, _ body: (OpaquePointer) -> Void) {
    let bytes = Array(normalized(text).utf8)
    bytes.withUnsafeBytes { raw in
      guard let source = BIO_new_mem_buf(raw.baseAddress, Int32(clamping: raw.count)) else { return }
      body(source)
      BIO_free(source)
    }
  }
}
