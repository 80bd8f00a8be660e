import Database
import Social

/// A position in the search results: a post's time, and then its place in the log. As text: `2-1750000000000-1204`.
public struct SearchPosition: Sendable, Hashable, Comparable, CustomStringConvertible {
  var time: Int64
  var offset: Int64
  var partition: Int64

  static let first = SearchPosition(time: latestTime, offset: .max, partition: .max)
  /// Later times count as this one, which is in the year 2109.
  static let latestTime: Int64 = 1 << 42

  init(time: Int64, offset: Int64, partition: Int64) { (self.time, self.offset, self.partition) = (time, offset, partition) }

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
struct Search {
  /// A post must have all of them.
  var phrases: [SearchExpression.Phrase]
  var findsComments: Bool
}

struct SearchHit: Comparable {
  var position: SearchPosition
  var post: ShownPost

  /// The row has the time, offset, user, id, `about` and text.
  init?(_ row: some Row, partition: Int64) {
    guard let id = row.entry(2) else { return nil }
    position = SearchPosition(time: row.integer(0), offset: row.integer(1), partition: partition)
    post = ShownPost(post: id, text: row.text(5), about: row.postID(4))
  }

  static func < (a: SearchHit, b: SearchHit) -> Bool { a.position < b.position }
}

extension SocialReader {
  /// Posts and comments with all words of a text. Without words it finds all posts, and no comments. `limit` is at
  /// most 200.
  public func search(_ text: String, as viewer: UserID? = nil, limit: Int, before: SearchPosition? = nil)
    throws(DatabaseError) -> Page<ShownPost, SearchPosition>
  {
    let expression = SearchExpression(text)
    if expression.findsNothing { return Page() }
    var search = Search(phrases: expression.phrases, findsComments: !expression.phrases.isEmpty)
    for author in expression.authors {
      let owner = author.hasPrefix("@") ? try user(withHandle: String(author.dropFirst())) : nil
      guard let user = owner ?? UserID(author) else { return Page() }
      search.phrases.append(.init(terms: SearchDocument.term(ofAuthor: user)))
    }
    return try store.read(.searchIndex) { rows throws(DatabaseError) in
      let list = Merge<SearchHit>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try rows.hits(search, before: last?.position ?? before, count: count)
      }
      return try view(as: viewer) { view throws(DatabaseError) in
        try view.counted(
          .filled(to: limit, from: list, position: \.position) { hits throws(DatabaseError) in try view.visible(hits) })
      }
    }
  }
}

extension TimelineView {
  /// If the timeline has passed a post and does not have it, the post was deleted. If it has not reached the post yet,
  /// the index has the text.
  fileprivate func visible(_ hits: [SearchHit]) throws(DatabaseError) -> [ShownPost?] {
    let (posts, progress) = try storedWithProgress(hits.filter { !hides($0.post) }.map(\.post.post))
    return hits.map { hit in
      if hides(hit.post) { return nil }
      return posts[hit.post.post] ?? (hit.position.offset < progress[hit.post.post.author]?.next ?? 0 ? nil : hit.post)
    }
  }
}
