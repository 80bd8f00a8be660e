import JSON
import Primitives

/// Reads tables with commas, semicolons, tabs or bars. The header is the first line with known names, so titles may
/// stand above it.
struct CSVRows: RowSplitter {
  private static let separators = Array(",;\t|".utf8)
  private static let mostTitleLines = 50

  private let known: FileColumns
  private let layout: Layout
  private var separator = UInt8(ascii: ",")
  private var header: [CSVRecord.Cell] = []
  private var columns: [FileColumn] = []
  /// The first line that looks like a header, but names no user.
  private var headerWithoutUser: (line: Int, names: [String])?
  /// The first of the lines with the most fields.
  private var widest: [String] = []
  private var line = 1
  private var isSkipping = false
  private(set) var evidence = Dialect.Evidence()

  init(_ known: FileColumns, _ layout: Layout) { (self.known, self.layout) = (known, layout) }

  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<[Field], Mistake>) -> Void
  ) throws(Mistake) -> Int {
    var start = 0
    while start < text.count {
      let rest = UnsafeBufferPointer(rebasing: text[start...])
      let mustEnd = isEnd || rest.count > Self.longestRow
      guard let lineEnd = rest.firstIndex(of: 0x0a).map({ $0 + 1 }) ?? (mustEnd ? rest.count : nil) else { break }
      let first = UnsafeBufferPointer(rebasing: rest[..<lineEnd])
      var used = lineEnd
      if columns.isEmpty, let names = layout.header { useHeader(names, above: first) }
      if isSkipping || lineEnd > Self.longestRow {
        if !isSkipping { take(line, .failure(Mistake("it has more than 1 MiB"))) }
        isSkipping = first.last != 0x0a
      } else if columns.isEmpty {
        try findHeader(in: first)
      } else {
        switch CSVRecord.read(rest, separator: separator, layout.dialect, isEnd: isEnd) {
        case .incomplete where !mustEnd: return start
        case .whole(let cells, let count):
          used = count
          if layout.isOnTrial { evidence.add(cells, layout.dialect) }
          if layout.isOnTrial, count > lineEnd, areRowsWithTabs(rest[..<count]) { evidence.faults += 1 }
          if !layout.isOnTrial, isDifferentHeader(cells) {
            throw Mistake("line \(line) is a second header with other columns. Split the file there")
          }
          if let fields = fields(cells) { take(line, fields) }
        default: take(line, .failure(Mistake("its quotes do not match. Inside a quoted field, write each quote twice")))
        }
      }
      line += rest[..<used].count { $0 == 0x0a }
      start += used
    }
    if isEnd, columns.isEmpty { throw missingHeader }
    return start
  }

  // MARK: - The header

  private var missingHeader: Mistake {
    var mistake = adviceOnHeader
    mistake.header = headerWithoutUser?.names ?? widest
    return mistake
  }

  private var adviceOnHeader: Mistake {
    guard let (line, names) = headerWithoutUser else {
      return Mistake(
        "it is neither JSON lines nor CSV with a header. A header has names such as: type, id, user_id, post_id, target_id, "
          + "text, created_at. Explain other names with --column THEIRS=OURS. If the file has no header, name its "
          + "columns with --header id,user_id,text,created_at")
    }
    return Mistake(
      "the header in line \(line) has no column for the author: \(names.map(Mistake.quoted).joined(separator: ", ")). "
        + "Add user_id, or say which column it is with --column THEIRS=user_id")
  }

  private mutating func findHeader(in text: UnsafeBufferPointer<UInt8>) throws(Mistake) {
    guard line <= Self.mostTitleLines else { throw missingHeader }
    for separator in Self.separators {
      guard case .whole(let cells, _) = CSVRecord.read(text, separator: separator, .csv, isEnd: true) else { continue }
      let names = cells.map { Row.trimmed(String(decoding: $0.bytes, as: UTF8.self)) }
      if names.count(where: { !$0.isEmpty }) > max(1, widest.count) { widest = names.filter { !$0.isEmpty } }
      let places = names.compactMap { known.options.names[$0] }
      let hasUser = places.contains { [.id, .user, .follower, .handle].contains($0.column) }
      if !hasUser, !places.isEmpty, names.count > 1, headerWithoutUser == nil { headerWithoutUser = (line, names) }
      // A table of users may have only the id, and a column that hides some of them.
      let isBare = line == 1 && known.usualType == .profile && names.count { !$0.isEmpty } > 1
      guard hasUser, places.count > 1 || isBare else { continue }
      let contents = places.filter { !$0.column.isMark }
      guard Set(contents.map { [$0.column.rawValue, $0.rank] }).count == contents.count else {
        throw Mistake("the header in line \(line) has a name twice. Rename or remove one of these columns")
      }
      self.separator = separator
      header = cells
      columns = names.enumerated().map { known.named($1.isEmpty ? "column \($0 + 1)" : $1) }
      evidence.hasTabs = separator == 0x09
      evidence.hasQuotedHeader = cells.contains(where: \.isQuoted)
      return
    }
  }

  private mutating func useHeader(_ names: [String], above first: UnsafeBufferPointer<UInt8>) {
    separator = first.first(where: Self.separators.contains) ?? 0x09
    if first.count(where: { $0 == 0x09 }) == names.count - 1 { separator = 0x09 }
    header = names.map { CSVRecord.Cell(bytes: Array($0.utf8)) }
    columns = names.map(known.named)
    evidence.hasTabs = separator == 0x09
  }

  /// The rows below it would be read with the wrong columns.
  private func isDifferentHeader(_ cells: [CSVRecord.Cell]) -> Bool {
    func isName(_ cell: CSVRecord.Cell) -> Bool { !cell.bytes.isEmpty && header.contains { $0.bytes == cell.bytes } }
    guard cells.prefix(2).contains(where: isName), cells.map(\.bytes) != header.map(\.bytes) else { return false }
    return Set(cells.filter(isName).map(\.bytes)).count > max(1, min(cells.count, header.count) / 2)
  }

  // MARK: - Rows

  /// Whether each line is a row of its own. Then the quotes belong to two texts, and enclose nothing.
  private func areRowsWithTabs(_ text: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
    separator == 0x09 && text.split(separator: 0x0a).allSatisfy { $0.count { $0 == 0x09 } == columns.count - 1 }
  }

  /// Nil for an empty row, the end of PostgreSQL's data, and the header of another file that was joined to this one.
  private mutating func fields(_ cells: [CSVRecord.Cell]) -> Result<[Field], Mistake>? {
    let filled = cells.lastIndex { $0.bytes.contains { $0 > 0x20 } }
    guard let filled, cells != header, cells.count > 1 || !cells[0].bytes.elementsEqual(#"\."#.utf8) else { return nil }
    guard filled < columns.count, cells.count > columns.lastIndex(where: { $0.place != nil || $0.canMark }) ?? 0 else {
      let advice = cells.count > columns.count ? ". Put quotes around a text that has the separator" : ""
      return .failure(Mistake("it has \(cells.count) fields, but the header has \(columns.count)\(advice)"))
    }
    guard !layout.isOnTrial else { return nil }
    var fields: [Field] = []
    fields.reserveCapacity(columns.count)
    for (cell, column) in zip(cells, columns) {
      let meaning = column.place?.column
      guard !isNull(cell, meaning) else {
        fields.append(Field(column: column, value: ""))
        continue
      }
      let hasSpace = header.last?.bytes.first == 0x20 && cell.bytes.first == 0x20 && !cell.isQuoted
      let bytes = hasSpace ? Array(cell.bytes.dropFirst()) : cell.bytes
      let text = String(decoding: bytes, as: UTF8.self)
      let isPlainAttachment = meaning == .attachments && !text.isEmpty && (try? JSON(parsing: text)) == nil
      let isNested = meaning == nil && text.utf8.starts(with: #"{""#.utf8)
      fields.append(Field(column: column, value: isPlainAttachment ? text.json.text() : text, isNested: isNested))
    }
    return .success(fields)
  }

  /// `NULL` in a text is a word if the file's other columns write missing values in another way.
  private mutating func isNull(_ cell: CSVRecord.Cell, _ meaning: Column?) -> Bool {
    guard let null = cell.null else { return false }
    if meaning?.isWords == true {
      if null == .backslash, evidence.hasTabs { evidence.nullsInWords = [.backslash] }
      if null == .backslash, layout.dialect.hasEscapes { return true }
      return null != .lowercase && (layout.nulls.isEmpty || layout.nulls.contains(null))
    }
    if null != .empty || meaning == .deleted || meaning == .parent { evidence.nulls.insert(null) }
    return true
  }
}
