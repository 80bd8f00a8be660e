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
}
