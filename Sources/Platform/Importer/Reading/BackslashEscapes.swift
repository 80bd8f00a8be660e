/// The escapes in the text formats of PostgreSQL and MySQL.
///
/// libcsv knows none. So escaped separators, quotes and line breaks become letters before it sees them.
struct BackslashEscapes {
  static let backslash = UInt8(ascii: "\\")

  private let separator: UInt8
  private var isAfterBackslash = false

  init(separator: UInt8) { self.separator = separator }

  mutating func disguise(_ piece: [UInt8]) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(piece.count)
    for byte in piece {
      switch isAfterBackslash ? byte : nil {
      case separator: bytes.append(UInt8(ascii: "s"))
      case CSVParser.quote: bytes.append(UInt8(ascii: "q"))
      case 0x0a: bytes.append(UInt8(ascii: "n"))
      case 0x0d: bytes.append(UInt8(ascii: "r"))
      case UInt8(ascii: "s"), UInt8(ascii: "q"): bytes += [Self.backslash, byte]
      default: bytes.append(byte)
      }
      isAfterBackslash = byte == Self.backslash && !isAfterBackslash
    }
    return bytes
  }

  /// The text that a disguised cell stands for.
  func text(of cell: String) -> String {
    guard cell.utf8.contains(Self.backslash) else { return cell }
    if cell == #"\N"# { return "" }
    var bytes: [UInt8] = []
    var rest = cell.utf8[...]
    while let byte = rest.popFirst() {
      if byte == Self.backslash, let meant = rest.first.flatMap(unescaped) {
        bytes.append(meant)
        rest.removeFirst()
      } else {
        bytes.append(byte)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private func unescaped(_ byte: UInt8) -> UInt8? {
    switch Unicode.Scalar(byte) {
    case "\\": byte
    case "s": separator
    case "q": CSVParser.quote
    case "0": 0
    case "b": 0x08
    case "t": 0x09
    case "n": 0x0a
    case "v": 0x0b
    case "f": 0x0c
    case "r": 0x0d
    default: nil
    }
  }
}
