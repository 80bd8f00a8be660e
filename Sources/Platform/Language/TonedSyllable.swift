import ICU

/// A Vietnamese word with a tone. The tone belongs to the whole word, so `hòa` and `hoà` are the same.
struct TonedSyllable: Sendable {
  private static let tilde: Unicode.Scalar = "\u{303}"
  private static let tones: Set<Unicode.Scalar> = ["\u{300}", "\u{301}", tilde, "\u{309}", "\u{323}"]

  /// The three parts of a syllable, without accents. The first and the last may be missing.
  private static let initials = Set("b c ch d g gh h k kh l m n ng ngh nh p ph q r s t th tr v x".split(separator: " "))
  private static let vowels = Set(
    "a ai ao au ay e eo eu i ia ie ieu iu o oa oai oay oe oeo oi u ua uai uay ue ui uo uoi uou uu uy uya uye uyu y ye yeu"
      .split(separator: " "))
  private static let finals = Set("c ch m n ng nh p t".split(separator: " "))

  private let letters: String
  private let tone: Unicode.Scalar
  /// Whether it may be the beginning of a longer word.
  private let isOpen: Bool

  /// Nil if the word has no tone, or cannot be Vietnamese, like `café` and `más`. `word` is in lower case.
  init?(_ word: Substring, isOpen: Bool) {
    let (letters, tones) = Self.parts(of: word)
    guard word.allSatisfy({ $0.isASCII || !"ñńćś".contains($0) }) else { return nil }
    guard tones.count == 1, Self.isSyllable(Spelling.folded(letters)) else { return nil }
    self.letters = letters
    self.tone = tones[0]
    self.isOpen = isOpen
  }

  func finds(_ word: Substring) -> Bool {
    let (found, tones) = Self.parts(of: word)
    // `são` and `não` are also Portuguese, which is often written without the tilde.
    let mayLackTone = tone == Self.tilde && letters.hasSuffix("ao")
    guard tones == [tone] || tones.isEmpty && mayLackTone else { return false }
    return isOpen ? found.hasPrefix(letters) : found == letters
  }

  private static func parts(of word: Substring) -> (letters: String, tones: [Unicode.Scalar]) {
    guard word.utf8.contains(where: { $0 >= 0x80 }) else { return (String(word), []) }
    let scalars = String(word).decomposed.unicodeScalars
    return (String(scalars.filter { !tones.contains($0) }), Array(scalars).filter(tones.contains))
  }

  private static func isSyllable(_ plain: String) -> Bool {
    let initial = plain.prefix { !"aeiouy".contains($0) }
    let middle = plain.dropFirst(initial.count).prefix { "aeiouy".contains($0) }
    let final = plain.dropFirst(initial.count + middle.count)
    guard initial.isEmpty || initials.contains(initial), final.isEmpty || finals.contains(final) else { return false }
    // `gi` is one consonant.
    return vowels.contains(middle) || plain.hasPrefix("gi") && vowels.contains(middle.dropFirst())
  }
}
