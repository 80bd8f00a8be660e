import CICU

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

  public static let latin = Script(code: USCRIPT_LATIN.rawValue)
  public static let greek = Script(code: USCRIPT_GREEK.rawValue)
  public static let cyrillic = Script(code: USCRIPT_CYRILLIC.rawValue)
  public static let arabic = Script(code: USCRIPT_ARABIC.rawValue)
  public static let hebrew = Script(code: USCRIPT_HEBREW.rawValue)
  public static let syriac = Script(code: USCRIPT_SYRIAC.rawValue)
  /// Characters that several scripts use.
  public static let common = Script(code: USCRIPT_COMMON.rawValue)
}

extension Unicode.Scalar {
  private var code: Int32 { Int32(truncatingIfNeeded: value) }
  private func property(_ which: UProperty) -> Int32 { cicu_property(code, which) }

  public var script: Script { Script(code: property(UCHAR_SCRIPT)) }
  public var isLetter: Bool { cicu_category_mask(code) & cicu_letters != 0 }
  /// Accents, vowel signs and other characters that change the one before them.
  public var isMark: Bool { cicu_category_mask(code) & cicu_marks != 0 }
  public var isNumeral: Bool { cicu_category_mask(code) & cicu_numbers != 0 }
  /// Letters, and symbols that stand for them, such as ⓐ.
  public var isAlphabetic: Bool { property(UCHAR_ALPHABETIC) != 0 }
  public var isSpace: Bool { property(UCHAR_WHITE_SPACE) != 0 }
  /// Characters that are not drawn, such as joiners and soft hyphens.
  public var isInvisible: Bool { property(UCHAR_DEFAULT_IGNORABLE_CODE_POINT) != 0 }
  /// Emoji, and the code points that are reserved for future ones.
  public var isPictograph: Bool { property(UCHAR_EXTENDED_PICTOGRAPHIC) != 0 }
  public var isSkinTone: Bool { property(UCHAR_EMOJI_MODIFIER) != 0 }
  /// Two of these make a flag.
  public var isFlagLetter: Bool { property(UCHAR_REGIONAL_INDICATOR) != 0 }
  /// Whether it belongs to a script of South or Southeast Asia, in which vowels are signs on consonants.
  public var hasVowelSigns: Bool { property(UCHAR_INDIC_SYLLABIC_CATEGORY) != 0 }

  /// The value of a decimal digit of any script. Nil for other characters.
  public var digit: UInt8? { UInt8(exactly: cicu_digit(code)) }

  /// Whether words with this letter have no spaces around them (Chinese, Japanese, Thai, Lao, Khmer, Burmese), or have
  /// endings attached (Korean). These are the letters between which a line may break.
  public var isUnspaced: Bool {
    switch ULineBreak(rawValue: UInt32(truncatingIfNeeded: property(UCHAR_LINE_BREAK))) {
    case U_LB_COMPLEX_CONTEXT, U_LB_IDEOGRAPHIC, U_LB_CONDITIONAL_JAPANESE_STARTER, U_LB_NONSTARTER, U_LB_H2, U_LB_H3,
      U_LB_JL, U_LB_JV, U_LB_JT:
      script != .latin
    default: false
    }
  }
}
