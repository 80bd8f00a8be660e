@_exported import enum Primitives.Text

/// Formats numbers and text for people.
extension Text {
  /// `1,234,567`.
  public static func grouped(_ value: Int) -> String {
    let digits = String(value.magnitude)
    var result = ""
    for (index, digit) in digits.enumerated() {
      if index > 0, (digits.count - index) % 3 == 0 { result.append(",") }
      result.append(digit)
    }
    return value < 0 ? "-" + result : result
  }

  /// A number of bytes in a suitable unit: `512 MiB`.
  public static func bytes(_ count: Double) -> String {
    var value = count
    for unit in ["B", "KiB", "MiB", "GiB"] {
      if value.magnitude < 1024 { return "\(number(value, digits: value < 10 ? 1 : 0)) \(unit)" }
      value /= 1024
    }
    return "\(number(value, digits: value < 10 ? 1 : 0)) TiB"
  }

  public static func padded(_ text: String, to width: Int, right: Bool = false) -> String {
    let filling = String(repeating: " ", count: max(0, width - text.count))
    return right ? filling + text : text + filling
  }

  /// Breaks the text between words into lines of at most `width` characters. Nil for one line.
  public static func wrapped(_ text: String, to width: Int?) -> [String] {
    guard let width, text.count > width else { return [text] }
    var lines: [String] = []
    var line = ""
    for word in text.split(separator: " ", omittingEmptySubsequences: false) {
      if !line.isEmpty, line.count + 1 + word.count > width {
        lines.append(line)
        line = String(word)
      } else {
        line += (line.isEmpty ? "" : " ") + word
      }
    }
    return lines + [line]
  }

  /// Breaks paragraphs into lines of at most `width` characters. Lines that begin with a space do not change. With nil,
  /// nothing changes.
  static func reflowed(_ text: String, to width: Int?) -> [String] {
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    guard let width else { return lines }
    var result: [String] = []
    var paragraph: [String] = []
    func finish() {
      if !paragraph.isEmpty { result += wrapped(paragraph.joined(separator: " "), to: width) }
      paragraph = []
    }
    for line in lines {
      if line.isEmpty || line.hasPrefix(" ") {
        finish()
        result.append(line)
      } else {
        paragraph.append(line)
      }
    }
    finish()
    return result
  }
}
