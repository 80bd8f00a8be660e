import Social

/// The reason why a row may not be shown to everybody.
struct Mark {
  enum Weight: Int64, Comparable {
    /// The value may also mean public. That keeps a row out, but is not enough to delete what was imported.
    case doubtful
    /// `--public` does not name the value.
    case unlisted
    case hidden
    case deleted

    static func < (a: Weight, b: Weight) -> Bool { a.rawValue < b.rawValue }
  }

  let weight: Weight
  let column: FileColumn
  let value: String
  /// Whether `--public` names a value that the column's meaning hides.
  private(set) var contradictsRule = false

  /// Nil if the field does not hide its row.
  init?(_ field: Field, of type: EventType) {
    column = field.column
    value = Row.trimmed(field.value)
    if type == .post, column.schedules, Vocabulary.looksLikeTime(value), column.isInTheFuture(value) {
      weight = .doubtful
    } else if type.publishes, let values = column.publicValues(for: type) {
      guard values.contains(value) else {
        weight = .unlisted
        return
      }
      guard !field.isNested, column.place?.column.isMark == true,
        let found = Self.weight(of: value, in: column, type), found >= .hidden || field.column.isDeclaredFlag
      else { return nil }
      weight = found
      contradictsRule = true
    } else {
      guard !field.isNested, let found = Self.weight(of: value, in: column, type) else { return nil }
      // To leave out a block would show more, not less. Only one that was lifted stays out.
      guard type.publishes || found == .deleted && (type == .block || type == .mute) else { return nil }
      weight = found
    }
  }

  private static func weight(of value: String, in column: FileColumn, _ type: EventType) -> Weight? {
    let isPublication = column.isTimeOfPublication || column.place?.column == .isPublic
    // The app has only scheduled it.
    if isPublication, type == .post, isTime(value), column.isInTheFuture(value) { return .hidden }
    if column.isTimeOfPublication {
      return type == .post && (value.isEmpty || Vocabulary.isFalse(value)) ? .hidden : nil
    }
    guard !value.isEmpty, let meaning = column.place?.column else { return nil }
    let word = value.lowercased()
    switch meaning {
    case .deleted, .isPrivate, .withdrawn:
      guard !Vocabulary.isFalse(value) else { return nil }
      let isTime = value.count(where: \.isNumber) >= 6 && !column.isPlaceholderTime(value)
      guard isTime || Vocabulary.isTrue(value) || column.key == "postpassword" else { return .doubtful }
      return meaning == .deleted && !column.isInner ? .deleted : .hidden
    case .isPublic:
      if Vocabulary.isFalse(value) { return .hidden }
      return Vocabulary.isShown(value) || isTime(value) ? nil : .doubtful
    case .visibility, .privacy:
      if word == "public" || word == "everyone" || meaning == .privacy && Vocabulary.isFalse(value) { return nil }
      let words = Vocabulary.words(in: value)
      return Vocabulary.hiddenStates.hasAny(of: words) || Vocabulary.closedAudiences.hasAny(of: words)
        ? .hidden : .doubtful
    case .state:
      if Vocabulary.hiddenStates.has(word) { return word == "deleted" ? .deleted : .hidden }
      // A user's status may be a motto. All its values together show that.
      return type == .profile || Vocabulary.shownStates.has(word) ? nil : .doubtful
    default: return nil
    }
  }

  /// Whether it only says that an account is for its followers. `type` is that of the row.
  func locksAccount(in type: EventType) -> Bool {
    guard weight == .hidden, type == .profile || column.person != nil, let place = column.place else { return false }
    switch place.column {
    case .isPrivate: return true
    case .isPublic: return place.column.names[place.rank].hasSuffix("public")
    case .visibility, .privacy, .state: return value.lowercased().prefixMatch(of: /private|follower|friend/) != nil
    default: return false
    }
  }

  /// Whether it is a flag or a state of a user. Another value may select a part of the file, such as one customer's users.
  var isAboutStanding: Bool {
    if column.isWellKnown { return column.place?.column != .deleted }
    return Vocabulary.isTrue(value) || Vocabulary.isFalse(value) || Vocabulary.looksLikeTime(value)
  }

  /// Whether it is the mark of a draft or a request, which a later export usually lifts.
  var isPending: Bool { Vocabulary.pending.hasAny(of: Vocabulary.words(in: column.name + " " + value)) }

  /// Whether it is a state such as `2` or `P`, whose meaning only the app knows.
  var isCode: Bool {
    weight == .unlisted && [nil, .state].contains(column.place?.column) && (Int16(value) != nil || value.count == 1)
  }

  /// Whether an import without `--public` would take the value for public, and ask nothing.
  func isUsuallyPublic(in type: EventType) -> Bool {
    guard column.isWellKnown, Self.weight(of: value, in: column, type) == nil else { return false }
    if column.place?.column == .isPublic { return !value.isEmpty }
    return type != .profile || column.place?.column != .state || value.isEmpty || Vocabulary.isShown(value)
  }

  /// Some apps have the time of publication in `published`.
  static func isTime(_ value: String) -> Bool {
    value.utf8.count { (48...57).contains($0) } >= 4 && !Vocabulary.isFalse(value)
  }

  var mistake: Mistake {
    let shown =
      value.isEmpty || column.isTimeOfPublication && Vocabulary.isFalse(value) && weight == .hidden
      ? "empty" : Mistake.quoted(value)
    switch weight {
    case .doubtful where column.schedules:
      return Mistake(
        "\(column.name): \(shown) is in the future, so it may not be published yet. If it is, use --column \(column.name)=ignore"
      )
    case .doubtful:
      let values = (column.shownValues + [String(value.prefix(60))]).joined(separator: ",")
      return Mistake(
        "\(column.name): \(shown) may mean that it is hidden. If it means public, use --public \(column.name)=\(values)"
      )
    case .unlisted: return Mistake("\(column.name) is \(shown), which --public does not name", isHidden: true)
    case .hidden where column.place?.column == .visibility:
      return Mistake(
        "visibility: \(shown) is not possible, because only a whole account can be private", isHidden: true)
    case .hidden, .deleted:
      return Mistake("it is marked as deleted, private or not published: \(column.name) is \(shown)", isHidden: true)
    }
  }
}
