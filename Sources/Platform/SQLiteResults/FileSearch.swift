import Database
import Sinks
import Social

/// Searches the index of one partition.
///
/// FTS5 reads a whole term or an indexed prefix lazily, the newest match first. Two things are unbounded:
/// - For any other prefix, it first merges all matches of all time. So such a prefix is expanded to the terms that
///   begin with it. If there are too many, its first letters select candidates.
/// - It evaluates `AND` or a phrase up to the next match, even beyond a range of row ids. So several terms are read in
///   chunks, each of which ends at a post that is made to match.
struct FileSearch {
  /// For each connection. Unlike the type `row`, `instance` returns a term without counting its matches.
  static let vocabulary = "CREATE VIRTUAL TABLE temp.vocabulary USING fts5vocab(main, search, instance)"

  /// The `prefix` option of the index.
  private static let indexedLengths = 2...3
  private static let maximumCompletions = 32
  private static let maximumSelectors = 16
  /// How many matches of the rarest selector the first chunk has, and the largest one.
  private static let chunkSizes: ClosedRange<Int64> = 256...16_384

  let file: ResultFile
  let search: Search
  let before: SearchPosition
  let count: Int

  private var partition: Int64 { Int64(file.partition.partition) }
  /// The first place after the cursor's millisecond.
  private var endPlace: Int64 { (before.time + 1) << SearchFile.placeBits }
  private var firstPlace: Int64 { min(search.since << SearchFile.placeBits, endPlace) }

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
    return try hitsInChunks(matching: whole + [Self.quoted(indexed) + " *"])
  }

  /// A selector is an FTS5 expression for one term of the search.
  private func hits(matching selectors: [String]) throws(DatabaseError) -> [SearchHit] {
    if selectors.count > 1 { return try hitsInChunks(matching: selectors) }
    return try read(selectors.first, in: firstPlace..<endPlace, limit: count, checksPhrases: false)
  }

  private func hitsInChunks(matching selectors: [String]) throws(DatabaseError) -> [SearchHit] {
    var hits: [SearchHit] = []
    var top = endPlace
    var size = Self.chunkSizes.lowerBound
    while hits.count < count, top > firstPlace {
      let (rarest, end) = try chunk(of: selectors, below: top, size: size)
      // FTS5 finds the newest match of all before it seeks to the chunk, so it needs a sentinel there, too.
      guard let newest = try file.posting(of: rarest, below: .max, skipping: 0) else { return hits }
      let sentinels = [newest, end ?? newest].map { Self.quoted(SearchDocument.term(ofAuthor: $0.author)) }
      let others = selectors.filter { $0 != rarest }.map { ([$0] + sentinels).joined(separator: " OR ") }
      let expression = ([rarest] + others).map { "(\($0))" }.joined(separator: " AND ")
      let bottom: Int64 = max(firstPlace, end.map { $0.place + 1 } ?? 0)
      hits += try read(expression, in: bottom..<top, limit: count - hits.count, checksPhrases: true)
      top = bottom
      size = min(4 * size, Self.chunkSizes.upperBound)
    }
    return hits
  }

  /// The selector whose next `size` matches reach back furthest, and its match after those, if it has one.
  private func chunk(of selectors: [String], below top: Int64, size: Int64) throws(DatabaseError)
    -> (rarest: String, end: Posting?)
  {
    var chunk: (rarest: String, end: Posting?) = (selectors[0], nil)
    for selector in selectors {
      guard let end = try file.posting(of: selector, below: top, skipping: size) else { return (selector, nil) }
      if end.place < chunk.end?.place ?? .max { chunk = (selector, end) }
    }
    return chunk
  }

  /// `checksPhrases`: whether the expression only selects candidates.
  private func read(_ expression: String?, in places: Range<Int64>, limit: Int, checksPhrases: Bool)
    throws(DatabaseError) -> [SearchHit]
  {
    let bits = SearchFile.placeBits
    let (source, place) =
      expression == nil
      ? ("doc WHERE", "place")
      : ("search CROSS JOIN doc ON place = search.rowid WHERE search MATCH ?7 AND", "search.rowid")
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
    while hits.count < limit, try rows.step() {
      if search.findsComments || rows.isNull(4), let hit = SearchHit(rows, partition: partition) { hits.append(hit) }
    }
    return hits
  }

  /// For FTS5 and JSON. Terms have no quotes or backslashes.
  fileprivate static func quoted(_ text: String) -> String { "\"\(text)\"" }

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

/// A post that a selector matches.
private struct Posting {
  var place: Int64
  var author: UserID
}

extension ResultFile {
  fileprivate func posting(of selector: String, below top: Int64, skipping skipped: Int64) throws(DatabaseError)
    -> Posting?
  {
    let row = try statement(
      """
      SELECT place, user FROM doc WHERE place = (
        SELECT rowid FROM search WHERE search MATCH ?1 AND rowid < ?2 ORDER BY rowid DESC LIMIT 1 OFFSET ?3)
      """)
    row.bind(1, selector)
    row.bind(2, top)
    row.bind(3, skipped)
    return try row.all { Posting(place: $0.integer(0), author: $0.user(1)) }.first
  }
}

extension FileRows {
  func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
    var hits: [SearchHit] = []
    var search = search
    for file in files {
      hits += try FileSearch(file: file, search: search, before: before ?? .first, count: count).hits()
      hits = Array(hits.sorted(by: >).prefix(count))
      if hits.count == count, let last = hits.last { search.since = last.position.time }
    }
    return hits
  }

  func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) throws(DatabaseError) -> Int64? {
    let top: Int64 = time << SearchFile.placeBits
    var place: Int64?
    switch reach {
    case .texts(let count): place = try sampledPlace(below: top, skipping: count / SearchFile.sampleInterval)
    case .author(let user):
      let term = FileSearch.quoted(SearchDocument.term(ofAuthor: user))
      for file in files where file.partition.partition == user.partition(of: file.partitions) {
        place = try file.posting(of: term, below: top, skipping: Int64(SearchWindow.authorTexts))?.place
      }
    }
    return place.map { $0 >> SearchFile.placeBits }
  }

  private func sampledPlace(below top: Int64, skipping skipped: Int) throws(DatabaseError) -> Int64? {
    let sql = """
      SELECT place FROM doc INDEXED BY doc_sample WHERE \(SearchFile.isSampled) AND place >= ?1 AND place < ?2
      ORDER BY place DESC LIMIT ?3
      """
    var places: [Int64] = []
    var found: Int64?
    for file in files {
      let rows = try file.statement(sql)
      rows.bind(1, found ?? 0)
      rows.bind(2, top)
      rows.bind(3, Int64(skipped + 1))
      places += try rows.all { $0.integer(0) }
      places.sort(by: >)
      found = places.dropFirst(skipped).first
    }
    return found
  }
}
