import Libc

/// The error for a file in another encoding than UTF-8.
public struct NotUTF8: Error, CustomStringConvertible {
  public var description: String { errorText(EILSEQ) }
}

extension [UInt8] {
  /// Without the byte order mark with which some editors begin a UTF-8 file.
  public var withoutByteOrderMark: [UInt8] { starts(with: [0xef, 0xbb, 0xbf]) ? Array(dropFirst(3)) : self }

  /// The bytes of a file with a key, which need not be text. In UTF-16, they would silently be another key.
  public func savedKey() throws(NotUTF8) -> [UInt8] {
    if starts(with: [0xff, 0xfe]) || starts(with: [0xfe, 0xff]) { throw NotUTF8() }
    return withoutByteOrderMark
  }
}

extension String {
  /// The text of a UTF-8 file, without byte order marks. Files that were joined have them in the middle.
  public init(savedText bytes: [UInt8]) throws(NotUTF8) {
    guard let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) else { throw NotUTF8() }
    self = String(text.unicodeScalars.filter { $0 != "\u{feff}" })
  }

  /// The text that Java reads from these bytes of a properties file: one character for each byte.
  public init(latin1 bytes: some Sequence<UInt8>) { self.init(decoding: bytes.map(UInt16.init), as: UTF16.self) }

  /// Without blanks and control characters at both ends, like Java's `trim`.
  public var trimmedAsInJava: String {
    let start = utf8.drop { $0 <= 0x20 }
    return String(decoding: start.dropLast(start.reversed().prefix { $0 <= 0x20 }.count), as: UTF8.self)
  }
}
