import Database
import Social

/// The rows of `barrier` that depend on whether an account was private when an event arrived.
///
/// - `lockStart`: when the last lock of a public account began, if it was imported or keeps the followers. `until` is 1
///   in the second case.
/// - `privateDeletion`: a post that was deleted while its account was private.
/// - `privateTakedown`: the same for a takedown. It has no effect while the post is restored.
/// - `privatePeriod`: from a lock to its repetition, or to the arrival of its unlock. See `PrivatePast`.
struct LockHistory {
  static let periodIndex = "CREATE INDEX barrier_private ON barrier(user) WHERE kind = \(barrier: .privatePeriod);"

  private let keepPeriod: any RowWrite
  private let clearStart: any RowWrite
  private let setStart: any RowWrite
  private let keepPrivate: any RowWrite
  private let keepTakedownPrivate: any RowWrite

  /// A condition in SQL.
  static func isLocked(_ user: String) -> String {
    "EXISTS (SELECT 1 FROM bond l INDEXED BY bond_lock WHERE l.user = \(user) AND l.kind = \(bond: .lock))"
  }

  /// Prepare these before the statements that change bonds and record deletions.
  init(_ prepare: Prepare) throws(DatabaseError) {
    keepPeriod = try prepare(
      WriteSQL(
        given: "user bytea, stamp bigint, until bigint, unlocks bigint",
        """
        INSERT INTO barrier SELECT b.user, \(barrier: .privatePeriod), b.target, coalesce((
          SELECT s.since FROM barrier s WHERE s.user = g.user AND s.kind = \(barrier: .lockStart) AND s.until = 0
          AND s.since > g.stamp AND g.unlocks = 1), b.stamp), g.until
        FROM given g CROSS JOIN bond b
        WHERE b.user = g.user AND b.kind = \(bond: .lock) AND b.stamp < g.stamp + g.unlocks ON CONFLICT DO NOTHING
        """))
    clearStart = try prepare(
      WriteSQL(
        sqlite: "DELETE FROM barrier WHERE user = ?1 AND kind = \(barrier: .lockStart) AND NOT \(Self.isLocked("?1"))",
        columns: "user bytea",
        postgres: """
          DELETE FROM barrier s USING given g
          WHERE s.user = g.user AND s.kind = \(barrier: .lockStart) AND NOT \(Self.isLocked("g.user"))
          """))
    setStart = try prepare(
      WriteSQL(
        given: "user bytea, since bigint, keeps bigint",
        """
        INSERT INTO barrier SELECT g.user, \(barrier: .lockStart), g.user, g.since, g.keeps FROM given g
        WHERE NOT \(Self.isLocked("g.user")) ON CONFLICT DO NOTHING
        """))
    keepTakedownPrivate = try prepare(
      WriteSQL(
        given: "user bytea, target bytea",
        """
        INSERT INTO barrier SELECT g.user, \(barrier: .privateTakedown), g.target, 0, 0 FROM given g
        WHERE \(Self.isLocked("g.user")) ON CONFLICT DO NOTHING
        """))
    keepPrivate = try prepare(
      WriteSQL(
        given: "user bytea, target bytea",
        """
        INSERT INTO barrier SELECT g.user, \(barrier: .privateDeletion), g.target, 0, 0 FROM given g
        WHERE \(Self.isLocked("g.user")) AND NOT EXISTS (
          SELECT 1 FROM barrier d WHERE d.user = g.user AND d.kind = \(barrier: .post) AND d.target = g.target)
        ON CONFLICT DO NOTHING
        """))
  }

  /// Call it before the event changes the other tables.
  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .delete(let post):
      keepPrivate.bind(1, post.author)
      keepPrivate.bind(2, post)
      try keepPrivate.run()
    case .rule(let ruling) where ruling.kind == .impose:
      guard let post = ruling.target.post else { return }
      keepTakedownPrivate.bind(1, post.author)
      keepTakedownPrivate.bind(2, post)
      try keepTakedownPrivate.run()
    case .unlock: try endPeriod(change, at: max(change.stamp, change.arrival))
    case .lock:
      try endPeriod(change, at: change.stamp)
      clearStart.bind(1, change.event.user)
      try clearStart.run()
      guard change.event.isImported || change.event.keepsFollowers else { return }
      setStart.bind(1, change.event.user)
      setStart.bind(2, change.event.isImported ? change.arrival : change.stamp)
      setStart.bind(3, Int64(change.event.keepsFollowers ? 1 : 0))
      try setStart.run()
    default: break
    }
  }

  /// Does nothing unless the event replaces or ends a lock.
  private func endPeriod(_ change: Change, at time: Int64) throws(DatabaseError) {
    keepPeriod.bind(1, change.event.user)
    keepPeriod.bind(2, change.stamp)
    keepPeriod.bind(3, time)
    keepPeriod.bind(4, Int64(change.event.type == .unlock ? 1 : 0))
    try keepPeriod.run()
  }
}
