import ICU

/// The words of a search with letters that only look like accented ones, such as the ñ of `peña`, or with a
/// Vietnamese tone.
///
/// The index has no accents, so that people without these keys find everything. But who types such a letter means it,
/// so the index's results are checked.
public struct OwnLetters: Sendable {
  private static let letters = Set("ñåäöøõąćęłńśźżčěřšůžğőűăđơư")
  /// Vietnamese vowels with tones.
  static let vietnamese: ClosedRange<UInt32> = 0x1ea0...0x1ef9

  private var words: [[Character]] = []
  private var syllables: [TonedSyllable] = []

  /// All spellings of a tag or a handle are the same, so these are left out.
  public init(inSearch text: String) {
    let plain = text.caseFolded.split(whereSeparator: \.isWhitespace).filter {
      !$0.contains("#") && !$0.hasPrefix("from:")
    }
    let typed = plain.flatMap { $0.split { !$0.isLetter } }
    for (place, word) in typed.enumerated() where !word.allSatisfy(\.isASCII) {
      if let syllable = TonedSyllable(word, isOpen: place == typed.count - 1) {
        syllables.append(syllable)
      } else if word.contains(where: Self.isOwn) {
        words.append(Array(word))
      }
    }
  }

  public func areIn(_ text: String) -> Bool { hasSyllables(text) && hasWords(text) }

  private func hasSyllables(_ text: String) -> Bool {
    guard !syllables.isEmpty else { return true }
    let found = text.caseFolded.split { $0.unicodeScalars.first?.script != .latin }
    return syllables.allSatisfy { $0.isAmong(found) }
  }

  private func hasWords(_ text: String) -> Bool {
    guard !words.isEmpty else { return true }
    let characters = Array(text.caseFolded)
    return words.allSatisfy { word in
      characters.indices.contains { start in
        let found = characters[start...].prefix(word.count)
        guard found.elementsEqual(word, by: { $0 == $1 || !Self.isOwn($1) }) else { return false }
        return Spelling.folded(String(found)) == Spelling.folded(String(word))
      }
    }
  }

  private static func isOwn(_ letter: Character) -> Bool {
    !letter.isASCII && (letters.contains(letter) || letter.unicodeScalars.contains { vietnamese.contains($0.value) })
  }
}
