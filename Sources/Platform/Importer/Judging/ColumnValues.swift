import Social

/// The values of a column that the import does not understand, in the rows of one type that it would publish.
///
/// Apps hide a row with a flag, a code, or a time that only some rows have. Texts, counts and ids hide nothing.
struct ColumnValues {
  /// A column with more different values has no codes.
  private static let mostCodes = 16
  /// If so many rows all have the same flag, it is not what hides some of them.
  private static let manyRows = 20

  /// The first different values.
  private var counts: [String: Int] = [:]
  private var hasMore = false
  private var hasNegative = false
  private var falses = 0
  private(set) var filled = 0

  mutating func add(_ value: String) {
    guard !value.isEmpty, value != "{}", value != "[]" else { return }
    filled += 1
    if value.utf8.first == UInt8(ascii: "-"), Double(value) != nil { hasNegative = true }
    if Vocabulary.isFalse(value) { falses += 1 }
    if let index = counts.index(forKey: value) {
      counts.values[index] += 1
    } else if counts.count < Self.mostCodes {
      counts[String(value.prefix(100)), default: 0] += 1
    } else {
      hasMore = true
    }
  }

  /// The most frequent first.
  private var values: [String] { counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map(\.key) }
  /// Those that are neither missing nor false.
  private var setValues: [String] { values.filter { !Vocabulary.isFalse($0) } }

  func summary(rows: Int) -> String {
    let listed = values.prefix(5).map { "\(Mistake.quoted($0)) (\(counts[$0] ?? 0))" }
    return ((filled < rows ? ["empty (\(rows - filled))"] : []) + listed + (counts.count > 5 ? ["…"] : [])).joined(
      separator: ", ")
  }

  /// If the column may hide rows, the lists of values that may mean public, the likeliest first. Empty if it is harmless.
  func suspicions(_ column: FileColumn, _ type: EventType, rows: Int) -> [[String]] {
    guard let likely = suspicion(column, type, rows: rows) else { return [] }
    let words = Self.words(of: column)
    let isExplained = Vocabulary.hiding.hasAny(of: words) || Vocabulary.showing.hasAny(of: words)
    guard !isExplained, !words.contains("locked"), isFlag, filled - falses < rows, likely == unset(rows: rows) else {
      return [likely]
    }
    // Nothing tells whether this flag hides or shows, except that most rows are usually public.
    let set = setValues.contains(where: Vocabulary.looksLikeTime) ? ["*"] : setValues
    return 2 * (filled - falses) > rows ? [set, likely] : [likely, set]
  }

  /// For a column that says in which table an id is: the value that means `type`. Nil if all rows mean one table.
  func table(of type: EventType) -> String? {
    counts.count > 1 ? values.first { Vocabulary.words(in: $0).last.flatMap(Draft.type) == type } ?? values[0] : nil
  }

  private static func words(of column: FileColumn) -> [String] {
    Vocabulary.words(in: column.name.split(separator: ".").last ?? "")
  }

  private var isFlag: Bool {
    setValues.allSatisfy { Vocabulary.isTrue($0) || $0.lowercased() == "x" || Vocabulary.looksLikeTime($0) }
  }

  private func unset(rows: Int) -> [String] {
    values.filter(Vocabulary.isFalse) + (filled < rows || falses == 0 ? ["NULL"] : [])
  }

  private func suspicion(_ column: FileColumn, _ type: EventType, rows: Int) -> [String]? {
    let words = Self.words(of: column)
    let (set, isAlwaysSet) = (setValues, filled - falses >= rows)
    let unset = unset(rows: rows)
    // Unlike the id of a row, that of a kind of reaction has few values.
    let namesReaction =
      !hasMore && column.key.wholeMatch(of: /(reaction|emoji|rating)(id|key|name|code)|voteflag/) != nil
    if type == .like, filled > 0, hasNegative || Vocabulary.voting.hasAny(of: words.suffix(1)) || namesReaction {
      let likes = values.filter { Vocabulary.isTrue($0) || Vocabulary.likes.has($0.lowercased()) }
      return likes.count == counts.count && isAlwaysSet ? nil : likes.isEmpty ? ["1"] : likes
    }
    if Self.measures(words, type) || type != .like && words == ["downvotes"] { return nil }
    // A locked account is private, but a locked post only takes no comments.
    let isLock = words.contains("locked")
    if isLock, type != .profile, !column.isInner { return nil }
    let isAddressed = type == .post && (column.place?.column == .target || ["to", "cc", "bcc"].contains(words.first))
    let isGuarded = type != .profile && Vocabulary.guarding.hasAny(of: words)
    if isLock || isAddressed || isGuarded || Vocabulary.hiding.hasAny(of: words) {
      return filled > falses ? unset : nil
    }
    // With `--type`, the column `type` may still tell likes from other reactions, or posts from messages.
    let isOneKind =
      isAlwaysSet && counts.count == 1 || set.allSatisfy { Self.isOrdinary($0) || Draft.type(named: $0) != nil }
    let isHarmless =
      Vocabulary.isHarmless(words) || column.key == "column1"
      || column.place?.column == .type && (type == .profile || isOneKind && falses == 0)
    if Vocabulary.showing.hasAny(of: words), !isHarmless {
      let shown = set.filter { Vocabulary.isShown($0) || Mark.isTime($0) }
      if isAlwaysSet, shown.count == set.count { return nil }
      return shown.isEmpty || shown.contains(where: Mark.isTime) ? ["*"] : shown
    }
    guard filled > falses else { return nil }
    let areCodes = !hasMore && set.allSatisfy { $0.utf8.count <= 32 && $0.count(where: \.isWhitespace) < 2 }
    if areCodes, column.place?.column.isWords != true, set.contains(where: { Self.saysHidden($0, type) }) {
      return likelyPublic(type, or: unset)
    }
    if isHarmless { return nil }
    if isFlag, words.last != "id" { return isAlwaysSet && rows >= Self.manyRows ? nil : unset }
    if Vocabulary.classifying.hasAny(of: words) || words.contains("by") {
      // A user's status may be a motto, and the state a part of the address.
      let isPersonal = type == .profile && column.place?.column == .state
      if isPersonal, !areCodes || set.allSatisfy({ $0.contains(" ") || $0.count == 2 && Int($0) == nil }) { return nil }
      if !areCodes { return isAlwaysSet ? nil : unset }
      return set.allSatisfy(Self.isOrdinary) ? nil : likelyPublic(type, or: unset)
    }
    guard areCodes, words.last != "id", !set.allSatisfy(Self.isOrdinary) else { return nil }
    if isAlwaysSet, counts.count == 1, rows >= Self.manyRows { return nil }
    let areDigits = set.allSatisfy { Int($0).map { (-9...9).contains($0) } ?? false }
    let repeats = counts.count < filled && (counts.count > 1 || filled < rows)
    return areDigits || repeats || set.contains(where: Self.isOrdinary) ? likelyPublic(type, or: unset) : nil
  }

  /// `spam_count`, `last_active` and a user's `private_key` hide nothing. `last_banned_at`, `takedown_url` and a post's
  /// `email_only` may.
  private static func measures(_ words: [String], _ type: EventType) -> Bool {
    if Vocabulary.counting.hasAny(of: words) { return true }
    if type == .profile, !words.contains("by"), Vocabulary.personal.hasAny(of: words) { return true }
    return !Vocabulary.hiding.hasAny(of: words) && Vocabulary.describing.hasAny(of: words)
  }

  private static func saysHidden(_ value: String, _ type: EventType) -> Bool {
    let words = Vocabulary.words(in: value)
    return Vocabulary.hiding.hasAny(of: words)
      || type != .profile && type != .follow && Vocabulary.closedAudiences.hasAny(of: words)
  }

  private static func isOrdinary(_ value: String) -> Bool {
    [Vocabulary.shownStates, Vocabulary.ordinaryKinds, Vocabulary.likes].contains { $0.has(value.lowercased()) }
  }

  private func likelyPublic(_ type: EventType, or unset: [String]) -> [String] {
    let ordinary = values.filter(Self.isOrdinary)
    guard ordinary.isEmpty else { return ordinary }
    return counts.count > 1 ? values.first { !Self.saysHidden($0, type) }.map { [$0] } ?? unset : unset
  }
}
