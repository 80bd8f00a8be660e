/// A file in the format of Java's properties: `key=value` lines, `#` and `!` comments, a backslash continues a line or
/// stands before a character that would mean something else (`\n`, `\\`, `\u00e4`).
public struct PropertiesFile: Sendable {
  public struct Entry: Sendable {
    public var key: String
    public var value: String
    public var line: Int
  }

  public private(set) var entries: [Entry] = []

  /// Reads the text; a line without `=` or `:` is a key with an empty value, as in Java.
  public init(_ text: String) {
    var pending = ""
    var pendingLine = 0
    for (index, raw) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
      let line = raw.hasSuffix("\r") ? raw.dropLast() : raw
      let trimmed = line.drop { $0 == " " || $0 == "\t" }
      if pending.isEmpty {
        if trimmed.isEmpty || trimmed.hasPrefix("#") || trimmed.hasPrefix("!") { continue }
        pendingLine = index + 1
      }
      // An even number of backslashes are escaped ones: the line ends here.
      if !trimmed.reversed().prefix(while: { $0 == "\\" }).count.isMultiple(of: 2) {
        pending += trimmed.dropLast()
        continue
      }
      add(pending + trimmed, line: pendingLine)
      pending = ""
    }
    if !pending.isEmpty { add(pending, line: pendingLine) }
  }

  private mutating func add(_ line: String, line number: Int) {
    var isEscaped = false
    let separator = line.firstIndex { character in
      defer { isEscaped = character == "\\" && !isEscaped }
      return !isEscaped && (character == "=" || character == ":")
    }
    let key = separator.map { line[..<$0] } ?? line[...]
    let value = separator.map { line[line.index(after: $0)...] } ?? ""
    entries.append(Entry(key: Self.unescaped(trim(key)), value: Self.unescaped(trim(value)), line: number))
  }

  private static func unescaped(_ text: Substring) -> String {
    guard text.contains("\\") else { return String(text) }
    var result = ""
    var rest = text
    while let character = rest.popFirst() {
      guard character == "\\", let next = rest.popFirst() else {
        result.append(character)
        continue
      }
      switch next {
      case "n": result.append("\n")
      case "r": result.append("\r")
      case "t": result.append("\t")
      case "u":
        let digits = rest.prefix(4)
        if digits.count == 4, let number = UInt32(digits, radix: 16), let scalar = Unicode.Scalar(number) {
          result.unicodeScalars.append(scalar)
          rest = rest.dropFirst(4)
        } else {
          result.append(next)
        }
      default: result.append(next)
      }
    }
    return result
  }

  private func trim(_ text: Substring) -> Substring {
    var text = text
    while let c = text.first, c == " " || c == "\t" { text.removeFirst() }
    while let c = text.last, c == " " || c == "\t" { text.removeLast() }
    return text
  }
}
