import Records

/// The text in a request's body, as editors and shells save it.
enum BodyText {
  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  /// The body, unpacked and without UTF-8's byte order mark (RFC 8259, 8.1). Throws if it is in another known format,
  /// because the JSON parser's error would not name the cause. `limit` is the most bytes after unpacking.
  static func utf8(_ sent: [UInt8], limit: Int) throws(Refusal) -> [UInt8] {
    let body = sent.starts(with: [0x1f, 0x8b]) ? try unpacked(sent, limit: limit) : sent
    guard body.count <= limit else {
      throw Refusal(413, "too_large", "the request has \(body.count) bytes; the limit is \(limit)")
    }
    if body.starts(with: byteOrderMark) { return Array(body.dropFirst(byteOrderMark.count)) }
    // JSON begins with an ASCII character, which has a zero byte in these encodings.
    if body.starts(with: [0xff, 0xfe]) || body.starts(with: [0xfe, 0xff])
      || body.prefix(2).count(where: { $0 == 0 }) == 1
    {
      throw Refusal(415, "unsupported_encoding", "the body is in UTF-16 or UTF-32; send it in UTF-8")
    }
    return body
  }

  private static func unpacked(_ body: [UInt8], limit: Int) throws(Refusal) -> [UInt8] {
    do throws(RecordError) { return try Compression.unfolded(body, codec: .gzip, limit: limit) } catch {
      guard case .decompressedTooLarge = error else {
        throw Refusal(400, "invalid", "the body is compressed with gzip, but is damaged or incomplete")
      }
      throw Refusal(413, "too_large", "the request has more than \(limit) bytes after gzip is unpacked")
    }
  }
}
