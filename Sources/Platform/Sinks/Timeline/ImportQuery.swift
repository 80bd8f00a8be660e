import Database
import Social
import Visibility

/// What an import asks, so that it need not trust its own memory.
extension SocialReader {
  /// Calls `take` with every `suspend` and `unsuspend` of a living user that an import has written.
  package func eachImportedRuling(_ take: (Event) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in
      let sql = """
        SELECT user, id, verb, reason, moderator FROM ruling r
        WHERE kind = \(target: .user) AND NOT EXISTS (SELECT 1 FROM gone g WHERE g.user = r.user)
        """
      try view.rows.scan(sql) { row in
        guard row.user(4) == Ruling.importer, let id = row.eventID(1),
          let kind = CaseTables.verbs.dropFirst(Int(row.integer(2))).first, kind == .impose || kind == .lift
        else { return }
        var event = Event(id: id, Ruling(kind, .user(row.user(0)), by: Ruling.importer, reason: row.text(3)))
        event.isImported = true
        take(event)
      }
    }
  }

  /// Calls `take` with every locked account, and the id of its `lock`.
  package func eachLock(_ take: ((user: UserID, id: EventID)) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in
      try view.rows.scan("SELECT user, id FROM bond INDEXED BY bond_lock WHERE kind = \(bond: .lock)") { row in
        if let id = row.eventID(1) { take((row.user(0), id)) }
      }
    }
  }

  /// Calls `take` with every `accept_follower` that is in effect.
  package func eachAcceptance(_ take: (Event) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in
      try view.rows.scan("SELECT user, id, target FROM bond WHERE kind = \(bond: .acceptance)") { row in
        if let id = row.eventID(1) { take(Event(id: id, user: row.user(0), .acceptFollower(row.user(2)))) }
      }
    }
  }

  /// Calls `take` with every post, comment and share that has no id of the app.
  package func eachPostWithoutAppID(_ take: (PostID) -> Void) throws(DatabaseError) {
    try view { view throws(DatabaseError) in
      try view.rows.scan("SELECT user, id FROM post WHERE app_id IS NULL") { $0.entry(0).map(take) }
    }
  }

  /// An import's own `unlock` has the stamp 0.
  package func isUnlockedByOwner(_ user: UserID) throws(DatabaseError) -> Bool {
    try view { view throws(DatabaseError) in
      guard let lock = try view.lockHistories(of: [user]).locks[user] else { return false }
      return !lock.holds && lock.stamp > 0
    }
  }

  /// The stored posts among these, whoever may see them.
  package func contents(of posts: [PostID]) throws(DatabaseError)
    -> [PostID: (text: String, attachments: String?, edited: Int64?)]
  {
    try view { view throws(DatabaseError) in
      var found: [PostID: (text: String, attachments: String?, edited: Int64?)] = [:]
      let sql = "SELECT text, attachments, edited FROM post WHERE user = ?1 AND id = ?2"
      try view.rows.lookUp(sql, posts.map { [$0.author, $0.id] }, isOwn: true) { place, row in
        found[posts[place]] = (row.text(0), row.optionalText(1), row.optionalInteger(2))
      }
      return found
    }
  }
}
