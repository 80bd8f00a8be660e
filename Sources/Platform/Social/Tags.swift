/// Finds the `#words` of a text.
public enum Tags {
  /// The largest number of tags in a text, so that a single post cannot flood the trends.
  public static let maximumCount = 10
  static let maximumCharacters = 50

  /// The tags in lower case, each once, in the order of the text. A tag is a `#` at the start of a word, followed by
  /// letters, digits and underscores.
  public static func of(_ text: String) -> [String] {
    guard text.utf8.contains(UInt8(ascii: "#")) else { return [] }
    var tags: [String] = []
    var rest = text[...]
    while tags.count < maximumCount, let mark = rest.firstIndex(of: "#") {
      let beginsWord = mark == text.startIndex || !isPart(text[text.index(before: mark)])
      rest = rest[rest.index(after: mark)...]
      let word = rest.prefix(while: isPart)
      rest = rest[word.endIndex...]
      guard beginsWord, (1...maximumCharacters).contains(word.count) else { continue }
      let tag = word.lowercased()
      if !tags.contains(tag) { tags.append(tag) }
    }
    return tags
  }

  private static func isPart(_ character: Character) -> Bool {
    character.isLetter || character.isNumber || character == "_"
  }
}
