/// The line that names a table's columns. The rows below it have its separator and its line break.
struct TableHeader {
  private static let separators = Array(",;\t|".utf8)
  private static let maximumTitleLines = 50

  private(set) var names: [String] = []
  private(set) var separator = UInt8(ascii: ",")
  /// 0 if the file has no header.
  private(set) var line = 0
  /// The offset of the first row.
  private(set) var end = 0
  private(set) var lineBreak: Character = "\n"
  /// Whether a space follows each separator.
  private(set) var isPadded = false

  /// `start` is the beginning of the file. Titles may stand above the header, so it is the first line with two known
  /// names. A wrong choice leaves columns unmapped, which stops the import.
  init(in start: [UInt8], names stated: [String]?, _ columns: Columns) {
    if let stated {
      let first = start.prefix { $0 != 0x0a }
      let hasTabs = first.count { $0 == 0x09 } == stated.count - 1
      separator = hasTabs ? 0x09 : first.first(where: Self.separators.contains) ?? 0x09
      names = stated
      return
    }
    var best = (known: 0, filled: 0)
    var lastFilledLine = 0
    var rest = String(decoding: start, as: UTF8.self)[...]
    for number in 1...Self.maximumTitleLines where best.known < 2 && !rest.isEmpty {
      let text = rest.prefix { $0 != "\n" && $0 != "\r" && $0 != "\r\n" }
      let ending = rest[text.endIndex...].first ?? "\n"
      rest = rest[text.endIndex...].dropFirst()
      for candidate in Self.separators {
        let cells = Self.cells(of: text, candidate)
        let score = (known: cells.count(where: columns.isKnown), filled: min(2, cells.count { !$0.isEmpty }))
        let isBelowTitle =
          candidate == separator && score.filled == 2 && lastFilledLine == line && isTitle(above: cells)
        if candidate == separator, score.filled > 0 { lastFilledLine = number }
        guard isBelowTitle || (score.filled, score.known) > (best.filled, best.known) else { continue }
        lastFilledLine = number
        best = score
        names = cells
        separator = candidate
        line = number
        end = start.count - rest.utf8.count
        lineBreak = ending
        isPadded = text.utf8.firstRange(of: [candidate, 0x20]) != nil
      }
    }
  }

  /// A spreadsheet pads a title with empty cells, where the header below it has names.
  private func isTitle(above cells: [String]) -> Bool {
    func width(_ cells: [String]) -> Int { cells.lastIndex { !$0.isEmpty } ?? 0 }
    return names.count == cells.count && width(names) < width(cells)
  }

  private static func cells(of line: Substring, _ separator: UInt8) -> [String] {
    let parser = CSVParser(separator: separator, format: .csv, trimsSpaces: true)
    return (try? parser.parse(Array(line.utf8) + [0x0a]))?.first?.cells.map(\.text.trimmed) ?? []
  }
}
