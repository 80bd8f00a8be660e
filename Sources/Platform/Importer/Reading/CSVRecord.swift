/// The cells of one record, which may have several lines.
enum CSVRecord {
  /// How databases and programs write a missing value.
  enum Null { case empty, uppercase, lowercase, backslash }

  struct Cell: Equatable {
    var bytes: [UInt8] = []
    var isQuoted = false
    /// The bytes that stood after a backslash, and had a meaning there.
    var escapes: [UInt8] = []
    /// Whether it has something that the dialect's own programs never write.
    var isIrregular = false

    var null: Null? {
      guard !isQuoted, bytes.count <= 4, escapes.isEmpty else { return nil }
      if bytes.isEmpty { return .empty }
      if bytes.elementsEqual(#"\N"#.utf8) { return .backslash }
      return bytes.elementsEqual("NULL".utf8) ? .uppercase : bytes.elementsEqual("null".utf8) ? .lowercase : nil
    }
  }

  /// `count` is its number of bytes.
  case whole([Cell], count: Int)
  case incomplete
  case wrongQuotes

  static let quote = UInt8(ascii: "\"")
  static let backslash = UInt8(ascii: "\\")

  static func read(_ text: UnsafeBufferPointer<UInt8>, separator: UInt8, _ dialect: Dialect, isEnd: Bool) -> CSVRecord {
    var cells: [Cell] = []
    cells.reserveCapacity(8)
    var end = 0
    var cell = Cell()
    let hasEscapes = dialect.hasEscapes

    /// Adds the bytes up to the next of these two that no backslash protects.
    func copy(until first: UInt8, or second: UInt8) {
      while true {
        let sign =
          text[end...].firstIndex { $0 == first || $0 == second || hasEscapes && $0 == backslash } ?? text.count
        cell.bytes += UnsafeBufferPointer(rebasing: text[end..<sign])
        end = sign
        guard end < text.count, text[end] == backslash else { return }
        end += 1
        if end < text.count, let byte = dialect.unescaped(text[end], separator: separator) {
          cell.bytes.append(byte)
          cell.escapes.append(text[end])
          end += 1
        } else {
          cell.bytes.append(backslash)
          cell.isIrregular = true
        }
      }
    }

    while true {
      if dialect.hasQuotes, let first = text[end...].firstIndex(where: { $0 != 0x20 }), text[first] == quote {
        end = first + 1
        cell.isQuoted = true
        while true {
          copy(until: quote, or: quote)
          guard end < text.count else { return .incomplete }
          end += 1
          guard end < text.count, text[end] == quote else { break }
          cell.bytes.append(quote)
          end = end + 1
          cell.isIrregular = hasEscapes
        }
        end = text[end...].firstIndex { $0 != 0x20 && $0 != 0x0d } ?? text.count
        guard end == text.count || text[end] == separator || text[end] == 0x0a else { return .wrongQuotes }
      } else {
        copy(until: separator, or: 0x0a)
        let endsLine = end == text.count || text[end] == 0x0a
        if endsLine, cell.bytes.last == 0x0d, text[end - 1] == 0x0d { cell.bytes.removeLast() }
      }
      cells.append(cell)
      if end == text.count { return isEnd ? .whole(cells, count: end) : .incomplete }
      if text[end] == 0x0a { return .whole(cells, count: end + 1) }
      end = end + 1
      cell = Cell()
    }
  }
}
