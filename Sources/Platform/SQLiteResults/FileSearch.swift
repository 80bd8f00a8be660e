import Database
import Sinks
import Social

/// Searches the index of one partition, within a budget.
///
/// FTS5 reads a whole term or an indexed prefix lazily, the newest match first. Two things are unbounded:
/// - For any other prefix, it first merges all matches of all time. So such a prefix is expanded to the terms that
///   begin with it. If there are too many, its first letters select candidates.
/// - It evaluates `AND` or a phrase up to the next match, even beyond a range of row ids. So several terms are read in
///   windows, each of which ends at a post that is made to match.
struct FileSearch {
  /// For each connection. Unlike the type `row`, `instance` returns a term without counting its matches.
  static let vocabulary = "CREATE VIRTUAL TABLE temp.vocabulary USING fts5vocab(main, search, instance)"

  /// The `prefix` option of the index.
  private static let indexedLengths = 2...3
  private static let maximumCompletions = 32
  /// The most occurrences of a prefix that FTS5 may merge.
  private static let maximumMerged = 5000
  private static let maximumSelectors = 16
  /// The budget of a search without words, which finds only posts.
  private static let maximumSkippedComments = 5000
  /// The budget: how many matches of the rarest selector each window has.
  private static let windowSizes: [Int64] = [256, 1024, 2048, 2048]

  /// A post that a selector matches.
  private struct Posting {
    var place: Int64
    var position: SearchPosition
    var author: UserID
  }

  let file: ResultFile
  let search: Search
  let before: SearchPosition
  let count: Int

  private var partition: Int64 { Int64(file.partition.partition) }
  /// The places up to the end of the cursor's millisecond.
  private var allPlaces: Range<Int64> { 0..<((before.time + 1) << SearchFile.placeBits) }

  fileprivate func hits() throws(DatabaseError) -> [SearchHit] {
    var terms: [String] = []
    var prefix: String?
    for phrase in search.phrases {
      terms += phrase.terms.utf8.split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
      if phrase.isOpen { prefix = terms.popLast() }
    }
    let whole: [String] = terms.suffix(Self.maximumSelectors).map(Self.quoted)
    guard let prefix else { return try hits(matching: whole) }
    let merged = whole + [Self.quoted(prefix) + " *"]
    if Self.indexedLengths.contains(prefix.unicodeScalars.count) { return try hits(matching: merged) }
    if let completions = try completions(of: prefix) {
      if completions.isEmpty { return [] }
      return try hits(matching: whole + [completions.map(Self.quoted).joined(separator: " OR ")])
    }
    let indexed = String(String.UnicodeScalarView(prefix.unicodeScalars.prefix(Self.indexedLengths.upperBound)))
    let found = try hitsInWindows(matching: whole + [Self.quoted(indexed) + " *"])
    // The completions include private words, so their number alone must not shorten a page.
    guard found.contains(where: { $0.post == nil }), try isCheapToMerge(prefix) else { return found }
    return try hits(matching: merged)
  }

  /// A selector is an FTS5 expression for one term of the search.
  private func hits(matching selectors: [String]) throws(DatabaseError) -> [SearchHit] {
    if selectors.count > 1 { return try hitsInWindows(matching: selectors) }
    return try read(selectors.first, in: allPlaces, limit: count, checksPhrases: false)
  }

  private func hitsInWindows(matching selectors: [String]) throws(DatabaseError) -> [SearchHit] {
    var hits: [SearchHit] = []
    var top = allPlaces.upperBound
    var ends: [SearchPosition] = []
    for size in Self.windowSizes {
      // The cursor's own millisecond does not count toward the budget, so the cursor always advances.
      let (rarest, end) = try window(of: selectors, below: min(top, before.time << SearchFile.placeBits), size: size)
      // FTS5 finds the newest match of all before it seeks to the window, so it needs a sentinel there, too.
      guard let newest = try posting(of: rarest, below: .max, skipping: 0) else { return hits }
      let sentinels = [newest, end ?? newest].map { Self.quoted(SearchDocument.term(ofAuthor: $0.author)) }
      let others = selectors.filter { $0 != rarest }.map { ([$0] + sentinels).joined(separator: " OR ") }
      let expression = ([rarest] + others).map { "(\($0))" }.joined(separator: " AND ")
      let bottom: Int64 = end.map { $0.place + 1 } ?? 0
      hits += try read(expression, in: bottom..<top, limit: count - hits.count, checksPhrases: true)
      guard hits.count < count, let end else { return hits }
      top = bottom
      ends.append(end.position)
    }
    return hits + [SearchHit(budgetEndingAt: ends[ends.count - 1].roundedUp(atMost: ends[ends.count - 2]))]
  }

  /// The selector whose next `size` matches reach back furthest, and its match after those, if it has one.
  private func window(of selectors: [String], below top: Int64, size: Int64) throws(DatabaseError)
    -> (rarest: String, end: Posting?)
  {
    var window: (rarest: String, end: Posting?) = (selectors[0], nil)
    for selector in selectors {
      guard let end = try posting(of: selector, below: top, skipping: size) else { return (selector, nil) }
      if end.place < window.end?.place ?? .max { window = (selector, end) }
    }
    return window
  }

  private func posting(of selector: String, below top: Int64, skipping skipped: Int64) throws(DatabaseError)
    -> Posting?
  {
    let row = try file.statement(
      """
      SELECT place, offset, user FROM doc_row WHERE place = (
        SELECT rowid FROM search WHERE search MATCH ?1 AND rowid < ?2 ORDER BY rowid DESC LIMIT 1 OFFSET ?3)
      """)
    defer { row.reset() }
    row.bind(1, selector)
    row.bind(2, top)
    row.bind(3, skipped)
    guard try row.step() else { return nil }
    let place = row.integer(0)
    let position = SearchPosition(time: place >> SearchFile.placeBits, offset: row.integer(1), partition: partition)
    return Posting(place: place, position: position, author: row.user(2))
  }

  /// `checksPhrases`: whether the expression only selects candidates.
  private func read(_ expression: String?, in places: Range<Int64>, limit: Int, checksPhrases: Bool)
    throws(DatabaseError) -> [SearchHit]
  {
    let bits = SearchFile.placeBits
    let (source, place) =
      expression == nil
      ? ("doc_row WHERE", "place")
      : ("search CROSS JOIN doc_row ON place = search.rowid WHERE search MATCH ?7 AND", "search.rowid")
    let check = "AND NOT EXISTS (SELECT 1 FROM json_each(?8) WHERE NOT instr(' ' || search.terms || ' ', value))"
    // Within a millisecond, places have the order of the offsets.
    let rows = try file.statement(
      """
      SELECT place >> \(bits), offset, user, id, about, text FROM \(source) \(place) >= ?5 AND \(place) < ?6
        AND (place >> \(bits), offset, ?4) < (?1, ?2, ?3) \(checksPhrases ? check : "")
      ORDER BY \(place) DESC
      """)
    defer { rows.reset() }
    let numbers: [Int64] = [
      before.time, before.offset, before.partition, partition, places.lowerBound, places.upperBound,
    ]
    for (index, number) in numbers.enumerated() { rows.bind(Int32(index) + 1, number) }
    if let expression { rows.bind(7, expression) }
    if checksPhrases {
      let substrings = search.phrases.map { Self.quoted(" " + $0.terms + ($0.isOpen ? "" : " ")) }
      rows.bind(8, "[" + substrings.joined(separator: ",") + "]")
    }
    var hits: [SearchHit] = []
    var skipped = 0
    var halfway = before
    while hits.count < limit, try rows.step() {
      if search.findsComments || rows.isNull(4) {
        if let hit = SearchHit(rows, partition: partition) { hits.append(hit) }
        continue
      }
      skipped += 1
      let position = SearchPosition(time: rows.integer(0), offset: rows.integer(1), partition: partition)
      if skipped == Self.maximumSkippedComments / 2 { halfway = position }
      if skipped == Self.maximumSkippedComments {
        return hits + [SearchHit(budgetEndingAt: position.roundedUp(atMost: halfway))]
      }
    }
    return hits
  }

  /// For FTS5 and JSON. Terms have no quotes or backslashes.
  private static func quoted(_ text: String) -> String { "\"\(text)\"" }

  private func isCheapToMerge(_ prefix: String) throws(DatabaseError) -> Bool {
    let excess = try file.statement(
      "SELECT 1 FROM temp.vocabulary WHERE term >= ?1 AND term <= ?2 LIMIT 1 OFFSET \(Self.maximumMerged)")
    defer { excess.reset() }
    excess.bind(1, prefix)
    excess.bind(2, prefix + "\u{10ffff}")
    return try !excess.step()
  }

  /// The terms that begin with a prefix. Nil if there are too many.
  private func completions(of prefix: String) throws(DatabaseError) -> [String]? {
    let next = try file.statement("SELECT term FROM temp.vocabulary WHERE term >= ? LIMIT 1")
    var terms: [String] = []
    while terms.count <= Self.maximumCompletions {
      // An exclamation mark sorts before every character of a term.
      let start: String = terms.last.map { $0 + "!" } ?? prefix
      next.bind(1, start)
      let found: [String] = try next.all { $0.text(0) }
      guard let term = found.first, term.utf8.starts(with: prefix.utf8) else { return terms }
      terms.append(term)
    }
    return nil
  }
}

extension FileRows {
  func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
    var hits: [SearchHit] = []
    for file in files {
      hits += try FileSearch(file: file, search: search, before: before ?? .first, count: count).hits()
    }
    return hits
  }
}
