import Primitives

/// A file that can be read several times.
package struct ImportSource {
  package var name: String
  /// Some bytes from an offset on. None at the end.
  package var read: (Int) throws -> [UInt8]

  package init(name: String, read: @escaping (Int) throws -> [UInt8]) {
    self.name = name
    self.read = read
  }
}

/// Reads a UTF-8 file in pieces that end between characters.
struct TextFile {
  static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]
  /// The first piece has at least so many bytes, so that it holds the header.
  private static let firstBytes = 64 << 10

  private let source: ImportSource
  /// The bytes of a character that the next piece may continue.
  private var pending: [UInt8] = []
  private var lineFeeds = 0
  private var offset = 0
  private(set) var isAtEnd = false
  private(set) var digest = ContentHash()

  init(_ source: ImportSource) { self.source = source }

  mutating func next() throws -> [UInt8] {
    let isFirst = offset == 0
    repeat {
      let piece = try source.read(offset)
      digest.add(piece)
      pending += piece
      offset += piece.count
      isAtEnd = piece.isEmpty
    } while offset < Self.firstBytes && !isAtEnd
    if isFirst {
      try refuseArchive()
      if pending.starts(with: Self.byteOrderMark) { pending.removeFirst(Self.byteOrderMark.count) }
    }
    return try takeWholeCharacters()
  }

  private func refuseArchive() throws {
    if pending.starts(with: [0x1f, 0x8b]) {
      throw Question(source.name, "it is compressed with gzip. Unpack it with gunzip")
    }
    if pending.starts(with: "PK\u{3}\u{4}".utf8) || pending.starts(with: [0xd0, 0xcf, 0x11, 0xe0]) {
      throw Question(source.name, "it is a workbook or a ZIP archive. Save it as CSV, or unpack it")
    }
  }

  private mutating func takeWholeCharacters() throws -> [UInt8] {
    func isText(_ bytes: ArraySlice<UInt8>) -> Bool { String(validating: bytes, as: UTF8.self) != nil }
    let end = isAtEnd ? pending.count : pending.suffix(4).lastIndex { $0 >= 0xc0 } ?? pending.count
    let whole = pending[..<end]
    guard isText(whole) else {
      let before = whole.split(separator: 0x0a, omittingEmptySubsequences: false).prefix(while: isText).count
      throw Question(
        source.name, line: lineFeeds + before + 1,
        "it is not UTF-8. Save the file as UTF-8, or name its encoding, "
          + "as in --encoding windows-1252 or --encoding utf-16")
    }
    lineFeeds += whole.count { $0 == 0x0a }
    pending = Array(pending[end...])
    return Array(whole)
  }
}
