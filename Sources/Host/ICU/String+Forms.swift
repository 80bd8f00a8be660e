import CUnicode
import Synchronization

extension String {
  /// Letters and their marks as one character where Unicode has one (NFC).
  public var composed: String { normalized(cicu_composed) }
  /// Letters and their marks as separate characters (NFD).
  public var decomposed: String { normalized(cicu_decomposed) }
  /// Without differences of case, width and font, and without invisible characters (NFKC_Casefold).
  public var caseFolded: String { normalized(cicu_folded) }

  private func normalized(_ form: cicu_form) -> String {
    let units = unitsToNormalize(to: form)
    var out = [UInt16](repeating: 0, count: 3 * units.count + 1)
    while true {
      let space = Int32(clamping: out.count)
      let count = Int(cicu_normalize(form, units, Int32(clamping: units.count), &out, space))
      guard count >= 0 else { return self }
      if count <= out.count { return String(decoding: out[..<count], as: UTF16.self) }
      out = [UInt16](repeating: 0, count: count)
    }
  }
}

extension Unicode.Scalar {
  /// A Latin letter as people type it without its key: `l` for `ł`, `ae` for `æ`.
  public var inASCII: String { LatinLetters.shared.withLock { $0.ascii(self) } }
}

private struct LatinLetters: @unchecked Sendable {
  static let shared = Mutex(LatinLetters())

  private let rules = cicu_open_latin_to_ascii()
  /// The rules are slow, and there are only some hundred such letters.
  private var known: [Unicode.Scalar: String] = [:]

  mutating func ascii(_ letter: Unicode.Scalar) -> String {
    if let text = known[letter] { return text }
    var units = Array(letter.utf16) + [UInt16](repeating: 0, count: 14)
    let count = cicu_transliterate(rules, &units, Int32(letter.utf16.count), 15)
    let text = count > 0 ? String(decoding: units.prefix(Int(count)), as: UTF16.self) : String(letter)
    known[letter] = text
    return text
  }
}
