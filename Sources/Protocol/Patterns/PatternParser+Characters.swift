/// Classes and escapes.
extension PatternParser {
  /// What follows `[` or `[^`.
  mutating func classParts() throws(Problem) -> [ScalarSet.Part] {
    var parts: [ScalarSet.Part] = []
    // A `]` at the beginning is an ordinary character.
    while parts.isEmpty || !skip("]") {
      guard !rest.isEmpty else { throw problem("a ] is missing") }
      if let part = try namedClass() {
        parts.append(part)
      } else if let part = try escapedClass() {
        parts.append(part)
      } else {
        let first = try character()
        let last = !rest.starts(with: ["-", "]"]) && skip("-") ? try character() : first
        guard first <= last else { throw problem("a range is reversed") }
        parts.append(.init(ranges: [first...last]))
      }
    }
    return parts
  }

  private mutating func namedClass() throws(Problem) -> ScalarSet.Part? {
    let start = rest
    guard skip("[:") else { return nil }
    let isNegated = skip("^")
    guard let name = word(until: ":]") else {
      rest = start
      return nil
    }
    guard let ranges = ScalarSet.named[name] else { throw problem("a class is unknown") }
    return .init(ranges: ranges, isNegated: isNegated)
  }

  /// `\d`, `\pL` and the like. A capital letter negates them. Nil if none comes next.
  mutating func escapedClass() throws(Problem) -> ScalarSet.Part? {
    guard rest.first == "\\", let letter = rest.dropFirst().first, "dDsSwWpP".unicodeScalars.contains(letter) else {
      return nil
    }
    rest.removeFirst(2)
    var isNegated = letter.properties.isUppercase
    var part = ScalarSet.shorthands[Unicode.Scalar(UInt8(ascii: letter) | 32)]
    if part == nil {
      let isLong = skip("{")
      if isLong, skip("^") { isNegated.toggle() }
      part = (isLong ? word(until: "}") : rest.popFirst().map { String($0) }).flatMap(ScalarSet.unicodeClass)
    }
    guard var part else { throw problem("a Unicode class is not a general category such as \\p{Lu}") }
    if isNegated { part.isNegated.toggle() }
    return part
  }

  /// An ordinary character, or an escape for one.
  mutating func character() throws(Problem) -> Unicode.Scalar {
    let isEscaped = skip("\\")
    guard let scalar = rest.popFirst() else { throw problem("the expression ends too early") }
    guard isEscaped else { return scalar }
    let octal = rest.prefix(2).prefix { ("0"..."7").contains($0) }
    switch scalar {
    case "a": return "\u{7}"
    case "f": return "\u{C}"
    case "n": return "\n"
    case "r": return "\r"
    case "t": return "\t"
    case "v": return "\u{B}"
    case "x":
      if skip("{") { return try coded(word(until: "}") ?? "", radix: 16) }
      let digits = rest.prefix(2)
      rest.removeFirst(digits.count)
      return try coded(digits.count == 2 ? String(String.UnicodeScalarView(digits)) : "", radix: 16)
    case "0"..."7" where scalar == "0" || !octal.isEmpty:
      rest.removeFirst(octal.count)
      return try coded(String(String.UnicodeScalarView([scalar] + octal)), radix: 8)
    case "0"..."9", "A"..."Z", "a"..."z": throw problem("an escape is unknown; RE2 has no backreferences")
    default: return scalar
    }
  }

  private func coded(_ digits: String, radix: Int) throws(Problem) -> Unicode.Scalar {
    guard digits.allSatisfy(\.isHexDigit), let scalar = UInt32(digits, radix: radix).flatMap(Unicode.Scalar.init) else {
      throw problem("a character's code is invalid")
    }
    return scalar
  }
}
