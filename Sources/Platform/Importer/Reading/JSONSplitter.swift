import Social

/// Reads JSON lines, or objects that are spread over lines, also in one array.
final class JSONSplitter: RecordSplitter {
  private static let maximumDepth = 4

  private let columns: Columns
  private let format: FileFormat?
  /// With one object in each line, a mistake in one cannot affect the next.
  private let isByLine: Bool
  private var text: [UInt8] = []
  /// The members of the last object. The next one usually has the same, which spares the look-ups.
  private var lastCells: [Cell] = []
  private var line = 1
  private var isInArray = false
  /// PostgreSQL's `COPY` doubles each backslash, so its output has no single one.
  private var firstLineWithBackslash: Int?
  private var hasSingleBackslash = false

  /// Nil if the text does not begin like JSON.
  init?(ifItBegins start: [UInt8], _ format: FileFormat?, _ columns: Columns) {
    let lines = start.prefix(4096).split(separator: 0x0a).map { $0.filter { $0 > 0x20 } }.filter { !$0.isEmpty }
    let opening = String(decoding: lines.first?.prefix(2) ?? [], as: UTF8.self)
    isByLine = !["{", "[", "[{", "[]"].contains(opening)
    // A comment may stand above the objects. Inside a CSV text, their quotes would be doubled.
    let hasObject = lines.prefix(5).contains { $0.starts(with: #"{""#.utf8) && !$0.starts(with: #"{"""#.utf8) }
    guard !isByLine || opening.hasPrefix("{") || hasObject else { return nil }
    self.columns = columns
    self.format = format
  }

  func split(_ piece: [UInt8], isLast: Bool) throws -> [Record] {
    text += piece
    var records: [Record] = []
    let used = try text.withUnsafeBufferPointer { try split($0, isLast: isLast, into: &records) }
    text.removeFirst(used)
    guard text.count <= Record.maximumBytes else {
      throw Question(columns.file, line: line, "the object has more than 1 MiB. Shorten it, or close its brackets")
    }
    if isLast, isInArray { throw Question(columns.file, line: line, "the array does not end. Export the file again") }
    if isLast, format == nil, !hasSingleBackslash, let firstLineWithBackslash {
      throw Question(
        columns.file, line: firstLineWithBackslash, "its backslashes can be read in two ways",
        answers: [
          .init("format", "\(columns.file)=json", if: FileFormat.json.explanation),
          .init("format", "\(columns.file)=text", if: "PostgreSQL's COPY wrote it, which doubles each backslash"),
        ])
    }
    return records
  }

  /// Returns the number of bytes that it has used.
  private func split(_ text: UnsafeBufferPointer<UInt8>, isLast: Bool, into records: inout [Record]) throws -> Int {
    var start = 0
    while start < text.count {
      let byte = text[start]
      if byte <= 0x20 || TextFile.byteOrderMark.contains(byte) || !isByLine && "[],".utf8.contains(byte) {
        if byte == 0x0a { line += 1 }
        if "[]".utf8.contains(byte) { isInArray = byte == UInt8(ascii: "[") }
        start += 1
        continue
      }
      guard let end = end(ofObjectAt: start, in: text) ?? (isLast ? text.count : nil) else { break }
      let bytes = UnsafeBufferPointer(rebasing: text[start..<end])
      records.append(try record(bytes))
      if !isByLine { line += bytes.count { $0 == 0x0a } }
      start = end
    }
    return start
  }

  private func end(ofObjectAt start: Int, in text: UnsafeBufferPointer<UInt8>) -> Int? {
    guard !isByLine, text[start] == UInt8(ascii: "{") else { return text[start...].firstIndex(of: 0x0a) }
    var brackets = BracketCounter()
    return text[start...].firstIndex { !brackets.isOutside($0) && brackets.depth == 0 }.map { $0 + 1 }
  }

  private func record(_ bytes: UnsafeBufferPointer<UInt8>) throws -> Record {
    var halved: [UInt8]?
    if format == .text || !hasSingleBackslash, bytes.contains(BackslashEscapes.backslash) {
      firstLineWithBackslash = firstLineWithBackslash ?? line
      halved = halvingBackslashes(bytes)
    }
    var cells: [Cell] = []
    cells.reserveCapacity(8)
    do {
      if format == .text, let halved {
        try halved.withUnsafeBufferPointer { try addMembers(of: $0, prefix: "", depth: 1, to: &cells) }
      } else {
        try addMembers(of: bytes, prefix: "", depth: 1, to: &cells)
      }
    } catch let error as EventError {
      return Record(line: line, cells: .failure(Mistake(error.description)))
    }
    lastCells = cells
    return Record(line: line, cells: .success(cells))
  }

  private func halvingBackslashes(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8] {
    var isAfterBackslash = false
    return bytes.filter { byte in
      if isAfterBackslash, byte != BackslashEscapes.backslash { hasSingleBackslash = true }
      isAfterBackslash = byte == BackslashEscapes.backslash && !isAfterBackslash
      return !isAfterBackslash
    }
  }

  /// A member of a nested object is a column with a name such as `author.id`.
  private func addMembers(of object: UnsafeBufferPointer<UInt8>, prefix: String, depth: Int, to cells: inout [Cell])
    throws
  {
    var members: [(name: String, value: String, isString: Bool)] = []
    members.reserveCapacity(8)
    try JSONMembers.each(in: object) { members.append(($0, $1, $2)) }
    for (name, value, isString) in members {
      let path = depth == 1 ? name : prefix + name
      let likely = cells.count < lastCells.count ? lastCells[cells.count].column : nil
      let column = try likely.flatMap { $0.name == path ? $0 : nil } ?? columns.named(path, line: line)
      if isString {
        cells.append(Cell(column: column, value: value, form: .jsonString))
      } else if value.utf8.first == UInt8(ascii: "{"), column.opensObjects, depth < Self.maximumDepth {
        column.hasMembers = true
        try Array(value.utf8).withUnsafeBufferPointer {
          try addMembers(of: $0, prefix: column.name + ".", depth: depth + 1, to: &cells)
        }
      } else {
        cells.append(Cell(column: column, value: value == "null" ? "" : value, form: .json))
      }
    }
  }
}
