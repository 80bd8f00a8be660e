/// Finds the events in a text with one event, an array of events, or JSON lines.
///
/// If a text begins with a complete object and continues after a line break, it is JSON lines. Then each line is
/// separate, and an invalid line does not affect the others. An array is one JSON text. If it is invalid, none of its
/// events is accepted.
public struct EventList: Equatable, Sendable {
  public var ranges: [Range<Int>] = []
  /// Whether the text is one event without an array.
  public var isSingle = false

  /// Throws if there are more than `maximum` events.
  public init(_ bytes: UnsafeBufferPointer<UInt8>, maximum: Int) throws(EventError) {
    var scanner = JSONScanner(bytes)
    switch scanner.peek() {
    case UInt8(ascii: "["): try readArray(&scanner, maximum)
    case UInt8(ascii: "{"): try readObjects(&scanner, maximum)
    case 0 where scanner.position == bytes.count: throw .invalid(field: "", problem: "there is no event")
    default: throw .invalid(field: "", problem: "an event must be a JSON object")
    }
  }

  /// The error for too many events.
  public static func tooMany(_ maximum: Int) -> EventError {
    .invalid(field: "", problem: "there are more than \(maximum) events")
  }

  private mutating func readArray(_ scanner: inout JSONScanner, _ maximum: Int) throws(EventError) {
    try scanner.expect(UInt8(ascii: "["), "an array")
    while try scanner.hasNext(isFirst: ranges.isEmpty, closing: UInt8(ascii: "]")) {
      if ranges.count == maximum { throw Self.tooMany(maximum) }
      _ = scanner.peek()
      let start = scanner.position
      try scanner.event()
      ranges.append(start..<scanner.position)
    }
    if scanner.peek() != 0 || scanner.position < scanner.bytes.count {
      throw scanner.fail("nothing may follow the array")
    }
  }

  private mutating func readObjects(_ scanner: inout JSONScanner, _ maximum: Int) throws(EventError) {
    let bytes = scanner.bytes
    let start = scanner.position
    try scanner.event()
    let end = scanner.position
    ranges = [start..<end]
    let next = scanner.peek()
    if next == 0, scanner.position == bytes.count {
      isSingle = true
      return
    }
    guard bytes[end..<scanner.position].contains(0x0a) else { throw scanner.fail("nothing may follow the object") }
    var line = scanner.position
    while line < bytes.count {
      var lineEnd = line
      while lineEnd < bytes.count, bytes[lineEnd] != 0x0a { lineEnd += 1 }
      let content = Self.trimmed(line..<lineEnd, bytes)
      if !content.isEmpty {
        if ranges.count == maximum { throw Self.tooMany(maximum) }
        ranges.append(content)
      }
      line = lineEnd + 1
    }
  }

  private static func trimmed(_ range: Range<Int>, _ bytes: UnsafeBufferPointer<UInt8>) -> Range<Int> {
    let isSpace = { (byte: UInt8) in byte == 0x20 || byte == 0x0d || byte == 0x09 }
    var (start, end) = (range.lowerBound, range.upperBound)
    while start < end, isSpace(bytes[start]) { start += 1 }
    while start < end, isSpace(bytes[end - 1]) { end -= 1 }
    return start..<end
  }
}

extension JSONScanner {
  /// Skips a value. An object in an array may be nested as deep as a separate object.
  fileprivate mutating func event() throws(EventError) {
    guard peek() == UInt8(ascii: "{") else {
      _ = try value()
      return
    }
    try expect(UInt8(ascii: "{"), "an object")
    var isFirst = true
    while try hasNext(isFirst: isFirst, closing: UInt8(ascii: "}")) {
      isFirst = false
      _ = try string()
      try expect(UInt8(ascii: ":"), "a colon")
      _ = try value()
    }
  }
}
