/// A properties file, read like `java.util.Properties.load`.
///
/// LF, CR and CR LF end a line. `#` and `!` begin a comment. `=`, `:` or a blank ends a key. A backslash continues a
/// line, or escapes the next character (`\n`, `\\`, `\u00e4`). Settings come from ``settings(from:isUsed:)``, which
/// also replaces placeholders.
public struct PropertiesFile: Sendable {
  public struct Entry: Sendable {
    public var key: String
    /// With the blanks at its end, as in Java.
    public var value: String
    /// The name of the file or option that it comes from.
    public var origin: String
    /// Its first line, counted from 1.
    public var line: Int
    var lastLine: Int
    /// Whether it has `\u` without four hexadecimal digits. Java refuses such a file.
    var hasMalformedEscape = false

    /// For messages: `server.properties:12`. A variable has line 0, and only its name.
    public var place: String { line > 0 ? "\(origin):\(line)" : origin }
  }

  /// In the order of the file. If a key occurs several times, its last entry counts.
  public var entries: [Entry] = []

  /// `name` is the file's name for messages. `String(savedText:)` makes the text from a file's bytes.
  public init(_ text: String, name: String = "") {
    var pending: [UInt16] = []
    var first = 0
    let lines = Self.lines(of: text)
    for (index, whole) in lines.enumerated() {
      let line = whole.drop(while: Self.isBlank)
      if pending.isEmpty {
        guard let start = line.first, start != Self.unit("#"), start != Self.unit("!") else { continue }
        first = index + 1
      }
      // An even number of backslashes escape one another.
      let isContinued = !line.reversed().prefix { $0 == Self.backslash }.count.isMultiple(of: 2)
      pending += line.dropLast(isContinued ? 1 : 0)
      if pending.isEmpty || (isContinued && index + 1 < lines.count) { continue }
      add(pending, Entry(key: "", value: "", origin: name, line: first, lastLine: index + 1))
      pending = []
    }
  }

  /// The last value of a key.
  public subscript(key: String) -> String? { entries.last { $0.key == key }?.value }

  // MARK: Reading

  private static let backslash = unit("\\")
  private static func unit(_ character: Unicode.Scalar) -> UInt16 { UInt16(character.value) }
  private static func isBlank(_ unit: UInt16) -> Bool { unit == 0x20 || unit == 0x09 || unit == 0x0c }
  private static func isSeparator(_ candidate: UInt16) -> Bool { candidate == unit("=") || candidate == unit(":") }

  /// Java works on units of UTF-16. Swift's characters would join CR with LF, and `=` with an accent after it.
  private static func lines(of text: String) -> [[UInt16]] {
    var lines: [[UInt16]] = [[]]
    var previous: UInt16 = 0
    for unit in text.utf16.drop(while: { $0 == 0xfeff }) {
      if unit != 0x0a, unit != 0x0d {
        lines[lines.count - 1].append(unit)
      } else if unit == 0x0d || previous != 0x0d {
        lines.append([])
      }
      previous = unit
    }
    return lines
  }

  private mutating func add(_ line: [UInt16], _ empty: Entry) {
    var isEscaped = false
    let key = line.prefix { unit in
      defer { isEscaped = unit == Self.backslash && !isEscaped }
      return isEscaped || !(Self.isSeparator(unit) || Self.isBlank(unit))
    }
    var value = line[key.endIndex...].drop(while: Self.isBlank)
    if value.first.map(Self.isSeparator) == true { value = value.dropFirst().drop(while: Self.isBlank) }
    var entry = empty
    entry.key = Self.unescaped(key, isMalformed: &entry.hasMalformedEscape)
    entry.value = Self.unescaped(value, isMalformed: &entry.hasMalformedEscape)
    entries.append(entry)
  }

  private static let escapes: [(letter: Unicode.Scalar, meaning: Unicode.Scalar)] = [
    ("n", "\n"), ("r", "\r"), ("t", "\t"), ("f", "\u{c}"), ("\\", "\\"),
  ]

  private static func unescaped(_ text: ArraySlice<UInt16>, isMalformed: inout Bool) -> String {
    var result: [UInt16] = []
    var rest = text
    while let current = rest.popFirst() {
      guard current == backslash, let next = rest.popFirst() else {
        result.append(current)
        continue
      }
      if next == unit("u") {
        let digits = String(decoding: rest.prefix(4), as: UTF16.self)
        if digits.utf8.count == 4, digits.allSatisfy(\.isHexDigit), let number = UInt16(digits, radix: 16) {
          result.append(number)
          rest = rest.dropFirst(4)
          continue
        }
        isMalformed = true
      }
      result.append(escapes.first { unit($0.letter) == next }.map { unit($0.meaning) } ?? next)
    }
    return String(decoding: result, as: UTF16.self)
  }

  // MARK: Writing

  /// The line, without a line break, from which Java reads this key and value. It has only ASCII characters.
  public static func line(_ key: String, _ value: String) -> String {
    escaped(key, also: " =:#!") + (value.utf8.first == 0x20 ? "=\\" : "=") + escaped(value)
  }

  private static func escaped(_ text: String, also special: String = "") -> String {
    text.utf16.map { current in
      if let escape = escapes.first(where: { unit($0.meaning) == current }) { return "\\\(escape.letter)" }
      guard (0x20..<0x7f).contains(current) else {
        return "\\u" + String(0x10000 + Int(current), radix: 16).dropFirst()
      }
      return (special.utf16.contains(current) ? "\\" : "") + String(decoding: [current], as: UTF16.self)
    }.joined()
  }

  /// A file's text with another value for a key, or without the key. Comments stay. A new key becomes the first line.
  public static func text(_ text: String, setting key: String, to value: String?) -> String {
    var lines = lines(of: text).map { String(decoding: $0, as: UTF16.self) }
    var new = value.map { [line(key, $0)] } ?? []
    for entry in PropertiesFile(text).entries.reversed() {
      let range = entry.line - 1..<entry.lastLine
      if entry.key == key {
        lines.replaceSubrange(range, with: new)
        new = []
      } else if !lines[range].joined().utf8.allSatisfy({ $0 < 0x80 }) {
        // Java reads the file as ISO-8859-1, so only escapes mean the same to it.
        lines.replaceSubrange(range, with: [line(entry.key, entry.value)])
      }
    }
    if lines.last == "" { lines.removeLast() }
    return (new + lines).map { $0 + "\n" }.joined()
  }
}
