import Social

/// The mapping as CSV, which a spreadsheet may have saved.
extension Mapping {
  private static let header = ["file", "column", "meaning", "public", "hidden", "type", "remark"]
  private static let maximumLines = 10_000
  /// A spreadsheet runs a cell that begins with one of these as a formula, unless an apostrophe comes first.
  private static let formulaSigns = Array("=+-@\t\r".utf8)

  // MARK: - Reading

  /// Throws a `Question` that names the wrong line.
  package init(table source: ImportSource) throws {
    self.init()
    name = source.name
    let columns = Columns(source.name, Self.header.map { Line(column: $0, meaning: .ignore) })
    try RecordReader(source, FileSettings(format: .csv, allowsShortRows: true), columns).eachRecord { record in
      guard Set(columns.all.map(\.name.columnKey)).isSuperset(of: Self.header.prefix(3)) else {
        throw Question(name, "it has no header with file, column and meaning. Draft one with --write-columns")
      }
      do throws(Mistake) {
        let cells = try record.cells.get()
        try add(cells, number: record.line)
        // Without its values, a column such as `approved` would mean the opposite.
        if record.isUnterminated, cells.count < columns.all.count, let last = lines.last,
          last.meaning?.takesValues == true, !last.listsValues
        {
          throw Mistake("the file may be cut off here. End this line with a line break if it is complete")
        }
      } catch {
        throw Question(name, line: record.line, error.reason)
      }
    }
    if lines.isEmpty { throw Question(name, "it has no lines. Draft one with --write-columns") }
  }

  private mutating func add(_ cells: [Cell], number: Int) throws(Mistake) {
    func cell(_ name: String) -> String {
      let text = cells.first { $0.column.name.columnKey == name }?.value.trimmed ?? ""
      return text.hasPrefix("'") && Self.looksLikeFormula(text) ? String(text.dropFirst()) : text
    }
    guard lines.count < Self.maximumLines else { throw Mistake("a mapping has at most \(Self.maximumLines) lines") }
    var line = Line(file: cell("file"), column: cell("column"), type: EventType(rowName: cell("type")), number: number)
    line.publicValues = Self.values(in: cell("public"))
    line.hiddenValues = Self.values(in: cell("hidden"))
    guard !line.column.isEmpty else { throw Mistake("column: is empty. Name the column, or remove the line") }
    guard line.type != nil || cell("type").isEmpty else {
      throw Mistake("type: \(cell("type").quoted) is no type of row. Write one such as post, or nothing")
    }
    if !["", "?"].contains(cell("meaning")) { line.meaning = try Self.meaning(cell("meaning"), of: line) }
    if line.listsValues, line.meaning?.takesValues == false {
      throw Mistake("meaning: \(cell("meaning").quoted) takes no values. Write hidden, or remove the values")
    }
    lines.append(line)
  }

  private static func meaning(_ name: String, of line: Line) throws(Mistake) -> Meaning {
    guard line.column == "*" else {
      if let meaning = meaning(ofColumn: name) { return meaning }
      throw Mistake("meaning: \(name.quoted) is unknown. Write a column that --help lists, or ignore")
    }
    if line.file.isEmpty, name.columnKey == "allpublic" { return .allPublic }
    if let type = EventType(rowName: name) { return .rows(type) }
    throw Mistake("meaning: \(name.quoted) is unknown. Write a type such as post, or all_public without a file")
  }

  // MARK: - Writing

  static func table(of lines: [(line: Line, remark: String)]) -> String {
    let rows = lines.map { line, remark in
      [
        line.file, line.column, name(ofMeaningIn: line), line.publicValues.joined(separator: ","),
        line.hiddenValues.joined(separator: ","), line.type?.rowName ?? "", remark,
      ]
    }
    return ([header] + rows).map { $0.map(cell).joined(separator: ",") + "\n" }.joined()
  }

  private static func name(ofMeaningIn line: Line) -> String {
    switch line.meaning {
    case .field(let field): field.title
    case .ignore: "ignore"
    case .rows(let type): type.rowName
    case .allPublic: "all_public"
    case nil: line.listsValues ? "" : "?"
    }
  }

  private static func cell(_ value: String) -> String {
    let text = looksLikeFormula(value) ? "'" + value : value
    let needsQuotes = text.utf8.contains { ",;\t\"\r\n".utf8.contains($0) }
    return needsQuotes ? "\"" + text.replacing("\"", with: "\"\"") + "\"" : text
  }

  private static func looksLikeFormula(_ text: String) -> Bool {
    text.utf8.first { $0 != UInt8(ascii: "'") && $0 != 0x20 }.map(formulaSigns.contains) == true
  }
}
