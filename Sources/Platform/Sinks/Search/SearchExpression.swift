import Language
import Social

/// Converts the text of a search field into terms, so users cannot write the syntax of an index. `from:7` finds an
/// author and `#rain` a tag. The last word can be the beginning of a word.
package struct SearchExpression {
  /// Terms that follow each other, with spaces between them.
  package struct Phrase {
    package var terms: String
    /// Whether the last term may be the beginning of a longer one.
    package var isOpen = false
  }

  private static let maximumWords = 16
  /// In code points.
  private static let longestWord = 200

  /// Phrases that a post must all have.
  private(set) var phrases: [Phrase] = []
  /// What follows each `from:`: a user's id, or `@` and a handle.
  private(set) var authors: [String] = []
  /// Whether the text has words, but none that can be searched, such as `*`.
  private(set) var findsNothing = false

  init(_ text: String) {
    let words = text.unicodeScalars.split { $0.properties.isWhitespace || $0.value < 0x20 }.prefix(Self.maximumWords)
    for (index, scalars) in words.enumerated() {
      let word = String(String.UnicodeScalarView(scalars.prefix(Self.longestWord)))
      if word.lowercased().utf8.starts(with: "from:".utf8), word.utf8.count > 5 {
        let author = String(decoding: word.utf8.dropFirst(5), as: UTF8.self)
        authors.append(author.hasPrefix("＠") ? "@" + author.dropFirst() : author)
      } else {
        add(word, isLast: index == words.count - 1)
      }
    }
    findsNothing = phrases.isEmpty && authors.count < words.count
  }

  private mutating func add(_ word: String, isLast: Bool) {
    let scalars = Array(word.unicodeScalars)
    var start = 0
    for tag in Entity.all(in: word) where tag.kind == .tag {
      add(scalars[start..<tag.place.lowerBound], isLast: false)
      phrases.append(Phrase(terms: Terms.term(of: tag)))
      start = tag.place.upperBound
    }
    add(scalars[start...], isLast: isLast)
  }

  private mutating func add(_ scalars: ArraySlice<Unicode.Scalar>, isLast: Bool) {
    let terms = Terms(words: String(String.UnicodeScalarView(scalars)))
    if !terms.text.isEmpty { phrases.append(Phrase(terms: terms.text, isOpen: isLast && terms.lastMayBeBeginning)) }
  }
}
