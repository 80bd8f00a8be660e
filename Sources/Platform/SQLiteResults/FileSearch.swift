import Database
import Sinks
import Social

/// Searches the index of one partition.
///
/// FTS5 reads a whole term or an indexed prefix lazily, the newest match first. For any other prefix, it first merges
/// all matches of all time. So such a prefix is expanded to the terms that begin with it. If there are too many, its
/// first letters select candidates, within a budget.
struct FileSearch {
  /// For each connection. Unlike the type `row`, `instance` returns a term without counting its matches.
  static let vocabulary = "CREATE VIRTUAL TABLE temp.vocabulary USING fts5vocab(main, search, instance)"

  /// The `prefix` option of the index.
  private static let indexedLengths = 2...3
  private static let maximumCompletions = 32
  private static let maximumCandidates = 5000

  private struct Plan {
    /// FTS5 expressions that must all match.
    var expressions: [String] = []
    /// What the terms of a candidate must contain. Nil if all candidates match.
    var substring: String?
  }

  let file: ResultFile

  fileprivate func hits(_ search: Search, before: SearchPosition, count: Int) throws(DatabaseError) -> [SearchHit] {
    guard let plan = try plan(for: search) else { return [] }
    let bits = SearchFile.placeBits
    let (source, place) =
      plan.expressions.isEmpty
      ? ("doc_row WHERE", "place")
      : ("search CROSS JOIN doc_row ON place = search.rowid WHERE search MATCH ?7 AND", "search.rowid")
    let isMatch = plan.substring == nil ? "1" : "instr(' ' || search.terms, ?6)"
    // Within a millisecond, places have the order of the offsets.
    let rows = try file.statement(
      """
      SELECT place >> \(bits), offset, user, id, about, text, \(isMatch) FROM \(source) \(place) < (?1 + 1) << \(bits)
        AND (place >> \(bits), offset, ?4) < (?1, ?2, ?3) AND (?5 OR about IS NULL) ORDER BY \(place) DESC
      """)
    defer { rows.reset() }
    let partition = Int64(file.partition.partition)
    let numbers: [Int64] = [before.time, before.offset, before.partition, partition, search.findsComments ? 1 : 0]
    for (index, number) in numbers.enumerated() { rows.bind(Int32(index) + 1, number) }
    if let substring = plan.substring { rows.bind(6, substring) }
    if !plan.expressions.isEmpty { rows.bind(7, plan.expressions.joined(separator: " AND ")) }

    var hits: [SearchHit] = []
    var candidates = 0
    while hits.count < count, try rows.step() {
      if rows.integer(6) > 0, let hit = SearchHit(rows, partition: partition) { hits.append(hit) }
      candidates += 1
      if candidates == Self.maximumCandidates {
        let position = SearchPosition(time: rows.integer(0), offset: rows.integer(1), partition: partition)
        return hits + [SearchHit(budgetEndingAt: position)]
      }
    }
    return hits
  }

  /// Nil if nothing can match.
  private func plan(for search: Search) throws(DatabaseError) -> Plan? {
    var plan = Plan()
    for phrase in search.phrases {
      let scalars = phrase.terms.unicodeScalars
      let length = scalars.reversed().prefix(while: { $0 != " " }).count
      guard phrase.isOpen, !Self.indexedLengths.contains(length) else {
        plan.expressions.append("\"\(phrase.terms)\"" + (phrase.isOpen ? " *" : ""))
        continue
      }
      let leading = String(String.UnicodeScalarView(scalars.dropLast(length)))
      let prefix = String(String.UnicodeScalarView(scalars.suffix(length)))
      if let terms = try completions(of: prefix) {
        if terms.isEmpty { return nil }
        let alternatives = terms.map { "\"\(leading)\($0)\"" }.joined(separator: " OR ")
        plan.expressions.append("(\(alternatives))")
      } else {
        let indexed = String(String.UnicodeScalarView(prefix.unicodeScalars.prefix(Self.indexedLengths.upperBound)))
        plan.expressions.append("\"\(leading)\(indexed)\" *")
        plan.substring = " " + phrase.terms
      }
    }
    return plan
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
    for file in files { hits += try FileSearch(file: file).hits(search, before: before ?? .first, count: count) }
    return hits
  }
}
