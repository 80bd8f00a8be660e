import ICU

/// A Vietnamese word with a tone. The tone belongs to the whole word, so `hòa` and `hoà` are the same.
///
/// Short words of other languages can have the same shape, and are often written without their accents. So the text
/// decides whether a missing tone counts.
struct TonedSyllable: Sendable {
  private static let tones: Set<Unicode.Scalar> = ["\u{300}", "\u{301}", "\u{303}", "\u{309}", "\u{323}"]

  /// The three parts of a syllable, without accents. The first and the last may be missing.
  private static let initials = Set("b c ch d g gh h k kh l m n ng ngh nh p ph q r s t th tr v x".split(separator: " "))
  private static let vowels = Set(
    "a ai ao au ay e eo eu i ia ie ieu iu o oa oai oay oe oeo oi u ua uai uay ue ui uo uoi uou uu uy uya uye uyu y ye yeu"
      .split(separator: " "))
  private static let finals = Set("c ch m n ng nh p t".split(separator: " "))

  /// Frequent words of the Romance languages. Phrases such as `bom dia` are too short to tell their language.
  private static let sharedWords = Set(
    """
    à á è é aí aún cão chá ciò dé día dúo già giù guía há là lá lì mão mí mía não né où pão pé più può qué quién são sé \
    sì sí só tão tè té thé tía tú vão vía
    """.split(separator: " "))

  private let word: Substring
  private let letters: String
  private let tone: Unicode.Scalar
  /// Whether it may be the beginning of a longer word.
  private let isOpen: Bool

  /// Nil if the word has no tone, or cannot be Vietnamese, like `café` and `más`. `word` is in lower case.
  init?(_ word: Substring, isOpen: Bool) {
    let (letters, tones) = Self.parts(of: word)
    guard word.allSatisfy({ $0.isASCII || !"ñńćś".contains($0) }) else { return nil }
    guard tones.count == 1, Self.isSyllable(Spelling.folded(letters)) else { return nil }
    self.word = word
    self.letters = letters
    self.tone = tones[0]
    self.isOpen = isOpen
  }

  /// `words` are all Latin words of a text, in lower case.
  func isAmong(_ words: [Substring]) -> Bool {
    let similar = words.map(Self.parts).filter { isOpen ? $0.letters.hasPrefix(letters) : $0.letters == letters }
    if similar.contains(where: { $0.tones == [tone] }) { return true }
    return similar.contains { $0.tones.isEmpty || !Self.isSyllable(Spelling.folded($0.letters)) }
      && isForeign(in: words)
  }

  /// Whether it is rather a word of another language in this text.
  private func isForeign(in words: [Substring]) -> Bool {
    if Self.hasVietnameseLetter(word) || words.contains(where: Self.hasVietnameseLetter) { return false }
    if Self.sharedWords.contains(word) { return true }
    return 2 * words.count { Self.isSyllable(Spelling.folded(String($0))) } <= words.count
  }

  private static func hasVietnameseLetter(_ word: Substring) -> Bool {
    word.unicodeScalars.contains { OwnLetters.vietnamese.contains($0.value) || "ăđĩũơư".unicodeScalars.contains($0) }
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
