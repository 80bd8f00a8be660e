/// A JSON value (RFC 8259). Objects keep their order. Use it for commands and reports; it is too slow for events.
public enum JSON: Sendable, Equatable {
  case null
  case bool(Bool)
  case integer(Int)
  case number(Double)
  case string(String)
  case array([JSON])
  case object([(String, JSON)])

  public static func == (a: JSON, b: JSON) -> Bool {
    switch (a, b) {
    case (.null, .null): true
    case (.bool(let x), .bool(let y)): x == y
    case (.integer(let x), .integer(let y)): x == y
    case (.number(let x), .number(let y)): x == y
    case (.string(let x), .string(let y)): x == y
    case (.array(let x), .array(let y)): x == y
    case (.object(let x), .object(let y)):
      x.count == y.count && zip(x, y).allSatisfy { $0.0 == $1.0 && $0.1 == $1.1 }
    default: false
    }
  }

  /// A member of an object. Nil if there is no such member, or if this is not an object.
  public subscript(_ name: String) -> JSON? {
    guard case .object(let members) = self else { return nil }
    return members.first { $0.0 == name }?.1
  }

  public var string: String? { if case .string(let value) = self { value } else { nil } }
  public var integer: Int? { if case .integer(let value) = self { value } else { nil } }
  public var bool: Bool? { if case .bool(let value) = self { value } else { nil } }
  public var array: [JSON]? { if case .array(let value) = self { value } else { nil } }
  public var double: Double? {
    switch self {
    case .integer(let value): Double(value)
    case .number(let value): value
    default: nil
    }
  }
}

extension JSON: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
  ExpressibleByFloatLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral, ExpressibleByNilLiteral
{
  public init(stringLiteral value: String) { self = .string(value) }
  public init(integerLiteral value: Int) { self = .integer(value) }
  public init(booleanLiteral value: Bool) { self = .bool(value) }
  public init(floatLiteral value: Double) { self = .number(value) }
  public init(arrayLiteral elements: JSON...) { self = .array(elements) }
  public init(dictionaryLiteral elements: (String, JSON)...) { self = .object(elements) }
  public init(nilLiteral: ()) { self = .null }
}

extension JSON {
  /// The value as one line, with a space after each comma and colon.
  public func text() -> String {
    var writer = JSONWriter(isSpaced: true)
    writer.value(self)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}

/// A value that has one obvious form in JSON. Nil becomes null.
public protocol JSONConvertible {
  var json: JSON { get }
}

extension JSON: JSONConvertible { @inlinable public var json: JSON { self } }
extension Bool: JSONConvertible { @inlinable public var json: JSON { .bool(self) } }
extension Int: JSONConvertible { @inlinable public var json: JSON { .integer(self) } }
extension Int32: JSONConvertible { @inlinable public var json: JSON { .integer(Int(self)) } }
extension Int64: JSONConvertible { @inlinable public var json: JSON { .integer(Int(self)) } }
extension Double: JSONConvertible { @inlinable public var json: JSON { .number(self) } }
extension String: JSONConvertible { @inlinable public var json: JSON { .string(self) } }

extension Optional: JSONConvertible where Wrapped: JSONConvertible {
  @inlinable public var json: JSON { if let self { self.json } else { .null } }
}

extension Array: JSONConvertible where Element: JSONConvertible {
  @inlinable public var json: JSON { .array(map(\.json)) }
}
