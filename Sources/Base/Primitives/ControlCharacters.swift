/// Keeps other people's text from controlling a terminal.
public enum ControlCharacters {
  /// Writes control characters, and those that override the direction of text, as `\u001b`. In a JSON string this has
  /// the same meaning as the character, so JSON stays valid and exact.
  ///
  /// - Parameter keepsLayout: whether line feeds and tabs stay.
  public static func escaped(_ text: String, keepsLayout: Bool = true) -> String {
    func isEscaped(_ scalar: Unicode.Scalar) -> Bool {
      switch scalar.value {
      case 0x09, 0x0A: !keepsLayout
      case 0..<0x20, 0x7F...0x9F, 0x202A...0x202E, 0x2066...0x2069: true
      default: false
      }
    }
    guard text.unicodeScalars.contains(where: isEscaped) else { return text }
    var result = ""
    for scalar in text.unicodeScalars {
      if isEscaped(scalar) {
        let digits = String(scalar.value, radix: 16)
        result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}
