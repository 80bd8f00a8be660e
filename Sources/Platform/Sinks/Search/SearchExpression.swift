/// Converts the text of a search field into an expression for SQLite's FTS5. Every word is quoted, so users cannot
/// write FTS5 syntax. `from:7` finds an author and `#rain` a tag. The last word can be the beginning of a word.
public enum SearchExpression: Equatable, Sendable {
  case everything
  case nothing
  case match(String)

  static let maximumWords = 16
  static let maximumCharacters = 64

  public init(_ text: String) {
    let words = text.split { $0.isWhitespace || $0.unicodeScalars.contains { $0.value < 0x20 } }
    if words.isEmpty {
      self = .everything
      return
    }
    var parts: [String] = []
    for (index, word) in words.prefix(Self.maximumWords).enumerated() {
      let word = String(word.prefix(Self.maximumCharacters))
      // A word without a letter or digit cannot be searched.
      guard word.contains(where: { $0.isLetter || $0.isNumber }) else { continue }
      if let author = Self.rest(of: word, after: "from:") {
        parts.append("user : \(author)")
      } else if let tag = Self.rest(of: word, after: "#") {
        parts.append("tags : \(tag)")
      } else {
        // A single letter would match the beginning of too many words.
        let isBeginning = index == words.count - 1 && word.count > 1
        parts.append("{text tags} : \(Self.quoted(word))" + (isBeginning ? " *" : ""))
      }
    }
    self = parts.isEmpty ? .nothing : .match(parts.joined(separator: " "))
  }

  private static func rest(of word: String, after prefix: String) -> String? {
    let rest = word.dropFirst(prefix.count)
    return word.hasPrefix(prefix) && !rest.isEmpty ? quoted(String(rest)) : nil
  }

  private static func quoted(_ word: String) -> String {
    "\"" + String(word.flatMap { $0 == "\"" ? "\"\"" : String($0) }) + "\""
  }
}
