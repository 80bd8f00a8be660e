import CCSV

/// libcsv in its strict mode. It adds line numbers, and whether a cell had quotes.
final class CSVParser {
  struct Row {
    let line: Int
    var cells: [(text: String, isQuoted: Bool)]
  }

  enum Fault: Error {
    case wrongQuotes(line: Int)
    case tooLong(line: Int)
  }

  static let quote = UInt8(ascii: "\"")

  private let parser = UnsafeMutablePointer<csv_parser>.allocate(capacity: 1)
  private let separator: UInt8
  private var rows: [Row] = []
  private var cells: [(text: String, isQuoted: Bool)] = []
  private var line: Int
  private var rowLine: Int
  private var rowBytes = 0
  private var isAtCellStart = true
  private var isQuoted = false
  private var wasReturn = false

  init(separator: UInt8, format: FileFormat, trimsSpaces: Bool, firstLine: Int = 1) {
    self.separator = separator
    line = firstLine
    rowLine = firstLine
    csv_init(parser, UInt8(CSV_STRICT | CSV_STRICT_FINI))
    csv_set_delim(parser, separator)
    csv_set_blk_size(parser, 4096)
    // No UTF-8 has this byte.
    if !format.hasQuotes { csv_set_quote(parser, 0xff) }
    if !trimsSpaces { csv_set_space_func(parser) { _ in 0 } }
    // MySQL does not escape a carriage return.
    if format == .text { csv_set_term_func(parser) { $0 == 0x0a ? 1 : 0 } }
  }

  deinit {
    csv_free(parser)
    parser.deallocate()
  }

  /// Returns the rows that these bytes complete.
  func parse(_ bytes: [UInt8]) throws(Fault) -> [Row] {
    if let fault = bytes.withUnsafeBufferPointer({ feedCellByCell($0) }) { throw fault }
    return takeRows()
  }

  /// Returns the last row, if no line break has ended it.
  func finish() throws(Fault) -> [Row] {
    guard csv_fini(parser, Self.endCell, Self.endRow, context) == 0 else { throw .wrongQuotes(line: rowLine) }
    return takeRows()
  }

  private func takeRows() -> [Row] {
    defer { rows = [] }
    return rows
  }

  /// libcsv's callbacks say neither where a cell is nor how it began, so each call ends at most one.
  private func feedCellByCell(_ bytes: UnsafeBufferPointer<UInt8>) -> Fault? {
    var start = 0
    while start < bytes.count {
      let stop = bytes[start...].firstIndex { $0 == separator || $0 == 0x0a || $0 == 0x0d }
      let part = UnsafeBufferPointer(rebasing: bytes[start...(stop ?? bytes.count - 1)])
      if isAtCellStart, let first = part.first(where: { $0 != 0x20 }), first != 0x0a, first != 0x0d {
        isAtCellStart = false
        isQuoted = first == Self.quote
        if cells.isEmpty { rowLine = line }
      }
      if !isAtCellStart || !cells.isEmpty { rowBytes += part.count }
      guard rowBytes <= Record.maximumBytes else { return .tooLong(line: rowLine) }
      guard csv_parse(parser, part.baseAddress, part.count, Self.endCell, Self.endRow, context) == part.count else {
        return .wrongQuotes(line: rowLine)
      }
      if part.last == 0x0d || part.last == 0x0a && !(wasReturn && part.count == 1) { line += 1 }
      wasReturn = part.last == 0x0d
      start += part.count
    }
    return nil
  }

  private var context: UnsafeMutableRawPointer { Unmanaged.passUnretained(self).toOpaque() }

  private static let endCell: @convention(c) (UnsafeMutableRawPointer?, Int, UnsafeMutableRawPointer?) -> Void = {
    bytes, count, context in
    guard let context else { return }
    let owner = Unmanaged<CSVParser>.fromOpaque(context).takeUnretainedValue()
    let text = String(decoding: UnsafeRawBufferPointer(start: bytes, count: count), as: UTF8.self)
    owner.cells.append((text, owner.isQuoted))
    owner.isAtCellStart = true
    owner.isQuoted = false
  }

  private static let endRow: @convention(c) (Int32, UnsafeMutableRawPointer?) -> Void = { _, context in
    guard let context else { return }
    let owner = Unmanaged<CSVParser>.fromOpaque(context).takeUnretainedValue()
    let width = owner.cells.count
    owner.rows.append(Row(line: owner.rowLine, cells: owner.cells))
    owner.cells = []
    owner.cells.reserveCapacity(width)
    owner.rowBytes = 0
  }
}
