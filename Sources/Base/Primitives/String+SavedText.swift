extension String {
  /// The text of a file as editors save it, without byte order marks.
  ///
  /// Unless the file is in a `WideEncoding`, a line is UTF-8 if it is valid as such, and else ISO-8859-1, in which Java
  /// reads properties.
  public init(savedText bytes: [UInt8]) {
    var undecoded = bytes
    let utf8 = WideEncoding(of: bytes)?.takeText(from: &undecoded).utf8 ?? bytes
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
