import Database
import Social

/// When users have replaced or removed a name, a picture or a biography. The log has the old one until it is erased,
/// and an event alone does not tell whether there was one. The table is part of the timeline's results.
struct ReplacementTable {
  static let table = ResultTable("replacement", ["user": .user, "id": .id, "arrival": .number], key: "user, id")

  private let insert: any RowWrite

  /// Prepare this before the statement that changes profiles.
  init(_ prepare: Prepare) throws(DatabaseError) {
    insert = try prepare(
      WriteSQL(
        given: "user bytea, id uuid, arrival bigint, part text, stamp bigint",
        """
        INSERT INTO replacement SELECT g.user, g.id, g.arrival FROM given g CROSS JOIN profile p
        WHERE p.user = g.user AND p.part = g.part AND p.stamp < g.stamp ON CONFLICT DO NOTHING
        """))
  }

  /// Call it before the event changes the profile.
  func apply(_ change: Change) throws(DatabaseError) {
    guard case .profile(let parts) = change.event.action else { return }
    for part in parts.keys where part != .handle {
      insert.bind(keyOf: change.event.postID)
      insert.bind(3, change.arrival)
      insert.bind(4, part.rawValue)
      // An import may be repeated, and replaces nothing then.
      insert.bind(5, change.event.isImported ? change.stamp : Int64.max)
      try insert.run()
    }
  }
}

extension SocialReader {
  /// When a part of a profile was first replaced since a time. Nil if none was.
  package func firstReplacement(since time: Int64) throws(DatabaseError) -> Int64? {
    try view { view throws(DatabaseError) in
      let sql = "SELECT arrival FROM replacement WHERE arrival >= ?1 ORDER BY arrival LIMIT 1"
      return try view.rows.all(sql, time) { $0.integer(0) }.min()
    }
  }
}
