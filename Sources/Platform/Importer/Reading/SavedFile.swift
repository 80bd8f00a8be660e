/// The text of a UTF-8 file, with the line breaks and byte order marks of editors, spreadsheets and databases.
struct SavedFile {
  /// What becomes of carriage returns.
  enum Returns {
    case stay
    /// All line breaks are those of Windows, so those inside texts were converted, too.
    case goBeforeLineFeeds
    case endLines
  }

  /// So many bytes are enough to recognize the format.
  private static let sampleBytes = 4096

  private let source: ImportSource
  private let returns: Returns
  /// The bytes of a character that the next piece may continue.
  private var raw: [UInt8] = []
  private var lineFeeds = 0
  private var wasReturn = false
  private(set) var offset = 0
  private(set) var isAtEnd = false
  /// The reader removes what it has used.
  var text: [UInt8] = []

  init(_ source: ImportSource, returns: Returns) { (self.source, self.returns) = (source, returns) }

  /// Adds the next piece to `text`.
  mutating func advance() throws {
    let isFirst = offset == 0
    repeat {
      let piece = try source.read(offset)
      raw += piece
      offset = offset + piece.count
      isAtEnd = piece.isEmpty
    } while offset < Self.sampleBytes && !isAtEnd
    if isFirst { try Self.refuseArchive(beginningWith: raw) }
    append(try takeWholeCharacters())
  }

  private static func refuseArchive(beginningWith start: [UInt8]) throws(Mistake) {
    if start.starts(with: [0x1f, 0x8b]) {
      throw Mistake("it is compressed with gzip. Use: gunzip -c FILE | streamsocial import -")
    }
    if start.starts(with: "PK\u{3}\u{4}".utf8) || start.starts(with: [0xd0, 0xcf, 0x11, 0xe0]) {
      throw Mistake("it is a workbook or a ZIP archive. Save it as CSV, or unpack it")
    }
  }

  private mutating func takeWholeCharacters() throws(Mistake) -> [UInt8] {
    func isText(_ bytes: ArraySlice<UInt8>) -> Bool { String(validating: bytes, as: UTF8.self) != nil }
    let end = isAtEnd ? raw.count : raw.suffix(4).lastIndex { $0 >= 0xc0 } ?? raw.count
    let whole = raw[..<end]
    guard isText(whole) else {
      let before = whole.split(separator: 0x0a, omittingEmptySubsequences: false).prefix(while: isText).count
      throw Mistake(
        "line \(lineFeeds + before + 1) is not UTF-8. Save the file as UTF-8, or name its encoding, "
          + "as in --encoding windows-1252 or --encoding utf-16")
    }
    lineFeeds += whole.count { $0 == 0x0a }
    raw = Array(raw[end...])
    return Array(whole)
  }

  /// Converts line breaks, and leaves out byte order marks, which joined files have before any line.
  private mutating func append(_ bytes: [UInt8]) {
    guard wasReturn || bytes.contains(where: { $0 == 0x0d && returns != .stay || $0 == 0xbf }) else {
      text += bytes
      return
    }
    for byte in bytes {
      if wasReturn, byte != 0x0a, returns == .goBeforeLineFeeds { text.append(0x0d) }
      let isSecondHalf = wasReturn && byte == 0x0a && returns == .endLines
      wasReturn = byte == 0x0d && returns != .stay
      if wasReturn, returns == .endLines { text.append(0x0a) }
      if !wasReturn, !isSecondHalf { text.append(byte) }
      guard byte == 0xbf, text.suffix(3) == [0xef, 0xbb, 0xbf] else { continue }
      if text.count == 3 || text[text.count - 4] == 0x0a { text.removeLast(3) }
    }
  }
}
