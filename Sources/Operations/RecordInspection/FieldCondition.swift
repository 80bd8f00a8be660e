import JSON

/// `PATH=VALUE`: a field of a JSON value equals a string, a number, `true`, `false` or `null`.
///
/// Dots separate the path's names. In an array, a number selects one element, and otherwise any element may match.
package struct FieldCondition: Sendable {
  /// The path as it was typed, because names may contain `$` and brackets, and with only dots if that differs.
  private let paths: [Substring]
  private let text: String
  /// The value as JSON, if it is valid as such.
  private let literal: JSON?

  /// Nil without a path or without `=`. The path may be written as in jq or JSONPath: `.items[].sku`, `$.items[0].sku`.
  package init?(_ condition: String) {
    guard let sign = condition.firstIndex(of: "=") else { return nil }
    let typed = condition[..<sign].trimmingPrefix(".")
    let dotted = String(typed).replacing(/\[(\d+)\]/) { ".\($0.1)" }.replacing(/\[\*?\]/, with: "")
      .trimmingPrefix(/\$?\./)
    paths = typed == dotted ? [typed] : [typed, dotted]
    text = String(condition[sign...].dropFirst())
    literal = try? JSON(parsing: text)
    if dotted.isEmpty { return nil }
  }

  func matches(_ json: JSON) -> Bool { paths.contains { matches(json, at: $0) } }

  private func matches(_ json: JSON, at path: Substring) -> Bool {
    switch json {
    case .array(let elements):
      let name = path.prefix { $0 != "." }
      guard let index = Int(name) else { return elements.contains { matches($0, at: path) } }
      return elements.indices.contains(index) && matches(elements[index], at: path.dropFirst(name.count + 1))
    case .object(let members):
      // A name may contain dots itself.
      return members.contains { name, value in
        guard path.utf8.starts(with: name.utf8) else { return false }
        let rest = Substring(path.utf8.dropFirst(name.utf8.count))
        return (rest.isEmpty || rest.first == ".") && matches(value, at: rest.dropFirst())
      }
    default: return path.isEmpty && equals(json)
    }
  }

  private func equals(_ json: JSON) -> Bool {
    switch (json, literal) {
    case (.string(let string), _): string == text || json == literal
    case (.integer(let integer), .number(let number)?), (.number(let number), .integer(let integer)?):
      Int(exactly: number) == integer
    default: json == literal
    }
  }
}
