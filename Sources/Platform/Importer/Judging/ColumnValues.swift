import Social

/// The values of a column that the import does not understand, in the rows of one type that it would publish.
///
/// Apps hide a row with a flag, a code, or a time that only some rows have. Texts, counts and ids hide nothing.
struct ColumnValues {
  /// A column with more distinct values is not an enumeration.
  private static let mostCodes = 16
  /// If so many rows all have the same flag, it is not what hides some of them.
  private static let manyRows = 20

  /// The first distinct values.
  private var counts: [String: Int] = [:]
  private var hasMore = false
  private var hasNegative = false
  private var falses = 0
  private(set) var filled = 0

  mutating func add(_ value: String) {
    guard !Vocabulary.isEmpty(value) else { return }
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

  /// The number of rows that `--public` with these values would keep, as far as it is known.
  func count(of offer: [String], rows: Int) -> Int {
    let rule = ImportOptions.PublicValues(column: "", values: offer)
    let set =
      offer.contains("*") ? filled - falses : setValues.filter(rule.contains).reduce(0) { $0 + (counts[$1] ?? 0) }
    return set + (offer.contains("NULL") ? rows - filled : 0) + (rule.contains("false") ? falses : 0)
  }

  /// If the column may hide rows, the lists of values that may mean public, the likeliest first. Empty if it is harmless.
  func offers(_ column: FileColumn, _ type: EventType, rows: Int) -> [[String]] {
    let name = ColumnName(column.name)
    if type == .like, tellsReactionsApart(column, name) { return likes(name, rows: rows) }
    switch name.sense(of: column, type) {
    case .harmless: return []
    case .hides: return filled > falses ? [unset(rows: rows)] : []
    case .shows:
      let shown = setValues.filter { Vocabulary.isShown($0) || Mark.isTime($0) }
      if filled - falses >= rows, shown.count == setValues.count { return [] }
      return [shown.isEmpty || shown.contains(where: Mark.isTime) ? ["*"] : shown]
    case .unknown:
      guard let guess = guess(column, name.words, type, rows: rows) else { return [] }
      let isSure = setValues.contains { Self.isOrdinary($0) || Self.saysHidden($0, type) }
      return isSure ? [guess] : withRival(guess, rows: rows)
    }
  }

  /// For a column that says in which table an id is: the value that means `type`. Nil if nothing points to another table.
  func table(of type: EventType) -> String? {
    func meaning(_ value: String) -> EventType? { Vocabulary.words(in: value).last.flatMap(Draft.type) }
    guard counts.count > 1 || values.contains(where: { meaning($0) ?? type != type }) else { return nil }
    return values.first { meaning($0) == type } ?? values.first { meaning($0) == nil } ?? type.rowName
  }

  var isFlag: Bool {
    setValues.allSatisfy { Vocabulary.isTrue($0) || $0.lowercased() == "x" || Vocabulary.looksLikeTime($0) }
  }

  private func unset(rows: Int) -> [String] {
    values.filter(Vocabulary.isFalse) + (filled < rows || falses == 0 ? ["NULL"] : [])
  }

  /// A guess rests only on frequency, because most rows are usually public.
  private func withRival(_ guess: [String], rows: Int) -> [[String]] {
    let others = values.filter { !guess.contains($0) }
    let isAny = hasMore || others.contains(where: Vocabulary.looksLikeTime)
    let rival = guess == unset(rows: rows) && isAny ? ["*"] : Array(others.prefix(1))
    let kept = count(of: guess, rows: rows)
    let keptByRival = count(of: rival, rows: rows)
    if keptByRival > kept { return kept == 0 ? [rival] : [rival, guess] }
    return isFlag && keptByRival > 0 ? [guess, rival] : [guess]
  }

  private func tellsReactionsApart(_ column: FileColumn, _ name: ColumnName) -> Bool {
    if hasNegative || filled > 0 && Vocabulary.voting.hasAny(of: name.words.suffix(1)) { return true }
    guard filled > 0, !hasMore else { return false }
    // Unlike the id of a row, that of a kind of reaction has few values.
    return column.key.wholeMatch(of: /(reaction|emoji|rating)(id|key|name|code|number|url)|voteflag/) != nil
      || column.key == "voteid" && counts.count < filled
      || counts.count > 1 && values.contains { Vocabulary.likes.has($0.lowercased()) }
  }

  private func likes(_ name: ColumnName, rows: Int) -> [[String]] {
    if name.negates(Vocabulary.voting) || Vocabulary.disliking.hasAny(of: name.words), isFlag {
      return filled > falses ? [unset(rows: rows)] : []
    }
    let likes = values.filter { Vocabulary.isTrue($0) || Vocabulary.likes.has($0.lowercased()) }
    if likes.count == counts.count, filled - falses >= rows { return [] }
    let isSure = hasNegative || isFlag || likes.contains { Int($0) == nil }
    let guess = likes.isEmpty ? ["1"] : likes
    return isSure ? [guess] : withRival(guess, rows: rows)
  }

  /// For a name that says little: the values that most likely mean public. Nil if the column is harmless.
  private func guess(_ column: FileColumn, _ words: [String], _ type: EventType, rows: Int) -> [String]? {
    let (set, unset, isAlwaysSet) = (setValues, unset(rows: rows), filled - falses >= rows)
    // With `--type`, the column `type` may still tell likes from other reactions, or posts from messages.
    let isOneKind =
      isAlwaysSet && counts.count == 1 || set.allSatisfy { Self.isOrdinary($0) || Draft.type(named: $0) != nil }
    let isHarmless =
      Vocabulary.isHarmless(words) || column.key == "column1"
      || column.place?.column == .type && (type == .profile || isOneKind && falses == 0)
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
