import Database
import Social

/// A saved post, with the id of the event that saved it.
package struct Bookmark: Comparable {
  package var id: EventID
  package var post: PostID

  package static func < (a: Bookmark, b: Bookmark) -> Bool { a.id < b.id }
}

/// The look-ups for saved posts.
extension TimelineView {
  /// The condition on `id` keeps PostgreSQL from reading all bookmarks of a user to find that of one post.
  static let bookmarkIndex = """
    CREATE INDEX bond_bookmark ON bond(user, id) WHERE kind = \(bond: .bookmark) AND id IS NOT NULL;
    """

  /// A user's newest bookmarks before an event.
  package func bookmarks(of user: UserID, before: EventID, count: Int) throws(DatabaseError) -> [Bookmark] {
    let sql = """
      SELECT id, target FROM bond INDEXED BY bond_bookmark
      WHERE user = ?1 AND kind = \(bond: .bookmark) AND id IS NOT NULL AND id < ?2 ORDER BY id DESC LIMIT ?3
      """
    return try rows.own(sql, user, before, count) { row in
      guard let id = row.eventID(0), let post = row.postID(1) else { return nil }
      return Bookmark(id: id, post: post)
    }
  }
}

extension SocialReader {
  /// Those events of living users whose bonds have neither begun nor ended in the results.
  package func withUnknownBonds(among events: [Event]) throws(DatabaseError) -> [Event] {
    try view { view throws(DatabaseError) in
      let found = RelationRows()
      try view.rows.run([found.states(of: events.compactMap { Bond.of($0)?.bond })])
      let gone = try view.rows.gone(among: Set(events.map(\.user)))
      return events.filter { event in
        guard let bond = Bond.of(event)?.bond else { return false }
        return found.relations.bonds[bond] == nil && !gone.contains(event.user)
      }
    }
  }
}
