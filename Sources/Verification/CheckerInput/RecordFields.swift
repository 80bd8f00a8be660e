import Checker
import JSON

/// Parses a record's value for the checker. It does not use the consumers' JSON parser.
package enum RecordFields {
  private static let deepest = 64
  private static let longest = 65_536
  private static let names: Set<String> = [
    "id", "type", "user_id", "post_id", "target_id", "text", "millis", "reaction", "host", "detail",
  ]

  /// Nil if the value is not a JSON object, is too long or too deeply nested, or has a known field twice.
  package static func of(_ value: [UInt8]) -> [String: Expected.Value]? {
    guard value.count <= longest, let text = String(validating: value, as: UTF8.self),
      case .object(let members)? = try? JSON(parsing: text)
    else { return nil }
    var fields: [String: Expected.Value] = [:]
    for (name, value) in members {
      if depth(of: value) > deepest { return nil }
      let field: Expected.Value =
        switch value {
        case .string(let text): .text(text)
        case .integer(let number): .number(Int64(number))
        default: .other
        }
      if names.contains(name), fields.updateValue(field, forKey: name) != nil { return nil }
    }
    return fields
  }

  private static func depth(of value: JSON) -> Int {
    switch value {
    case .array(let values): 1 + (values.map { depth(of: $0) }.max() ?? 0)
    case .object(let members): 1 + (members.map { depth(of: $0.1) }.max() ?? 0)
    default: 0
    }
  }
}
