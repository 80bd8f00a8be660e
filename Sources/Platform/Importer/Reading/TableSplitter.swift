/// Reads the rows below a table's header.
final class TableSplitter: RecordSplitter {
  private let file: String
  private let header: TableHeader
  private let columns: [Column]
  /// Nil if the user has stated none. The file must then be CSV beyond doubt.
  private let format: FileFormat?
  private let parser: CSVParser
  private var escapes: BackslashEscapes?
  private var bytesToSkip: Int
  /// Spreadsheets add and drop empty columns at the end.
  private let namedCount: Int
  private let allowsShortRows: Bool

  init(_ header: TableHeader, _ settings: FileSettings, _ known: Columns) throws {
    let format = settings.format
    let names = header.names.filter { !$0.isEmpty }
    if let twice = Dictionary(grouping: names, by: { $0.lowercased() }).filter({ $1.count > 1 }).keys.min() {
      throw Question(known.file, line: header.line, "the header has \(twice.quoted) twice. Rename one of these columns")
    }
    file = known.file
    self.header = header
    self.format = format
    columns = try header.names.enumerated().map { place, name in
      try known.named(name.isEmpty ? "column \(place + 1)" : name, line: max(1, header.line), hasName: !name.isEmpty)
    }
    parser = CSVParser(
      separator: header.separator, format: format ?? .csv, trimsSpaces: header.isPadded, firstLine: header.line + 1)
    escapes = format == .text || format == .mysql ? BackslashEscapes(separator: header.separator) : nil
    bytesToSkip = header.end
    allowsShortRows = settings.allowsShortRows
    namedCount = header.names.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
  }

  func split(_ piece: [UInt8], isLast: Bool) throws -> [Record] {
    let bytes = Array(piece.dropFirst(bytesToSkip))
    bytesToSkip = 0
    do {
      var records = try parser.parse(escapes?.disguise(bytes) ?? bytes).compactMap(record)
      if isLast, let row = try parser.finish().first, var last = try record(row) {
        last.isUnterminated = row.cells.count <= namedCount && row.cells.last?.isQuoted == false
        records.append(last)
      }
      return records
    } catch CSVParser.Fault.tooLong(let line) {
      throw Question(file, line: line, "the row has more than 1 MiB. Shorten it, or close its quote")
    } catch CSVParser.Fault.wrongQuotes(let line) {
      let text = "its quotes do not match. Put quotes around a field that has one, and write that one twice"
      throw Question(file, line: line, text, answers: answers([.plain, .text, .mysql]))
    }
  }

  private func answers(_ formats: [FileFormat]) -> [Question.Answer] {
    formats.map { .init("format", "\(file)=\($0.rawValue)", if: $0.explanation) }
  }

  /// Nil for an empty row, the end of PostgreSQL's data, and the header of a file that was joined to this one.
  private func record(_ row: CSVParser.Row) throws -> Record? {
    guard let lastFilled = row.cells.lastIndex(where: { $0.text.utf8.contains { $0 > 0x20 } }),
      row.cells.count > 1 || row.cells[0].text != #"\."#, try !isHeader(row)
    else { return nil }
    if format == nil, row.cells.contains(where: { !$0.isQuoted && mayBeEscaped($0.text) }) {
      throw Question(
        file, line: row.line, "its backslashes can be read in several ways", answers: answers([.csv, .text, .mysql]))
    }
    guard lastFilled < columns.count, row.cells.count >= namedCount || allowsShortRows else {
      let advice = row.cells.count > namedCount ? ". Put quotes around a text that has the separator" : ""
      let mistake = Mistake("it has \(row.cells.count) fields, but the header has \(namedCount)\(advice)")
      return Record(line: row.line, cells: .failure(mistake))
    }
    return Record(line: row.line, cells: .success(zip(columns, row.cells).map { cell($0, $1.text, $1.isQuoted) }))
  }

  /// Databases write `\N` for a missing value, and prefer tabs for their own formats.
  private func mayBeEscaped(_ text: String) -> Bool {
    header.separator == 0x09 ? text.utf8.contains(BackslashEscapes.backslash) : text == #"\N"#
  }

  private func cell(_ column: Column, _ written: String, _ isQuoted: Bool) -> Cell {
    var text = written
    var isBare = !isQuoted
    if format == .text, header.lineBreak == "\r\n", column === columns.last, text.utf8.last == 0x0d {
      text.unicodeScalars.removeLast()
    }
    if let escapes {
      isBare = isBare && !text.utf8.contains(BackslashEscapes.backslash)
      text = escapes.text(of: text)
    } else if header.lineBreak != "\n", text.utf8.contains(0x0d) {
      // A program that converts a file's line breaks also converts those inside its texts.
      text = String(text.map { $0 == header.lineBreak ? "\n" : $0 })
    }
    return Cell(column: column, value: text, form: isBare ? .bare : .quoted)
  }

  /// Throws for a header with other columns, because the rows below it would be misread.
  private func isHeader(_ row: CSVParser.Row) throws -> Bool {
    guard row.cells.prefix(2).contains(where: { !$0.text.isEmpty && header.names.contains($0.text) }) else {
      return false
    }
    let names = row.cells.map { String($0.text.trimmingPrefix("\u{feff}")).trimmed }
    if names == header.names { return true }
    guard Set(names).intersection(header.names).subtracting([""]).count > max(1, namedCount / 2) else { return false }
    throw Question(file, line: row.line, "this is a second header, with other columns. Split the file there")
  }
}
