/// The text in a request's body, as editors and shells save it.
enum BodyText {
  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  /// The body without UTF-8's byte order mark (RFC 8259, 8.1). Throws if it is in another known format, because the
  /// JSON parser's error would not name the cause.
  static func utf8(_ body: [UInt8]) throws(Refusal) -> [UInt8] {
    if body.starts(with: byteOrderMark) { return Array(body.dropFirst(byteOrderMark.count)) }
    if body.starts(with: [0x1f, 0x8b]) {
      throw Refusal(415, "unsupported_encoding", "the body is compressed with gzip; send it uncompressed")
    }
    // JSON begins with an ASCII character, which has a zero byte in these encodings.
    if body.starts(with: [0xff, 0xfe]) || body.starts(with: [0xfe, 0xff])
      || body.prefix(2).count(where: { $0 == 0 }) == 1
    {
      throw Refusal(415, "unsupported_encoding", "the body is in UTF-16 or UTF-32; send it in UTF-8")
    }
    return body
  }
}
