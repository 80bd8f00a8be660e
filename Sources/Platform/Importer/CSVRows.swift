import JSON
import Primitives

/// Reads CSV (RFC 4180) with commas, semicolons, tabs or bars. The header is the first line with known names, so titles
/// may stand above it.
struct CSVRows: RowSplitter {
  private static let separators = Array(",;\t|".utf8)
  private static let mostTitleLines = 50

  private let names: ColumnNames
  private var separator = UInt8(ascii: ",")
  private var header: [CSVRecord.Field] = []
  private var columns: [(column: Column, rank: Int)?] = []
  private var line = 1
  private var isSkipping = false
  private var firstLineInWindows1252: Int?
  private var firstLineWithEscape: Int?

  init(_ names: ColumnNames) { self.names = names }

  var notes: [String] {
    let ignored = zip(header, columns).filter { $1 == nil && !$0.bytes.isEmpty }
    let encoding = firstLineInWindows1252.map {
      "line \($0) is the first that is not UTF-8; such lines were read as Windows-1252"
    }
    let escape = firstLineWithEscape.map {
      #"line \#($0) is the first with \n in a text. It stays as it is; for line breaks, export the table as CSV"#
    }
    return Self.note(ignoring: ignored.map { String(decoding: $0.0.bytes, as: UTF8.self) })
      + [encoding, escape].compactMap(\.self)
  }

  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<Row, Mistake>) -> Void
  ) throws(Mistake) -> Int {
    var start = 0
    while start < text.count {
      let rest = UnsafeBufferPointer(rebasing: text[start...])
      let mustEnd = isEnd || rest.count > Self.longestRow
      guard let lineEnd = rest.firstIndex(of: 0x0a).map({ $0 + 1 }) ?? (mustEnd ? rest.count : nil) else { break }
      let first = UnsafeBufferPointer(rebasing: rest[..<lineEnd])
      var used = lineEnd
      if isSkipping || lineEnd > Self.longestRow {
        if !isSkipping { take(line, .failure(Mistake("it has more than 1 MiB"))) }
        isSkipping = first.last != 0x0a
      } else if columns.isEmpty {
        try findHeader(in: first)
      } else {
        switch record(rest, isEnd: isEnd) {
        case .incomplete where !mustEnd: return start
        case .whole(let fields, let count) where count == lineEnd || !areRowsWithTabs(rest[..<count]):
          used = count
          if let row = row(fields) { take(line, row) }
        default: if let row = unquotedRow(first) { take(line, row) }
        }
      }
      line += rest[..<used].count { $0 == 0x0a }
      start += used
    }
    if isEnd, columns.isEmpty { throw line == 1 && text.isEmpty ? Mistake("it is empty") : Self.noHeader }
    return start
  }

  /// MySQL writes a backslash before a quote. Its rows are not valid CSV then, so no valid row is misread.
  private func record(_ text: UnsafeBufferPointer<UInt8>, isEnd: Bool) -> CSVRecord {
    let record = CSVRecord.read(text, separator: separator, isEnd: isEnd)
    switch record {
    case .whole: return record
    case .incomplete where !isEnd: return record
    default: break
    }
    let escaped = CSVRecord.read(text, separator: separator, isEnd: isEnd, hasEscapes: true)
    if case .whole(let fields, _) = escaped, fields.count != columns.count { return record }
    return escaped
  }

  private static let noHeader = Mistake(
    "it is neither JSON lines nor CSV with a header. A header has names such as: type, id, user_id, post_id, target_id, "
      + "text, created_at. Explain other names with --column THEIRS=OURS")

  private mutating func findHeader(in text: UnsafeBufferPointer<UInt8>) throws(Mistake) {
    guard line <= Self.mostTitleLines else { throw Self.noHeader }
    for separator in Self.separators {
      guard case .whole(let fields, _) = CSVRecord.read(text, separator: separator, isEnd: true) else { continue }
      let columns = fields.map { names[String(decoding: $0.bytes, as: UTF8.self)] }
      let known = columns.compactMap { $0 }
      guard known.count > 1, known.contains(where: { [.id, .user, .follower, .handle].contains($0.column) }) else {
        continue
      }
      guard Set(known.map { [$0.column.rawValue, $0.rank] }).count == known.count else {
        throw Mistake("the header in line \(line) has a name twice. Rename or remove one of these columns")
      }
      (self.separator, header, self.columns) = (separator, fields, columns)
      return
    }
  }

  /// Whether each line is a row of its own. Then the quotes belong to two texts, and enclose nothing.
  private func areRowsWithTabs(_ text: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
    separator == 0x09 && text.split(separator: 0x0a).allSatisfy { $0.count { $0 == 0x09 } == columns.count - 1 }
  }

  /// Files with tabs often have no quoting, so a text may begin with a quote.
  private mutating func unquotedRow(_ text: UnsafeBufferPointer<UInt8>) -> Result<Row, Mistake>? {
    guard separator == 0x09 else {
      return .failure(Mistake("its quotes do not match. Inside a quoted field, write each quote twice"))
    }
    let fields = text.prefix { $0 != 0x0a }.split(separator: separator, omittingEmptySubsequences: false)
    return row(fields.map { CSVRecord.Field(bytes: Array($0)) })
  }

  /// Nil for an empty row, and for the header of another file that was joined to this one.
  private mutating func row(_ fields: [CSVRecord.Field]) -> Result<Row, Mistake>? {
    let filled = fields.lastIndex { $0.bytes.contains { $0 > 0x20 } }
    guard let filled, fields != header else { return nil }
    guard filled < columns.count, fields.count > columns.lastIndex(where: { $0 != nil }) ?? 0 else {
      let advice = fields.count > columns.count ? ". Put quotes around a text that has the separator" : ""
      return .failure(Mistake("it has \(fields.count) fields, but the header has \(columns.count)\(advice)"))
    }
    var row = Row()
    for case (let field, let place?) in zip(fields, columns) {
      guard !field.isNull(isWords: [.text, .name, .handle, .bio].contains(place.column)) else {
        row.set(place, to: "")
        continue
      }
      let hasSpace = header.last?.bytes.first == 0x20 && field.bytes.first == 0x20 && !field.isQuoted
      guard let text = text(hasSpace ? Array(field.bytes.dropFirst()) : field.bytes) else {
        return .failure(Mistake("it is neither UTF-8 nor Windows-1252. Save the file as UTF-8"))
      }
      if separator == 0x09, place.column == .text, firstLineWithEscape == nil, text.firstRange(of: #"\n"#) != nil {
        firstLineWithEscape = line
      }
      let isPlainAttachment = place.column == .attachments && !text.isEmpty && (try? JSON(parsing: text)) == nil
      row.set(place, to: isPlainAttachment ? text.json.text() : text)
    }
    return .success(row)
  }

  /// The characters 0x80 to 0x9f of Windows-1252, in which spreadsheets save Western languages.
  private static let windowsSigns = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ".utf16)

  private mutating func text(_ bytes: [UInt8]) -> String? {
    if let text = String(validating: bytes, as: UTF8.self) { return text }
    // Western words have few letters beyond ASCII in a row. Other scripts have many.
    guard !bytes.split(whereSeparator: { $0 < 0x80 }).contains(where: { $0.count > 3 }) else { return nil }
    firstLineInWindows1252 = firstLineInWindows1252 ?? line
    let units = bytes.map { (0x80..<0xa0).contains($0) ? Self.windowsSigns[Int($0) - 0x80] : UInt16($0) }
    return String(decoding: units, as: UTF16.self)
  }
}

/// The fields of one record, which may have several lines.
enum CSVRecord {
  struct Field: Equatable {
    var bytes: [UInt8]
    var isQuoted = false

    /// How databases and programs write a missing value. Among `isWords`, `null` is a word.
    func isNull(isWords: Bool) -> Bool {
      !isQuoted && bytes.count <= 4
        && ["NULL", #"\N"#, isWords ? "" : "null"].contains { bytes.elementsEqual($0.utf8) }
    }
  }

  /// `count` is its number of bytes.
  case whole([Field], count: Int)
  case incomplete
  case wrongQuotes

  /// With `hasEscapes`, a backslash in a quoted field protects a quote, a line break or another backslash.
  static func read(_ text: UnsafeBufferPointer<UInt8>, separator: UInt8, isEnd: Bool, hasEscapes: Bool = false)
    -> CSVRecord
  {
    let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
    var fields: [Field] = []
    var start = 0
    while true {
      var end = text[start...].firstIndex { $0 != 0x20 } ?? text.count
      if end < text.count, text[end] == quote {
        var field = Field(bytes: [], isQuoted: true)
        end += 1
        while true {
          guard let sign = text[end...].firstIndex(where: { $0 == quote || hasEscapes && $0 == backslash }) else {
            return .incomplete
          }
          field.bytes += text[end..<sign]
          end = sign + 1
          let next = text[end...].first
          if next == quote || text[sign] == backslash && (next == backslash || next == 0x0a) {
            field.bytes.append(text[end])
            end += 1
          } else if text[sign] == backslash {
            field.bytes.append(backslash)
          } else {
            break
          }
        }
        end = text[end...].firstIndex { $0 != 0x20 } ?? text.count
        guard end == text.count || text[end] == separator || text[end] == 0x0a else { return .wrongQuotes }
        fields.append(field)
      } else {
        end = text[end...].firstIndex { $0 == separator || $0 == 0x0a } ?? text.count
        fields.append(Field(bytes: Array(text[start..<end])))
      }
      if end == text.count { return isEnd ? .whole(fields, count: end) : .incomplete }
      if text[end] == 0x0a { return .whole(fields, count: end + 1) }
      start = end + 1
    }
  }
}
