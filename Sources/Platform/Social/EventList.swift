/// Finds the events in a text with one event, an array of events, or JSON lines.
///
/// An invalid event does not affect the others. Only an array whose brackets and quotes do not match is rejected as a
/// whole, because nobody knows where its events end.
public struct EventList: Equatable, Sendable {
  public var ranges: [Range<Int>] = []
  /// Whether the text is one event without an array.
  public var isSingle = false

  /// Throws if there are more than `maximum` events.
  public init(_ bytes: UnsafeBufferPointer<UInt8>, maximum: Int) throws(EventError) {
    var scanner = JSONScanner(bytes)
    switch scanner.peek() {
    case UInt8(ascii: "["): try readArray(&scanner, maximum)
    case 0 where scanner.position == bytes.count: throw .invalid(field: "", problem: "there is no event")
    default: try readObjects(&scanner, maximum)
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
      try scanner.skipElement()
      ranges.append(start..<scanner.position)
    }
    try scanner.expectEnd(after: "the array")
  }

  private mutating func readObjects(_ scanner: inout JSONScanner, _ maximum: Int) throws(EventError) {
    let bytes = scanner.bytes
    let start = scanner.position
    var line = start
    do throws(EventError) {
      guard bytes[start] == UInt8(ascii: "{") else { throw .invalid(field: "", problem: "an event must be a JSON object") }
      try scanner.members { _, _, _, _, _ in }
      let end = scanner.position
      isSingle = scanner.isAtEnd()
      guard isSingle || bytes[end..<scanner.position].contains(0x0a) else {
        throw scanner.fail("nothing may follow the object")
      }
      ranges = [start..<end]
      line = scanner.position
    } catch {
      // The text is JSON lines if another line begins with an object.
      guard (start + 1..<bytes.count).contains(where: { bytes[$0 - 1] == 0x0a && bytes[$0] == UInt8(ascii: "{") })
      else { throw error }
    }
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
