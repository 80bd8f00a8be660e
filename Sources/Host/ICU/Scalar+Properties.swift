import CUnicode

/// The library for Unicode.
public enum UnicodeLibrary {
  /// Such as `72.1.0.0`. A new version knows more characters, so it may treat some texts differently.
  public static var version: String {
    var parts = [UInt8](repeating: 0, count: 4)
    cicu_version(&parts)
    return parts.map(String.init).joined(separator: ".")
  }
}

/// A writing system, such as Latin or Han.
public struct Script: Equatable, Sendable {
  fileprivate let code: Int32

  public static let latin = Script(code: cicu_latin)
  public static let greek = Script(code: cicu_greek)
  public static let cyrillic = Script(code: cicu_cyrillic)
  public static let arabic = Script(code: cicu_arabic)
  public static let hebrew = Script(code: cicu_hebrew)
  public static let syriac = Script(code: cicu_syriac)
  /// Characters that several scripts use.
  public static let common = Script(code: cicu_common)
}

extension Unicode.Scalar {
  private var code: Int32 { Int32(truncatingIfNeeded: value) }

  public var script: Script { Script(code: cicu_script(code)) }
  public var isLetter: Bool { cicu_has(code, cicu_letter) }
  /// Accents, vowel signs and other characters that change the one before them.
  public var isMark: Bool { cicu_has(code, cicu_mark) }
  public var isNumeral: Bool { cicu_has(code, cicu_number) }
  /// Letters, and symbols that stand for them, such as ⓐ.
  public var isAlphabetic: Bool { cicu_has(code, cicu_alphabetic) }
  public var isSpace: Bool { cicu_has(code, cicu_space) }
  /// Characters that are not drawn, such as joiners and soft hyphens.
  public var isInvisible: Bool { cicu_has(code, cicu_ignorable) }
  /// Emoji, and the code points that are reserved for future ones.
  public var isPictograph: Bool { cicu_has(code, cicu_pictograph) }
  public var isSkinTone: Bool { cicu_has(code, cicu_skin_tone) }
  /// Two of these make a flag.
  public var isFlagLetter: Bool { cicu_has(code, cicu_flag_letter) }
  /// Whether it belongs to a script of South or Southeast Asia, in which vowels are signs on consonants.
  public var hasVowelSigns: Bool { cicu_has(code, cicu_indic) }

  /// The value of a decimal digit of any script. Nil for other characters.
  public var digit: UInt8? { UInt8(exactly: cicu_digit(code)) }

  /// Whether words with this letter have no spaces around them (Chinese, Japanese, Thai, Lao, Khmer, Burmese), or have
  /// endings attached (Korean). These are the letters between which a line may break.
  public var isUnspaced: Bool { cicu_has(code, cicu_breaks_anywhere) && script != .latin }
}
