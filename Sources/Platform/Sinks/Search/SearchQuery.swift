import Database
import Social

/// Matching posts, the newest first.
public struct SearchPage: Sendable, Equatable {
  public struct Hit: Sendable, Equatable {
    public var post: PostID
    public var text: String
    public var partition: Int32
    public var offset: Int64
  }

  public var hits: [Hit]
  /// The start of the next page. Nil if there is none.
  public var next: SearchPosition?
}

/// A position in the search results. For each partition it has an offset; all posts from there on were already shown.
/// As text it is, for example, `0-118.2-1204`.
public struct SearchPosition: Sendable, Hashable, CustomStringConvertible {
  var offsets: [Int32: Int64] = [:]

  init(offsets: [Int32: Int64]) { self.offsets = offsets }

  /// Nil if the text does not have the format of `description`.
  public init?(_ text: String) {
    for part in text.split(separator: ".", omittingEmptySubsequences: false) {
      let numbers = part.split(separator: "-", omittingEmptySubsequences: false)
      guard numbers.count == 2, let partition = Int32(numbers[0]), let offset = Int64(numbers[1]) else { return nil }
      offsets[partition] = offset
    }
  }

  public var description: String {
    offsets.sorted { $0.key < $1.key }.map { "\($0.key)-\($0.value)" }.joined(separator: ".")
  }
}

extension SocialReader {
  /// An empty text finds all posts. `limit` is at most 200.
  public func search(_ text: String, limit: Int, before: SearchPosition? = nil) throws(DatabaseError) -> SearchPage {
    let expression = SearchExpression(text)
    if expression == .nothing { return SearchPage(hits: []) }
    let limit = min(max(1, limit), 200)
    return try read(.searchIndex) { files throws(DatabaseError) in
      var found: [[SearchPage.Hit]] = []
      for file in files { found.append(try Self.search(file, expression, limit + 1, before)) }
      return Self.merge(found, limit, before)
    } ?? SearchPage(hits: [])
  }

  private static func search(
    _ file: ResultFile, _ expression: SearchExpression, _ limit: Int, _ before: SearchPosition?
  ) throws(DatabaseError) -> [SearchPage.Hit] {
    let rows: Statement
    if case .match(let words) = expression {
      rows = try file.statement(
        """
        SELECT offset, doc.user, id, doc.text FROM search JOIN doc ON offset = search.rowid
        WHERE search MATCH ?3 AND search.rowid < ?1 ORDER BY search.rowid DESC LIMIT ?2
        """)
      rows.bind(3, words)
    } else {
      rows = try file.statement(
        "SELECT offset, user, id, text FROM doc WHERE offset < ?1 ORDER BY offset DESC LIMIT ?2")
    }
    rows.bind(1, before?.offsets[file.partition.partition] ?? .max)
    rows.bind(2, Int64(limit))
    var hits: [SearchPage.Hit] = []
    try rows.eachRow { () throws(DatabaseError) in
      guard let id = rows.eventID(2) else { return }
      hits.append(
        .init(
          post: PostID(author: rows.integer(1), id: id), text: rows.text(3), partition: file.partition.partition,
          offset: rows.integer(0)))
    }
    return hits
  }

  /// Merges the hits of all partitions by taking the newest next hit each time. Each partition keeps its own order. So
  /// a page ends at one offset in each partition, and the next page misses nothing, even if clocks were wrong.
  static func merge(_ found: [[SearchPage.Hit]], _ limit: Int, _ before: SearchPosition?) -> SearchPage {
    var places = [Int](repeating: 0, count: found.count)
    var hits: [SearchPage.Hit] = []
    var offsets = before?.offsets ?? [:]
    while true {
      let candidates = found.indices.filter { places[$0] < found[$0].count }
      guard let best = candidates.max(by: { found[$0][places[$0]].post < found[$1][places[$1]].post }) else {
        return SearchPage(hits: hits)
      }
      if hits.count == limit { return SearchPage(hits: hits, next: SearchPosition(offsets: offsets)) }
      let hit = found[best][places[best]]
      places[best] += 1
      offsets[hit.partition] = hit.offset
      hits.append(hit)
    }
  }
}
