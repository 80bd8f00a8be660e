import Database
import Language
import Social

/// A position in the search results. As text it is a partition and a place in its index, such as `2-1204`.
public struct SearchPosition: Sendable, Hashable, Comparable, CustomStringConvertible {
  var place: Int64
  var partition: Int32

  init(place: Int64, partition: Int32) { (self.place, self.partition) = (place, partition) }

  /// Nil if the text does not have the format of `description`. The first release joined several with dots.
  public init?(_ text: String) {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { part -> (Int64, Int32)? in
      let numbers = part.split(separator: "-", omittingEmptySubsequences: false)
      guard numbers.count == 2, let partition = Int32(numbers[0]), let place = Int64(numbers[1]) else { return nil }
      return (place, partition)
    }
    guard parts.allSatisfy({ $0 != nil }), let first = parts[0] else { return nil }
    (place, partition) = first
  }

  public var description: String { "\(partition)-\(place)" }

  public static func < (a: SearchPosition, b: SearchPosition) -> Bool { (a.place, a.partition) < (b.place, b.partition) }
}

private struct Hit: Comparable {
  var position: SearchPosition
  var offset: Int64
  var post: ShownPost

  static func < (a: Hit, b: Hit) -> Bool { a.position < b.position }
}

extension SocialReader {
  /// Posts and comments with all words of a text. Without words it finds all posts, and no comments. `limit` is at
  /// most 200.
  public func search(_ text: String, as viewer: UserID? = nil, limit: Int, before: SearchPosition? = nil)
    throws(DatabaseError) -> Page<ShownPost, SearchPosition>
  {
    let expression = SearchExpression(text)
    if expression.findsNothing { return Page() }
    var phrases = expression.phrases
    for author in expression.authors {
      let owner = author.hasPrefix("@") ? try user(withHandle: String(author.dropFirst())) : nil
      guard let user = owner ?? UserID(author) else { return Page() }
      phrases.append("\"\(SearchTables.term(ofAuthor: user))\"")
    }
    let match = phrases.joined(separator: " ")
    return try read(.searchIndex) { files throws(DatabaseError) in
      var hits = try Merge<Hit>(lists: files.count) { list, last throws(DatabaseError) in
        try Self.hits(
          in: files[list], match, findsComments: !expression.phrases.isEmpty, before: last?.position ?? before,
          count: last == nil ? limit + 1 : 500)
      }
      return try view(as: viewer) { view throws(DatabaseError) in
        try .filled(to: limit) { () throws(DatabaseError) in
          guard let hit = try hits.next() else { return nil }
          return (hit.position, try Self.shown(hit, view))
        }
      }
    }
  }

  /// If the timeline has passed a post and does not have it, the post was deleted. If it has not reached the post yet,
  /// the index has the text.
  private static func shown(_ hit: Hit, _ view: TimelineView) throws(DatabaseError) -> ShownPost? {
    if view.hides(hit.post) { return nil }
    if let post = try view.stored(hit.post.post) { return try view.counted(post) }
    return try view.hasPassed(hit.offset, of: hit.post.post.author) ? nil : view.counted(hit.post)
  }

  private static func hits(
    in file: ResultFile, _ match: String, findsComments: Bool, before: SearchPosition?, count: Int
  ) throws(DatabaseError) -> [Hit] {
    let rows = try file.statement(
      match.isEmpty
        ? "SELECT place, offset, user, id, about, text FROM doc WHERE place <= ?1 AND (?3 OR about IS NULL) ORDER BY place DESC LIMIT ?2"
        : """
        SELECT place, offset, user, id, about, text FROM search CROSS JOIN doc ON place = search.rowid
        WHERE search MATCH ?4 AND search.rowid <= ?1 AND (?3 OR about IS NULL) ORDER BY search.rowid DESC LIMIT ?2
        """)
    let partition = file.partition.partition
    rows.bind(1, before.map { partition < $0.partition ? $0.place : $0.place - 1 } ?? Int64.max)
    rows.bind(2, Int64(count))
    rows.bind(3, Int64(findsComments ? 1 : 0))
    if !match.isEmpty { rows.bind(4, match) }
    return try rows.all { row in
      guard let id = row.eventID(3) else { return nil }
      return Hit(
        position: SearchPosition(place: row.integer(0), partition: partition), offset: row.integer(1),
        post: ShownPost(post: PostID(author: row.user(2), id: id), text: row.text(5), about: row.postID(4)))
    }
  }
}
