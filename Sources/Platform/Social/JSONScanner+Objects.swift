extension JSONScanner {
  /// Reads an object. `take` gets each member: its name, its value, and the place of the value's JSON.
  mutating func members(
    _ take: (JSONScanner, _ name: Range<Int>, _ isEscaped: Bool, Value, _ place: Range<Int>) throws(EventError) -> Void
  ) throws(EventError) {
    try expect(UInt8(ascii: "{"), "an object")
    var isFirst = true
    while try hasNext(isFirst: isFirst, closing: UInt8(ascii: "}")) {
      isFirst = false
      let (name, isEscaped) = try string()
      try expect(UInt8(ascii: ":"), "a colon")
      _ = peek()
      let start = position
      let value = try value()
      try take(self, name, isEscaped, value, start..<position)
    }
  }

  /// Whether only white space is left.
  mutating func isAtEnd() -> Bool { peek() == 0 && position == bytes.count }

  mutating func expectEnd(after what: String) throws(EventError) {
    if !isAtEnd() { throw fail("nothing may follow \(what)") }
  }
}

/// The members of one JSON object, for readers that have names of their own.
public enum JSONMembers {
  /// `take` gets each name with its value: the text of a string, or else the value's JSON.
  public static func each(
    in bytes: UnsafeBufferPointer<UInt8>, _ take: (_ name: String, _ value: String, _ isString: Bool) -> Void
  ) throws(EventError) {
    var scanner = JSONScanner(bytes)
    try scanner.members { scanner, name, isEscaped, value, place in
      let name = scanner.text(name, isEscaped: isEscaped)
      guard case .string(let range, let hasEscapes) = value else {
        return take(name, scanner.text(place, isEscaped: false), false)
      }
      take(name, scanner.text(range, isEscaped: hasEscapes), true)
    }
    try scanner.expectEnd(after: "the object")
  }
}

/// Finds where a JSON value ends by its brackets and quotes alone. So a mistake inside one value hides no other.
public struct BracketCounter {
  public private(set) var depth = 0
  private var isInString = false
  private var isEscaped = false

  public init() {}

  /// Takes the next byte. True if it is outside of all strings and brackets, and is no part of them.
  public mutating func isOutside(_ byte: UInt8) -> Bool {
    if isInString {
      isInString = isEscaped || byte != UInt8(ascii: "\"")
      isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
      return false
    }
    switch byte {
    case UInt8(ascii: "\""): isInString = true
    case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
    case UInt8(ascii: "}") where depth > 0, UInt8(ascii: "]") where depth > 0: depth -= 1
    default: return depth == 0
    }
    return false
  }
}
