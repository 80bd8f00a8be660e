import ICU

/// Gives all spellings that readers take for the same word one form.
public enum Spelling {
  /// Changes with the rules of this module and with ICU. Stored terms of another version must be made again.
  public static let version = "4, ICU \(UnicodeLibrary.version)"
  /// The same as a number that grows with each major version.
  public static let rank = 4000 + (Int64(UnicodeLibrary.version.prefix { $0 != "." }) ?? 0)

  /// The text without case, width, invisible characters and optional accents. Marks that make another word stay: the
  /// vowel signs and tones of Indic scripts and Thai, and the voicing marks of kana.
  public static func folded(_ text: String) -> String {
    guard text.utf8.contains(where: { $0 >= 0x80 }) else { return text.lowercased() }
    var plain = ""
    var base: Unicode.Scalar = " "
    for scalar in text.caseFolded.decomposed.unicodeScalars {
      if scalar.isASCII {
        base = scalar
        plain.unicodeScalars.append(scalar)
      } else if scalar.isMark {
        if !isOptional(scalar, on: base) { plain.unicodeScalars.append(scalar) }
      } else if scalar != arabicStretch {
        base = scalar
        append(scalar, to: &plain)
      }
    }
    return plain.composed
  }

  /// The text without case, width and invisible characters. Handles with the same form are one handle.
  public static func caseless(_ text: String) -> String { text.caseFolded }

  /// The form in which a tag is shown.
  static func shown(_ text: String) -> String {
    text.utf8.contains { $0 >= 0x80 } ? text.replacing("İ", with: "i").lowercased().composed : text.lowercased()
  }

  private static let arabicStretch: Unicode.Scalar = "\u{640}"

  private static func isOptional(_ mark: Unicode.Scalar, on base: Unicode.Scalar) -> Bool {
    switch base.script {
    case .latin, .greek, .arabic, .hebrew, .syriac, .common: true
    // Stress marks and the dots of ё are optional, but й and ї are letters of their own.
    case .cyrillic: mark == "\u{300}" || mark == "\u{301}" || base == "е"
    // Hindi is often written without the dot of its borrowed sounds.
    default: mark == "\u{93c}"
    }
  }

  private static func append(_ scalar: Unicode.Scalar, to text: inout String) {
    if let digit = scalar.digit { return text.unicodeScalars.append(Unicode.Scalar(48 + digit)) }
    switch scalar {
    // Persian and Arabic keyboards have different code points for letters that look alike.
    case "\u{6cc}", "\u{649}": text.unicodeScalars.append("\u{64a}")
    case "\u{6a9}": text.unicodeScalars.append("\u{643}")
    case "\u{629}": text.unicodeScalars.append("\u{647}")
    case _ where scalar.script == .latin: text += scalar.inASCII.lowercased()
    default: text.unicodeScalars.append(scalar)
    }
  }
}
