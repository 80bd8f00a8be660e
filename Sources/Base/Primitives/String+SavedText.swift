extension String {
  /// The text of a file as editors save it, without byte order marks.
  ///
  /// UTF-16 is recognized by its mark, or by the zeros in its first characters. Otherwise a line is UTF-8 if it is
  /// valid as such, and else ISO-8859-1, in which Java reads properties.
  public init(savedText bytes: [UInt8]) {
    let start = Array(bytes.prefix(4))
    let zeros = start.map { $0 == 0 }
    let isBigEndian = start.starts(with: [0xfe, 0xff]) || zeros == [true, false, true, false]
    var utf8 = bytes
    if isBigEndian || start.starts(with: [0xff, 0xfe]) || zeros == [false, true, false, true] {
      let units = stride(from: 1, to: bytes.count, by: 2).map { index in
        let unit = UInt16(bytes[index - 1]) << 8 | UInt16(bytes[index])
        return isBigEndian ? unit : unit.byteSwapped
      }
      utf8 = Array(String(decoding: units, as: UTF16.self).utf8)
    }
    // Files that were joined have marks in the middle.
    self = utf8.split(separator: 0x0a, omittingEmptySubsequences: false).map { whole in
      var line = whole
      while line.starts(with: [0xef, 0xbb, 0xbf]) { line = line.dropFirst(3) }
      return String(validating: line, as: UTF8.self) ?? String(latin1: line)
    }.joined(separator: "\n")
  }

  /// The text that Java reads from these bytes of a properties file: one character for each byte.
  public init(latin1 bytes: some Sequence<UInt8>) { self.init(decoding: bytes.map(UInt16.init), as: UTF16.self) }

  /// Without blanks and control characters at both ends, like Java's `trim`.
  public var trimmedAsInJava: String {
    let start = utf8.drop { $0 <= 0x20 }
    return String(decoding: start.dropLast(start.reversed().prefix { $0 <= 0x20 }.count), as: UTF8.self)
  }
}
