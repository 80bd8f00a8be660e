import Database
import Social
import Visibility

/// A position in the search results: a post's time, and then its place in the log. As text: `2-1750000000000-1204`.
public struct SearchPosition: Sendable, Hashable, Comparable, CustomStringConvertible {
  package var time: Int64
  package var offset: Int64
  package var partition: Int64

  package static let first = SearchPosition(time: latestTime, offset: .max, partition: .max)
  /// Later times count as this one, which is in the year 2109.
  package static let latestTime: Int64 = 1 << 42

  package init(time: Int64, offset: Int64, partition: Int64) { (self.time, self.offset, self.partition) = (time, offset, partition) }

  /// Nil if the text does not have the format of `description`. The first release had no time, and joined several
  /// positions with dots.
  public init?(_ text: String) {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { part in
      part.split(separator: "-", omittingEmptySubsequences: false).map { Int64($0) }
    }
    guard parts.allSatisfy({ (2...3).contains($0.count) && !$0.contains(nil) }),
      case let numbers = parts[0].compactMap(\.self), numbers[0] <= Int32.max
    else { return nil }
    self.init(
      time: numbers.count == 3 ? min(numbers[1], Self.latestTime) : 0, offset: numbers[numbers.count - 1],
      partition: numbers[0])
  }

  public var description: String { "\(partition)-\(time)-\(offset)" }

  public static func < (a: SearchPosition, b: SearchPosition) -> Bool {
    (a.time, a.offset, a.partition) < (b.time, b.offset, b.partition)
  }
}

/// What to find in an index.
package struct Search {
  /// A post must have all of them.
  package var phrases: [SearchExpression.Phrase]
  package var findsComments: Bool
  /// The author that one of the phrases requires.
  package var author: UserID?
  /// Older texts are left out. Unix milliseconds.
  package var since: Int64 = 0
}

package struct SearchHit: Comparable {
  package var position: SearchPosition
  package var post: PostFacts

  /// The row has the time, offset, user, id, `about` and text.
  package init?(_ row: some ResultRow, partition: Int64) {
    guard let id = row.entry(2) else { return nil }
    position = SearchPosition(time: row.integer(0), offset: row.integer(1), partition: partition)
    post = PostFacts(id, text: row.text(5), about: row.postID(4), stamp: id.id.milliseconds)
  }

  package static func < (a: SearchHit, b: SearchHit) -> Bool { a.position < b.position }
}

/// The matches of one search within its `SearchWindow`.
package struct SearchView {
  let rows: any SinkRows
  let search: Search

  package var author: UserID? { search.author }
  package var hasWords: Bool { search.findsComments }
  /// Where the next window begins. Nil if this one reaches the oldest text.
  package var nextWindow: SearchPosition? {
    search.since > 0 ? SearchPosition(time: search.since, offset: 0, partition: 0) : nil
  }

  /// At least the next `count` matches, unless the window has fewer.
  package func hits(before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
    try rows.hits(search, before: before, count: count)
  }

  /// Those who have ever locked their accounts, as far as the index has read. Deleted accounts count, too.
  package func everLocked(among users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    let sql = "SELECT 1 FROM ended WHERE user = ?1 AND kind = \(bond: .lock) UNION ALL SELECT 1 FROM gone WHERE user = ?1"
    return Set(try rows.own(sql, each: users, { [$0] }, read: { user, _ in user }))
  }
}

extension SocialReader {
  /// Nil if nothing can match the text.
  package func matches<Result: Sendable>(
    of text: String, before: SearchPosition?, _ body: (SearchView) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result? {
    let expression = SearchExpression(text)
    if expression.findsNothing { return nil }
    var search = Search(phrases: expression.phrases, findsComments: !expression.phrases.isEmpty)
    for author in expression.authors {
      let owner = author.hasPrefix("@") ? try user(withHandle: String(author.dropFirst())) : nil
      guard let user = owner ?? UserID(author) else { return nil }
      search.phrases.append(.init(terms: SearchDocument.term(ofAuthor: user)))
      search.author = user
    }
    return try store.read(.searchIndex) { rows throws(DatabaseError) in
      search.since = try SearchWindow.start(of: search, before: before ?? .first, in: rows)
      return try body(SearchView(rows: rows, search: search))
    }
  }
}
