/// Turns lines as Windows, editors and spreadsheets save them into plain lines: UTF-8 without a byte order mark, each
/// with a line feed. The input can come in pieces of any size.
///
/// The first line decides the encoding and the line ending. Input that shows no sign of another form passes unchanged,
/// even if it is not text.
public struct SavedLines: Sendable {
  private enum Ending { case lineFeed, carriageReturnAndLineFeed }

  /// Nil until the first line is complete.
  private var encoding: Encoding?
  private var ending: Ending?
  private var undecoded: [UInt8] = []
  /// Decoded text whose line ending is not known yet.
  private var unended: [UInt8] = []
  private var decodedBytes = 0

  public init() {}

  /// The plain text that is certain after this piece. An empty piece ends the input.
  public mutating func add(_ piece: [UInt8]) throws(RecordInputError) -> [UInt8] {
    let isEnd = piece.isEmpty
    undecoded += piece
    if encoding == nil {
      guard let found = Encoding(of: undecoded, isEnd: isEnd) else { return [] }
      encoding = found
      if undecoded.starts(with: found.mark) { consume(found.mark.count) }
    }
    unended += try decode(isEnd: isEnd)
    return takeLines(isEnd: isEnd)
  }

  private mutating func consume(_ count: Int) {
    undecoded.removeFirst(count)
    decodedBytes += count
  }

  private mutating func decode(isEnd: Bool) throws(RecordInputError) -> [UInt8] {
    guard let encoding, encoding.unitBytes > 1 else {
      defer { undecoded = [] }
      return undecoded
    }
    var units = encoding.units(undecoded)
    // The other half of a surrogate pair may be in the next piece.
    if !isEnd, let last = units.last, (0xD800...0xDBFF).contains(last) { units.removeLast() }
    let text =
      encoding.unitBytes == 2
      ? String(validating: units.map { UInt16(truncatingIfNeeded: $0) }, as: UTF16.self)
      : String(validating: units, as: UTF32.self)
    let count = units.count * encoding.unitBytes
    guard let text, !isEnd || count == undecoded.count else {
      throw RecordInputError(
        reason: "the input begins as UTF-\(8 * encoding.unitBytes), but is not valid as such after byte \(decodedBytes)"
      )
    }
    consume(count)
    return Array(text.utf8)
  }

  private mutating func takeLines(isEnd: Bool) -> [UInt8] {
    let (carriageReturn, lineFeed) = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
    if ending == nil, let first = unended.firstIndex(of: lineFeed) {
      ending = unended[..<first].last == carriageReturn ? .carriageReturnAndLineFeed : .lineFeed
    }
    let text = unended
    switch ending {
    case nil where !isEnd: return []
    case nil:
      // Spreadsheets on macOS can end lines with carriage returns alone.
      unended = []
      return text.map { $0 == carriageReturn ? lineFeed : $0 }
    case .lineFeed:
      unended = []
      return text
    case .carriageReturnAndLineFeed:
      unended = !isEnd && text.last == carriageReturn ? [carriageReturn] : []
      return text.indices.compactMap { index in
        let endsLine = text[index] == carriageReturn && (index + 1 == text.count || text[index + 1] == lineFeed)
        return endsLine ? nil : text[index]
      }
    }
  }
}

/// UTF-8, UTF-16 or UTF-32.
private struct Encoding: Sendable {
  var unitBytes = 1
  var isBigEndian = false
  var mark: [UInt8] = [0xEF, 0xBB, 0xBF]

  /// The mark of UTF-32LE begins with that of UTF-16LE, so it is first.
  private static let wide = [
    Encoding(unitBytes: 4, isBigEndian: false, mark: [0xFF, 0xFE, 0, 0]),
    Encoding(unitBytes: 4, isBigEndian: true, mark: [0, 0, 0xFE, 0xFF]),
    Encoding(unitBytes: 2, isBigEndian: false, mark: [0xFF, 0xFE]),
    Encoding(unitBytes: 2, isBigEndian: true, mark: [0xFE, 0xFF]),
  ]

  /// The whole code units in these bytes.
  func units(_ bytes: [UInt8]) -> [UInt32] {
    stride(from: 0, through: bytes.count - unitBytes, by: unitBytes).map { start in
      (0..<unitBytes).reduce(UInt32(0)) { unit, place in
        unit << 8 | UInt32(bytes[start + (isBigEndian ? place : unitBytes - 1 - place)])
      }
    }
  }
}

extension Encoding {
  /// The encoding of an input that begins with these bytes. Nil if more are needed.
  ///
  /// Binary values can begin like a mark, too. So a wide encoding also needs a line feed of its own kind, or a mark and
  /// a single line of whole code units.
  init?(of bytes: [UInt8], isEnd: Bool) {
    guard isEnd || bytes.contains(0x0A) else { return nil }
    let marked = Self.wide.first { bytes.starts(with: $0.mark) }
    let unmarked = Self.wide.first { encoding in
      let first = encoding.units(Array(bytes.prefix(2 * encoding.unitBytes)))
      return first.count == 2 && first.allSatisfy { (0x09...0x7E).contains($0) }
    }
    guard let candidate = marked ?? unmarked else {
      self = Encoding()
      return
    }
    if candidate.units(bytes).contains(0x0A) {
      self = candidate
    } else if isEnd {
      let isOneLine = marked != nil && bytes.count % candidate.unitBytes == 0 && bytes.last != 0x0A
      self = isOneLine ? candidate : Encoding()
    } else {
      return nil
    }
  }
}
