/// Scans a JSON text (RFC 8259) without building a tree. Values that the caller does not need are checked and skipped.
/// It uses no recursion, so deeply nested input needs no stack.
struct JSONScanner {
  static let maximumDepth = 64

  /// A member's value. Strings are only ranges until they are needed.
  enum Value: Equatable {
    case string(Range<Int>, isEscaped: Bool)
    case integer(Int64)
    /// Any other number, object, array, `true`, `false` or `null`.
    case other
  }

  let bytes: UnsafeBufferPointer<UInt8>
  private(set) var position = 0

  init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

  /// Skips an element of an array without checking its content.
  mutating func skipElement() throws(EventError) {
    var brackets = BracketCounter()
    let start = position
    while position < bytes.count {
      let byte = bytes[position]
      if brackets.isOutside(byte), byte <= 0x20 || byte == UInt8(ascii: ",") || byte == UInt8(ascii: "]") { break }
      position += 1
    }
    if position == bytes.count { throw fail("the text ends too early") }
    if position == start { throw fail("a value expected") }
  }

  func fail(_ problem: String) -> EventError {
    .invalid(field: "", problem: "not JSON at byte \(position): \(problem)")
  }

  /// The next byte that is not white space, or 0 at the end.
  mutating func peek() -> UInt8 {
    while position < bytes.count {
      let byte = bytes[position]
      if byte != 0x20, byte != 0x0a, byte != 0x0d, byte != 0x09 { return byte }
      position += 1
    }
    return 0
  }

  mutating func expect(_ character: UInt8, _ name: String) throws(EventError) {
    guard peek() == character else { throw fail("\(name) expected") }
    position += 1
  }

  /// True if another member or element follows. False at `closing`, which is skipped.
  mutating func hasNext(isFirst: Bool, closing: UInt8) throws(EventError) -> Bool {
    let next = peek()
    if next == closing {
      position += 1
      return false
    }
    if isFirst { return true }
    guard next == UInt8(ascii: ",") else { throw fail("a comma or the closing bracket expected") }
    position += 1
    return true
  }

  mutating func value() throws(EventError) -> Value {
    switch peek() {
    case UInt8(ascii: "\""):
      let (range, isEscaped) = try string()
      return .string(range, isEscaped: isEscaped)
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return try number()
    case UInt8(ascii: "{"), UInt8(ascii: "["):
      try container()
      return .other
    default:
      try word()
      return .other
    }
  }

  /// The range between the quotes, checked: UTF-8, escapes, no control characters.
  mutating func string() throws(EventError) -> (Range<Int>, isEscaped: Bool) {
    try expect(UInt8(ascii: "\""), "a quote")
    let start = position
    var isEscaped = false
    while position < bytes.count {
      position = endOfPlainText(from: position)
      guard position < bytes.count else { break }
      let byte = bytes[position]
      if byte == UInt8(ascii: "\"") {
        position += 1
        return (start..<position - 1, isEscaped)
      }
      if byte == UInt8(ascii: "\\") {
        isEscaped = true
        try escape()
      } else if byte < 0x20 {
        throw fail("a control character in a string")
      } else {
        try multibyte()
      }
    }
    throw fail("a string without an end")
  }

  /// The position of the next byte that needs a check. Most bytes of an event are plain text.
  private func endOfPlainText(from start: Int) -> Int {
    var place = start
    while place + 8 <= bytes.count {
      let word = UInt64(littleEndian: UnsafeRawBufferPointer(bytes).loadUnaligned(fromByteOffset: place, as: UInt64.self))
      // A subtraction sets the top bit of a byte that is too small. It may also change later bytes, but no earlier one.
      let each: UInt64 = 0x0101_0101_0101_0101
      let (quotes, slashes) = (word ^ (each &* 0x22), word ^ (each &* 0x5c))
      let special = (word | (word &- each &* 0x20) | (quotes &- each) | (slashes &- each)) & (each &* 0x80)
      if special != 0 { return place + special.trailingZeroBitCount / 8 }
      place += 8
    }
    while place < bytes.count {
      let byte = bytes[place]
      guard byte >= 0x20, byte < 0x80, byte != UInt8(ascii: "\""), byte != UInt8(ascii: "\\") else { break }
      place += 1
    }
    return place
  }

  /// Checks a character of two to four bytes (Unicode's table 3-7).
  private mutating func multibyte() throws(EventError) {
    let first = bytes[position]
    let length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
    guard (0xc2...0xf4).contains(first), position + length <= bytes.count else { throw fail("invalid UTF-8") }
    let second = bytes[position + 1]
    let low: UInt8 = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80
    let high: UInt8 = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf
    guard second >= low, second <= high else { throw fail("invalid UTF-8") }
    for index in 2..<max(2, length) where bytes[position + index] & 0xc0 != 0x80 { throw fail("invalid UTF-8") }
    position += length
  }

  private mutating func escape() throws(EventError) {
    position += 1
    guard position < bytes.count else { throw fail("a string without an end") }
    switch bytes[position] {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"), UInt8(ascii: "b"), UInt8(ascii: "f"),
      UInt8(ascii: "n"), UInt8(ascii: "r"), UInt8(ascii: "t"):
      position += 1
    case UInt8(ascii: "u"):
      let unit = try hexadecimal()
      if unit & 0xfc00 == 0xdc00 { throw fail("half a surrogate pair") }
      guard unit & 0xfc00 == 0xd800 else { return }
      guard position + 1 < bytes.count, bytes[position] == UInt8(ascii: "\\"), bytes[position + 1] == UInt8(ascii: "u")
      else { throw fail("half a surrogate pair") }
      position += 1
      if try hexadecimal() & 0xfc00 != 0xdc00 { throw fail("half a surrogate pair") }
    default: throw fail("an unknown escape")
    }
  }

  /// Reads `uXXXX`.
  private mutating func hexadecimal() throws(EventError) -> UInt32 {
    guard position + 5 <= bytes.count else { throw fail("four hexadecimal digits expected") }
    var unit: UInt32 = 0
    for index in position + 1..<position + 5 {
      guard let digit = Self.digit(bytes[index]) else { throw fail("four hexadecimal digits expected") }
      unit = unit << 4 | digit
    }
    position += 5
    return unit
  }

  private static func digit(_ byte: UInt8) -> UInt32? {
    switch byte {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): UInt32(byte - UInt8(ascii: "0"))
    case UInt8(ascii: "a")...UInt8(ascii: "f"): UInt32(byte - UInt8(ascii: "a") + 10)
    case UInt8(ascii: "A")...UInt8(ascii: "F"): UInt32(byte - UInt8(ascii: "A") + 10)
    default: nil
    }
  }

  private mutating func digits() throws(EventError) -> Range<Int> {
    let start = position
    while position < bytes.count, (48...57).contains(bytes[position]) { position += 1 }
    if position == start { throw fail("a digit expected") }
    return start..<position
  }

  private mutating func number() throws(EventError) -> Value {
    let isNegative = bytes[position] == UInt8(ascii: "-")
    if isNegative { position += 1 }
    let whole = try digits()
    if whole.count > 1, bytes[whole.lowerBound] == UInt8(ascii: "0") { throw fail("a number with a leading zero") }
    var isInteger = true
    if position < bytes.count, bytes[position] == UInt8(ascii: ".") {
      isInteger = false
      position += 1
      _ = try digits()
    }
    if position < bytes.count, bytes[position] | 0x20 == UInt8(ascii: "e") {
      isInteger = false
      position += 1
      if position < bytes.count, bytes[position] == UInt8(ascii: "+") || bytes[position] == UInt8(ascii: "-") {
        position += 1
      }
      _ = try digits()
    }
    guard isInteger, whole.count <= 18 else { return .other }
    var value: Int64 = 0
    for index in whole { value = value * 10 + Int64(bytes[index] - 48) }
    return .integer(isNegative ? -value : value)
  }

  private mutating func word() throws(EventError) {
    for word in ["true", "false", "null"] as [StaticString]
    where position + word.utf8CodeUnitCount <= bytes.count
      && (0..<word.utf8CodeUnitCount).allSatisfy({ bytes[position + $0] == word.utf8Start[$0] })
    {
      position += word.utf8CodeUnitCount
      return
    }
    throw fail(position < bytes.count ? "a value expected" : "the text ends too early")
  }

  /// Skips an object or array with its content. One bit for each level says whether it is an object or an array.
  private mutating func container() throws(EventError) {
    var objects: UInt64 = 0
    var depth = 0
    var isFirst = true
    repeat {
      if isFirst {
        // At an opening bracket.
        if depth == Self.maximumDepth { throw fail("nested more than \(Self.maximumDepth) deep") }
        objects = objects << 1 | (bytes[position] == UInt8(ascii: "{") ? 1 : 0)
        depth += 1
        position += 1
      }
      let isObject = objects & 1 == 1
      guard try hasNext(isFirst: isFirst, closing: UInt8(ascii: isObject ? "}" : "]")) else {
        objects >>= 1
        depth -= 1
        isFirst = false
        continue
      }
      if isObject {
        _ = try string()
        try expect(UInt8(ascii: ":"), "a colon")
      }
      let next = peek()
      isFirst = next == UInt8(ascii: "{") || next == UInt8(ascii: "[")
      if !isFirst { _ = try value() }
    } while depth > 0
  }

  /// Decodes a string that was already checked.
  func text(_ range: Range<Int>, isEscaped: Bool) -> String {
    let raw = UnsafeBufferPointer(rebasing: bytes[range])
    return isEscaped ? String(decoding: Self.unescaped(raw), as: UTF8.self) : String(decoding: raw, as: UTF8.self)
  }

  private static func unescaped(_ raw: UnsafeBufferPointer<UInt8>) -> [UInt8] {
    var out: [UInt8] = []
    out.reserveCapacity(raw.count)
    var index = 0
    func unit() -> UInt32 {
      var value: UInt32 = 0
      for place in index + 2..<index + 6 { value = value << 4 | (digit(raw[place]) ?? 0) }
      index += 6
      return value
    }
    while index < raw.count {
      guard raw[index] == UInt8(ascii: "\\") else {
        out.append(raw[index])
        index += 1
        continue
      }
      let kind = raw[index + 1]
      if kind == UInt8(ascii: "u") {
        var scalar = unit()
        if scalar & 0xfc00 == 0xd800 { scalar = 0x10000 + (scalar & 0x3ff) << 10 + unit() & 0x3ff }
        out += String(Unicode.Scalar(scalar) ?? "\u{fffd}").utf8
        continue
      }
      switch kind {
      case UInt8(ascii: "b"): out.append(0x08)
      case UInt8(ascii: "f"): out.append(0x0c)
      case UInt8(ascii: "n"): out.append(0x0a)
      case UInt8(ascii: "r"): out.append(0x0d)
      case UInt8(ascii: "t"): out.append(0x09)
      default: out.append(kind)
      }
      index += 2
    }
    return out
  }
}
