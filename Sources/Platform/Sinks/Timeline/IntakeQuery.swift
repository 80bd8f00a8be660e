import Database
import Social

/// What a gateway asks before it writes an event.
extension SocialReader {
  /// Adds the id of every share to a summary, in little memory.
  public func reduceShares<Summary: Sendable>(into initial: Summary, _ add: (inout Summary, PostID) -> Void)
    throws(DatabaseError) -> Summary
  {
    try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan("SELECT user, id FROM post INDEXED BY post_share WHERE kind = 3") { row in
        if let share = row.entry(0) { add(&summary, share) }
      }
      return summary
    }
  }

  /// Those of the events that the timeline has applied, for as long as they may be retried.
  public func applied(_ ids: [EventID]) throws(DatabaseError) -> Set<EventID> {
    guard !ids.isEmpty else { return [] }
    return try view { view throws(DatabaseError) in
      if place.database == nil {
        return Set(try view.rows.all("SELECT 1 FROM seen WHERE id = ?1", each: ids, { [$0] }, read: { id, _ in id }))
      }
      // A row of `SeenIDs` has the ids of a part of a second, under a key that is not above them.
      let found = try view.rows.all(
        "SELECT 1 FROM seen WHERE key BETWEEN ?1 AND ?2 AND position(uuid_send(?2) IN ids) > 0", each: ids,
        { [EventID(atLeast: $0.milliseconds - 1000), $0] }, read: { id, _ in id })
      return Set(found)
    }
  }
}
