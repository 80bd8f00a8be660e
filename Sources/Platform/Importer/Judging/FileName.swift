import Social

/// What a file's name says about its rows.
struct FileName {
  let type: EventType?
  private let words: [String]
  private let folder: String

  init(_ path: String) {
    let steps = path.split(separator: "/")
    let name = steps.last ?? ""
    folder = steps.dropLast().last?.lowercased() ?? ""
    words = Vocabulary.words(in: name[..<(name.lastIndex(of: ".") ?? name.endIndex)])
    // `post_likes`, `likes_of_posts` and `Person_likes_Post` have likes.
    let parts = Vocabulary.words(in: name).split { ["of", "on", "by", "for", "per", "from", "with"].contains($0) }
    let types = parts.map { $0.compactMap(Draft.type) }.first { !$0.isEmpty } ?? []
    type = types.last { ![.profile, .post, .comment].contains($0) } ?? types.last
  }

  /// A word that says that the rows are hidden, whatever their type is.
  var hidingWord: String? {
    words.first(where: Vocabulary.hiding.has) ?? (Vocabulary.hiddenStates.has(folder) ? folder : nil)
  }

  /// A word that may make the rows something else than their type, as in `follow_requests` and `saved_posts`.
  ///
  /// A noun before the type is taken for the app's name, unless another file of the import does without it.
  func qualifier(among others: [FileName]) -> String? {
    let head = words.firstIndex { Draft.type(named: $0) != nil } ?? words.count
    for (index, word) in words.enumerated() where word.count > 1 && Draft.type(named: word) == nil {
      if Vocabulary.packaging.has(word) || MonthNames.english.contains(where: { $0.hasPrefix(word) }) { continue }
      let isAdjective = word.hasSuffix("ed") || word.hasPrefix("un")
      let isGroup = Vocabulary.closedAudiences.has(word) || Vocabulary.classifying.has(word)
      let isOwn = others.contains { $0.type != nil && !$0.words.contains(word) }
      if index > head || isAdjective || isGroup || isOwn { return word }
    }
    return nil
  }
}
