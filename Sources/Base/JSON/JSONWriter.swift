import Primitives

/// Writes JSON into a growing buffer, without building a tree. It adds the commas. The caller must close all brackets.
public struct JSONWriter {
  public private(set) var bytes: [UInt8] = []
  private let isSpaced: Bool
  private var needsComma = false

  /// - Parameter isSpaced: whether a space follows each comma and colon.
  public init(reserving capacity: Int = 512, isSpaced: Bool = false) {
    self.isSpaced = isSpaced
    bytes.reserveCapacity(capacity)
  }

  public mutating func open(_ bracket: Unicode.Scalar) {
    begin()
    bytes.append(UInt8(ascii: bracket))
    needsComma = false
  }

  public mutating func close(_ bracket: Unicode.Scalar) {
    bytes.append(UInt8(ascii: bracket))
    needsComma = true
  }

  /// Writes a name that needs no escapes, and its value.
  @inlinable public mutating func member(_ name: StaticString, _ value: some JSONConvertible) {
    self.name(name)
    self.value(value.json)
  }

  /// Writes a member's name that needs no escapes.
  public mutating func name(_ name: StaticString) {
    plain { $0.append(contentsOf: UnsafeBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount)) }
    separate(with: ":")
  }

  /// Writes a member's name that can be any text.
  public mutating func name(escaping name: String) {
    plain { Self.escape(name, to: &$0) }
    separate(with: ":")
  }

  /// Numbers have at most six digits after the point. Those that JSON does not have (NaN, infinity) become null.
  public mutating func value(_ value: JSON) {
    switch value {
    case .null: splice("null".utf8)
    case .bool(let isTrue): splice((isTrue ? "true" : "false").utf8)
    case .number(let number): splice((number.isFinite ? Text.number(number, digits: 6) : "null").utf8)
    case .integer(let number):
      begin()
      Self.write(Int64(number), to: &bytes)
    case .string(let text): plain { Self.escape(text, to: &$0) }
    case .array(let elements): list(elements) { $0.value($1) }
    case .object(let members):
      open("{")
      for (name, member) in members {
        self.name(escaping: name)
        self.value(member)
      }
      close("}")
    }
  }

  public mutating func list<Element>(_ elements: [Element], _ write: (inout JSONWriter, Element) -> Void) {
    open("[")
    for element in elements { write(&self, element) }
    close("]")
  }

  /// Writes a string from `write`, whose characters need no escapes.
  public mutating func plain(_ write: (inout [UInt8]) -> Void) {
    begin()
    bytes.append(UInt8(ascii: "\""))
    write(&bytes)
    bytes.append(UInt8(ascii: "\""))
  }

  /// Inserts existing JSON: members or elements with their commas. May be empty.
  public mutating func splice(_ json: some Collection<UInt8>) {
    guard !json.isEmpty else { return }
    begin()
    bytes.append(contentsOf: json)
  }

  /// Appends the digits of a number, without an allocation.
  public static func write(_ number: Int64, to bytes: inout [UInt8]) {
    if number < 0 { bytes.append(UInt8(ascii: "-")) }
    var rest = number.magnitude
    let start = bytes.count
    repeat {
      bytes.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10))
      rest /= 10
    } while rest > 0
    bytes[start...].reverse()
  }

  private mutating func begin() {
    if needsComma { separate(with: ",") }
    needsComma = true
  }

  private mutating func separate(with sign: Unicode.Scalar) {
    bytes.append(UInt8(ascii: sign))
    if isSpaced { bytes.append(UInt8(ascii: " ")) }
    needsComma = false
  }

  /// Escapes quotation marks, backslashes and control characters.
  private static func escape(_ text: String, to bytes: inout [UInt8]) {
    var text = text
    text.withUTF8 { escape($0, to: &bytes) }
  }

  private static func escape(_ text: UnsafeBufferPointer<UInt8>, to bytes: inout [UInt8]) {
    // Most texts have none of them.
    guard text.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") }) else {
      return bytes.append(contentsOf: text)
    }
    for byte in text {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"):
        bytes.append(UInt8(ascii: "\\"))
        bytes.append(byte)
      case UInt8(ascii: "\n"): bytes.append(contentsOf: "\\n".utf8)
      case UInt8(ascii: "\r"): bytes.append(contentsOf: "\\r".utf8)
      case UInt8(ascii: "\t"): bytes.append(contentsOf: "\\t".utf8)
      case 0..<0x20: bytes.append(contentsOf: "\\u00\(byte < 16 ? "0" : "")\(String(byte, radix: 16))".utf8)
      default: bytes.append(byte)
      }
    }
  }
}
