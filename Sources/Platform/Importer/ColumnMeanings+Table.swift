import Primitives
import Social

/// The import's column mapping (`--columns`) as CSV. A spreadsheet may save it with another delimiter.
extension ColumnMeanings {
  private static let header = ["file", "column", "meaning", "public", "type", "remark"]
  private static let mostBytes = 16 << 20

  /// A spreadsheet runs a cell that begins with one of these as a formula, unless an apostrophe comes first.
  private static let formulaSigns = Array("=+-@\t\r".utf8)

  private static func needsTextMark(_ text: String) -> Bool {
    text.utf8.first { $0 != UInt8(ascii: "'") && $0 != 0x20 }.map(formulaSigns.contains) == true
  }

  private static func withoutTextMark(_ text: String) -> String {
    text.hasPrefix("'") && needsTextMark(text) ? String(text.dropFirst()) : text
  }

  package var table: String {
    func cell(_ value: String) -> String {
      let text = Self.needsTextMark(value) ? "'" + value : value
      let needsQuotes = text.utf8.contains { ",;\t\"\r\n".utf8.contains($0) }
      return needsQuotes ? "\"" + text.replacing("\"", with: "\"\"") + "\"" : text
    }
    let rows = entries.map {
      [$0.file, $0.column, $0.meaning, $0.publicValues.joined(separator: ","), $0.type?.rowName ?? "", $0.remark]
    }
    return ([Self.header] + rows).map { $0.map(cell).joined(separator: ",") + "\n" }.joined()
  }

  package init(table source: ImportSource) throws {
    self.init()
    do {
      var file = SavedFile(source, returns: .endLines)
      while !file.isAtEnd {
        try file.advance()
        guard file.text.count <= Self.mostBytes else { throw Self.noTable }
      }
      try file.text.withUnsafeBufferPointer { try read($0) }
    } catch let mistake as Mistake {
      throw HistoryImport.Failure(description: "\(source.name): \(mistake.reason)")
    }
  }

  private static let noTable = Mistake(
    "it has no header with file, column, meaning and public. Make such a file with --dry-run --write-columns FILE")

  private mutating func read(_ text: UnsafeBufferPointer<UInt8>) throws {
    var layout: (separator: UInt8, names: [String])?
    var start = 0
    var line = 1
    while start < text.count {
      let rest = UnsafeBufferPointer(rebasing: text[start...])
      var used = rest.firstIndex(of: 0x0a).map { $0 + 1 } ?? rest.count
      if let (separator, names) = layout {
        guard let record = Self.record(rest, separator) else { throw Mistake("line \(line): its quotes do not match") }
        used = record.bytes
        do throws(Mistake) { try add(record.cells, names) } catch { throw Mistake("line \(line): \(error.reason)") }
        let isCut = rest[used - 1] != 0x0a && record.cells.count < names.count && record.cells.contains { !$0.isEmpty }
        if isCut, let entry = entries.last, entry.meaning.isEmpty, entry.publicValues.isEmpty {
          throw Mistake("line \(line): it may be truncated. Complete or remove the line")
        }
      } else {
        layout = Self.layout(ofHeader: UnsafeBufferPointer(rebasing: rest[..<used]))
      }
      line += rest[..<used].count { $0 == 0x0a }
      start += used
    }
    if layout == nil { throw Self.noTable }
    if entries.isEmpty { throw Mistake("it has only a header, so it may be truncated. Restore its lines") }
  }

  /// Detects the delimiter and column order. Nil if the line is not the header, such as a title above it.
  private static func layout(ofHeader line: UnsafeBufferPointer<UInt8>) -> (separator: UInt8, names: [String])? {
    for separator in ",;\t|".utf8 {
      let names = record(line, separator)?.cells.map(ColumnNames.plain) ?? []
      if header.prefix(4).allSatisfy(names.contains) { return (separator, names) }
    }
    return nil
  }

  private static func record(_ text: UnsafeBufferPointer<UInt8>, _ separator: UInt8) -> (cells: [String], bytes: Int)? {
    guard case .whole(let cells, let count) = CSVRecord.read(text, separator: separator, .csv, isEnd: true) else {
      return nil
    }
    return (cells.map { Row.trimmed(withoutTextMark(String(decoding: $0.bytes, as: UTF8.self))) }, count)
  }

  private mutating func add(_ cells: [String], _ names: [String]) throws(Mistake) {
    guard cells.contains(where: { !$0.isEmpty }), cells.map(ColumnNames.plain) != names else { return }
    func cell(_ name: String) -> String { zip(names, cells).first { $0.0 == name }?.1 ?? "" }
    var entry = Entry(file: cell("file"), column: cell("column"), meaning: cell("meaning").lowercased())
    entry.publicValues = cell("public").split(separator: ",").map { Row.trimmed(String($0)) }
    entry.remark = cell("remark")
    entry.type = Draft.type(named: cell("type"))
    guard cells.dropFirst(names.count).allSatisfy(\.isEmpty) else {
      throw Mistake("it has more fields than the header. Put quotes around several values, as in \"0,1\"")
    }
    guard !entry.column.isEmpty else { throw Mistake("column: is missing. Name the column, or remove the line") }
    guard entry.type != nil || cell("type").isEmpty else {
      throw Mistake("type: \(Mistake.quoted(cell("type"))) is no type of row. Write one such as post, or nothing")
    }
    try checkMeaning(of: entry)
    entries.append(entry)
  }

  private func checkMeaning(of entry: Entry) throws(Mistake) {
    let column = Mistake.quoted(entry.column)
    if entry.meaning.isEmpty, entry.publicValues.isEmpty, ColumnNames.usual[entry.column] != nil {
      throw Mistake("meaning: is empty. If \(column) is not to be used, write ignore")
    }
    guard ["", "?", "ignore"].contains(entry.meaning) || ColumnNames.usual[entry.meaning] != nil else {
      throw Mistake("meaning: \(Mistake.quoted(entry.meaning)) is unknown. Write a field that --help lists, or ignore")
    }
    if entries.contains(where: { $0.file == entry.file && $0.column == entry.column && $0.meaning != entry.meaning }) {
      throw Mistake("an earlier line gives \(column) another meaning. Remove one of them")
    }
  }
}
