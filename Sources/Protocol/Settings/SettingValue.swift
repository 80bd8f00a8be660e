/// A setting's value after parsing. It has the right type and is within its range, so calculations with it cannot
/// overflow.
public enum SettingValue: Hashable, Sendable {
  case flag(Bool)
  case number(Int64)
  case fraction(Double)
  case text(String)
  case list([String])

  public var flag: Bool? { if case .flag(let value) = self { value } else { nil } }
  public var number: Int64? { if case .number(let value) = self { value } else { nil } }
  public var fraction: Double? { if case .fraction(let value) = self { value } else { nil } }
  public var text: String? { if case .text(let value) = self { value } else { nil } }
  public var list: [String]? { if case .list(let value) = self { value } else { nil } }

  /// The text for a file or a record.
  public var description: String {
    switch self {
    case .flag(let value): value ? "true" : "false"
    case .number(let value): "\(value)"
    case .fraction(let value): "\(value)"
    case .text(let value): value
    case .list(let value): value.joined(separator: ",")
    }
  }

  /// Splits a text at commas, and removes the white space around the parts. Empty for a blank text.
  public static func items(_ text: String) -> [String] {
    let text = trim(text)
    return text.isEmpty ? [] : text.split(separator: ",", omittingEmptySubsequences: false).map { trim(String($0)) }
  }
}

/// Java's `trim`: removes control characters and spaces at both ends.
func trim(_ text: String) -> String {
  func isBlank(_ byte: UInt8) -> Bool { byte <= 32 }
  let bytes = text.utf8
  guard let first = bytes.firstIndex(where: { !isBlank($0) }), let last = bytes.lastIndex(where: { !isBlank($0) })
  else {
    return ""
  }
  return first == bytes.startIndex && bytes.index(after: last) == bytes.endIndex ? text : String(text[first...last])
}
