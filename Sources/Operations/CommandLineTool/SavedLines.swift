import Primitives

/// Turns lines as Windows, editors and spreadsheets save them into plain lines: UTF-8 without a byte order mark, each
/// with a line feed. The input can come in pieces of any size.
///
/// The first line decides the encoding and the line ending. Input that shows no sign of another form passes unchanged,
/// even if it is not text.
public struct SavedLines: Sendable {
  private enum Ending { case lineFeed, carriageReturnAndLineFeed }

  private enum Encoding {
    case undecided, unchanged
    case wide(WideEncoding)
  }

  private var encoding = Encoding.undecided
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
    if case .undecided = encoding { decideEncoding(isEnd: isEnd) }
    switch encoding {
    case .undecided: return []
    case .unchanged:
      unended += undecoded
      undecoded = []
    case .wide(let wide):
      let count = undecoded.count
      let (text, isValid) = wide.takeText(from: &undecoded)
      guard isValid, !isEnd || undecoded.isEmpty else {
        throw RecordInputError(
          reason: "the input begins as UTF-\(8 * wide.unitBytes), but is not valid as such after byte \(decodedBytes)")
      }
      decodedBytes += count - undecoded.count
      unended += text
    }
    return takeLines(isEnd: isEnd)
  }

  /// Binary values can begin like a mark, too. So a wide encoding also needs a line feed of its own kind, or a mark and
  /// a single line of whole code units.
  private mutating func decideEncoding(isEnd: Bool) {
    guard isEnd || undecoded.contains(0x0A) else { return }
    if let wide = WideEncoding(of: undecoded, usual: 0x09...0x7E) {
      let isOneLine = isEnd && wide.marks(undecoded) && undecoded.count % wide.unitBytes == 0 && undecoded.last != 0x0A
      if isOneLine || wide.units(undecoded).contains(0x0A) {
        decodedBytes = wide.marks(undecoded) ? wide.unitBytes : 0
        undecoded.removeFirst(decodedBytes)
        encoding = .wide(wide)
        return
      }
      guard isEnd else { return }
    }
    if undecoded.starts(with: [0xEF, 0xBB, 0xBF]) { undecoded.removeFirst(3) }
    encoding = .unchanged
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
