/// UTF-16 or UTF-32, in which Windows and spreadsheets may save a text.
public struct WideEncoding: Sendable {
  public let unitBytes: Int
  private let isBigEndian: Bool

  /// The mark of UTF-32LE begins with that of UTF-16LE, so it comes first.
  private static let all = [(4, false), (4, true), (2, false), (2, true)].map(Self.init(unitBytes:isBigEndian:))

  /// The whole code units in these bytes.
  public func units(_ bytes: [UInt8]) -> [UInt32] {
    stride(from: 0, through: bytes.count - unitBytes, by: unitBytes).map { start in
      (0..<unitBytes).reduce(UInt32(0)) { unit, place in
        unit << 8 | UInt32(bytes[start + (isBigEndian ? place : unitBytes - 1 - place)])
      }
    }
  }

  /// Whether the bytes begin with this encoding's byte order mark.
  public func marks(_ bytes: [UInt8]) -> Bool { units(Array(bytes.prefix(unitBytes))) == [0xFEFF] }

  /// Removes the whole characters from `bytes`, and returns them in UTF-8. Invalid ones become U+FFFD.
  public func takeText(from bytes: inout [UInt8]) -> (utf8: [UInt8], isValid: Bool) {
    var units = units(bytes)
    // The other half of a surrogate pair may still come.
    if let last = units.last, (0xD800...0xDBFF).contains(last) { units.removeLast() }
    bytes.removeFirst(units.count * unitBytes)
    var utf8: [UInt8] = []
    let hadError =
      unitBytes == 2
      ? transcode(
        units.map { UInt16(truncatingIfNeeded: $0) }.makeIterator(), from: UTF16.self, to: UTF8.self,
        stoppingOnError: false
      ) { utf8.append($0) }
      : transcode(units.makeIterator(), from: UTF32.self, to: UTF8.self, stoppingOnError: false) { utf8.append($0) }
    return (utf8, !hadError)
  }
}

extension WideEncoding {
  /// The encoding of a text that begins with a byte order mark, or with two of the `usual` characters. Otherwise nil.
  public init?(of bytes: [UInt8], usual: ClosedRange<UInt32> = 0x01...0xFF) {
    let unmarked = Self.all.first { encoding in
      let first = encoding.units(Array(bytes.prefix(2 * encoding.unitBytes)))
      return first.count == 2 && first.allSatisfy(usual.contains)
    }
    guard let found = Self.all.first(where: { $0.marks(bytes) }) ?? unmarked else { return nil }
    self = found
  }
}
