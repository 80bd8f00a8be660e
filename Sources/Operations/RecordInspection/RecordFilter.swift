import CByteSearch
import CommandLineTool
import JSON

/// The conditions of a search. A record must meet all of them. Comparisons are case-sensitive.
package struct RecordFilter: Sendable {
  /// `NAME` or `NAME=VALUE`: the record has such a header.
  package struct Header: Sendable {
    private let name: [UInt8]
    private let value: [UInt8]?

    package init(_ text: String) {
      name = Array(text.utf8.prefix { $0 != UInt8(ascii: "=") })
      value = name.count < text.utf8.count ? Array(text.utf8.dropFirst(name.count + 1)) : nil
    }

    func matches(_ headers: [RecordFields.Header]) -> Bool {
      headers.contains { $0.name == name && (value == nil || $0.value == value) }
    }
  }

  /// Bytes that the key or the value must contain. Empty for any.
  package var key: [UInt8] = []
  package var value: [UInt8] = []
  package var headers: [Header] = []
  package var fields: [FieldCondition] = []

  package init() {}

  package var isEmpty: Bool { key.isEmpty && value.isEmpty && headers.isEmpty && fields.isEmpty }

  func matches(key bytes: [UInt8]?, _ decoding: Decoding) -> Bool { Self.contains(key, bytes, decoding) }

  func matches(value bytes: [UInt8]?, _ decoding: Decoding) -> Bool {
    guard Self.contains(value, bytes, decoding) else { return false }
    if fields.isEmpty { return true }
    guard let json = Self.parsed(decoding.decoded?.json ?? bytes ?? []) else { return false }
    return fields.allSatisfy { $0.matches(json) }
  }

  private static func contains(_ pattern: [UInt8], _ bytes: [UInt8]?, _ decoding: Decoding) -> Bool {
    if pattern.isEmpty { return true }
    guard let json = decoding.decoded?.json else { return contains(pattern, in: bytes ?? []) }
    if contains(pattern, in: json) { return true }
    // JSON may have escaped a part of the text.
    guard contains([UInt8(ascii: "\\")], in: json), let parsed = parsed(json) else { return false }
    return contains(pattern, inStringsOf: parsed)
  }

  private static func contains(_ pattern: [UInt8], in bytes: [UInt8]) -> Bool {
    contains_bytes(bytes, bytes.count, pattern, pattern.count)
  }

  private static func contains(_ pattern: [UInt8], inStringsOf json: JSON) -> Bool {
    switch json {
    case .string(let text): contains(pattern, in: Array(text.utf8))
    case .array(let elements): elements.contains { contains(pattern, inStringsOf: $0) }
    case .object(let members):
      members.contains { contains(pattern, in: Array($0.0.utf8)) || contains(pattern, inStringsOf: $0.1) }
    default: false
    }
  }

  private static func parsed(_ bytes: [UInt8]) -> JSON? { try? JSON(parsing: String(decoding: bytes, as: UTF8.self)) }
}
