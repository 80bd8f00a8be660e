import Primitives

/// Writes JSON into a growing buffer. It adds commas automatically. The caller must close all brackets.
struct JSONOutput {
  private(set) var bytes: [UInt8] = []
  private var needsComma = false

  init(reserving capacity: Int = 512) { bytes.reserveCapacity(capacity) }

  private mutating func begin() {
    if needsComma { bytes.append(UInt8(ascii: ",")) }
    needsComma = true
  }

  mutating func open(_ bracket: Character) {
    begin()
    bytes.append(bracket.asciiValue ?? 0)
    needsComma = false
  }

  mutating func close(_ bracket: Character) {
    bytes.append(bracket.asciiValue ?? 0)
    needsComma = true
  }

  /// Writes a member's name that needs no escapes.
  mutating func name(_ name: StaticString) {
    begin()
    bytes.append(UInt8(ascii: "\""))
    bytes.append(contentsOf: UnsafeBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
    bytes.append(UInt8(ascii: "\""))
    bytes.append(UInt8(ascii: ":"))
    needsComma = false
  }

  /// Writes a member's name that can be any text.
  mutating func name(_ name: String) {
    value(name)
    bytes.append(UInt8(ascii: ":"))
    needsComma = false
  }

  mutating func value(_ number: Int64) {
    begin()
    Self.write(number, to: &bytes)
  }

  /// Writes a number. Values that JSON does not support become null.
  mutating func value(_ number: Double) {
    begin()
    bytes.append(contentsOf: (number.isFinite ? "\((number * 100).rounded() / 100)" : "null").utf8)
  }

  mutating func value(_ isTrue: Bool) {
    begin()
    bytes.append(contentsOf: (isTrue ? "true" : "false").utf8)
  }

  mutating func null() {
    begin()
    bytes.append(contentsOf: "null".utf8)
  }

  mutating func value(_ text: String) {
    begin()
    JSONText.append(text, to: &bytes)
  }

  /// Writes a string from `write`, whose characters need no escapes.
  mutating func plain(_ write: (inout [UInt8]) -> Void) {
    begin()
    bytes.append(UInt8(ascii: "\""))
    write(&bytes)
    bytes.append(UInt8(ascii: "\""))
  }

  /// Inserts existing JSON: members or elements with their commas. May be empty.
  mutating func splice(_ json: [UInt8]) {
    guard !json.isEmpty else { return }
    begin()
    bytes.append(contentsOf: json)
  }

  static func write(_ number: Int64, to bytes: inout [UInt8]) {
    if number < 0 { bytes.append(UInt8(ascii: "-")) }
    var rest = number.magnitude
    let start = bytes.count
    repeat {
      bytes.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10))
      rest /= 10
    } while rest > 0
    bytes[start...].reverse()
  }
}
