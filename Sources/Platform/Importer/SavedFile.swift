import Primitives

/// Turns the bytes of a file, as editors, spreadsheets and databases save it, into rows.
struct SavedFile {
  private enum Encoding {
    case utf8
    case utf16(isBigEndian: Bool)
  }

  /// So many bytes are enough to recognize the format.
  private static let sampleBytes = 4096

  private let names: ColumnNames
  private var encoding: Encoding?
  private var splitter: (any RowSplitter)?
  /// Bytes that are not decoded yet, and text that is not split yet.
  private var raw: [UInt8] = []
  private var text: [UInt8] = []
  private var wasReturn = false

  init(_ names: ColumnNames) { self.names = names }

  var notes: [String] { splitter?.notes ?? [] }

  /// An empty piece means the end of the file.
  mutating func read(_ piece: [UInt8], _ take: (Int, Result<Row, Mistake>) -> Void) throws(Mistake) {
    raw += piece
    if encoding == nil {
      guard raw.count >= Self.sampleBytes || piece.isEmpty else { return }
      encoding = try Self.encoding(of: raw)
    }
    append(decoded())
    if splitter == nil { splitter = JSONRows(ifItFits: text, names) ?? CSVRows(names) as any RowSplitter }
    let used = try text.withUnsafeBufferPointer { bytes throws(Mistake) in
      try splitter?.split(bytes, isEnd: piece.isEmpty, take)
    }
    text.removeFirst(used ?? 0)
  }

  private static func encoding(of start: [UInt8]) throws(Mistake) -> Encoding {
    if start.starts(with: [0x1f, 0x8b]) {
      throw Mistake("it is compressed with gzip. Use: gunzip -c FILE | streamsocial import -")
    }
    if start.starts(with: "PK\u{3}\u{4}".utf8) || start.starts(with: [0xd0, 0xcf, 0x11, 0xe0]) {
      throw Mistake("it is a workbook or a ZIP archive. Save it as CSV, or unpack it")
    }
    let zeros = start.prefix(4).map { $0 == 0 }
    if zeros.count == 4, zeros[2], zeros[0] == zeros[1], zeros[3] != zeros[0] {
      throw Mistake("it is in UTF-32. Save it as UTF-8")
    }
    if start.starts(with: [0xfe, 0xff]) || zeros == [true, false, true, false] { return .utf16(isBigEndian: true) }
    return start.starts(with: [0xff, 0xfe]) || zeros == [false, true, false, true] ? .utf16(isBigEndian: false) : .utf8
  }

  private mutating func decoded() -> [UInt8] {
    guard case .utf16(let isBigEndian) = encoding else {
      defer { raw = [] }
      return raw
    }
    var units = stride(from: 1, to: raw.count, by: 2).map { index in
      let unit = UInt16(raw[index - 1]) << 8 | UInt16(raw[index])
      return isBigEndian ? unit : unit.byteSwapped
    }
    if let last = units.last, UTF16.isLeadSurrogate(last) { units.removeLast() }
    raw.removeFirst(2 * units.count)
    return Array(String(decoding: units, as: UTF16.self).utf8)
  }

  /// Ends every line with a line feed, and leaves out byte order marks, which joined files have before any line.
  private mutating func append(_ bytes: [UInt8]) {
    guard wasReturn || bytes.contains(where: { $0 == 0x0d || $0 == 0xbf }) else {
      text += bytes
      return
    }
    for byte in bytes {
      if byte != 0x0a || !wasReturn { text.append(byte == 0x0d ? 0x0a : byte) }
      wasReturn = byte == 0x0d
      guard byte == 0xbf, text.suffix(3) == [0xef, 0xbb, 0xbf] else { continue }
      if text.count == 3 || text[text.count - 4] == 0x0a { text.removeLast(3) }
    }
  }
}
