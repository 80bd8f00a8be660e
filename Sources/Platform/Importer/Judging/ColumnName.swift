import Social

/// What the name of a column that the import does not understand says about it.
struct ColumnName {
  enum Sense {
    /// A value in it hides the row.
    case hides
    /// A value in it shows the row.
    case shows
    case harmless
    /// Only the values can tell.
    case unknown
  }

  let words: [String]

  /// Of `author.locked`, only the last part counts.
  init(_ name: String) { words = Vocabulary.words(in: name.split(separator: ".").last ?? "") }

  /// Whether a word of the list follows one such as `not`.
  func negates(_ list: Vocabulary.List) -> Bool {
    zip(words, words.dropFirst()).contains { Vocabulary.negating.has($0) && list.has($1) }
  }

  /// Whether a time in it is when a post appears, as in `visible_from`.
  var schedules: Bool {
    Vocabulary.showing.hasAny(of: words) && words.allSatisfy { Vocabulary.showing.has($0) || Vocabulary.timing.has($0) }
  }

  func sense(of column: FileColumn, _ type: EventType) -> Sense {
    if measures(type) || type != .like && words == ["downvotes"] { return .harmless }
    // A locked account is private, but a locked post only takes no comments.
    if words.contains("locked") { return type == .profile || column.isInner ? .hides : .harmless }
    let isAddressed = type == .post && (column.place?.column == .target || ["to", "cc", "bcc"].contains(words.first))
    if isAddressed || type != .profile && Vocabulary.guarding.hasAny(of: words) { return .hides }
    if Vocabulary.hiding.hasAny(of: words) { return negates(Vocabulary.hiding) ? .shows : .hides }
    guard Vocabulary.showing.hasAny(of: words), !Vocabulary.isHarmless(words), words.suffix(2) != ["display", "name"]
    else {
      return .unknown
    }
    // `visible_until` and `visible_user_ids` set limits.
    return negates(Vocabulary.showing) || ["until", "ids"].contains(words.last) ? .hides : .shows
  }

  /// `spam_count`, `last_active` and a user's `private_key` hide nothing. `last_banned_at`, `takedown_url`, `status_num`
  /// and a post's `email_only` may.
  private func measures(_ type: EventType) -> Bool {
    let isCode = Vocabulary.stating.hasAny(of: words) && !["at", "id"].contains(words.last)
    let words = isCode ? words.filter { !["key", "last", "num", "number"].contains($0) } : words
    if Vocabulary.counting.hasAny(of: words) { return true }
    if type == .profile, !words.contains("by"), Vocabulary.personal.hasAny(of: words) { return true }
    return !Vocabulary.hiding.hasAny(of: words) && Vocabulary.describing.hasAny(of: words)
  }
}
