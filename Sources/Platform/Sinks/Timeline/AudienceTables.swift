import Database
import Primitives
import Social

/// The limits on replies, and what stays of a deleted account's lock. They are part of the timeline's results.
///
/// Locks and acceptances are bonds of the owner. So they are in the partition of the owner's posts, and no reader finds
/// a post without the lock or the removal that came before it.
struct AudienceTables {
  static let limits = ResultTable(
    "reply_limit", ["user": .user, "id": .id, "repliers": .text, "stamp": .number], key: "user, id")

  /// They are empty in an app without private accounts.
  static let indexes = """
    CREATE INDEX bond_lock ON bond(user) WHERE kind = \(bond: .lock);
    CREATE INDEX bond_accepted ON bond(target) WHERE kind = \(bond: .acceptance);
    CREATE INDEX ended_accepted ON ended(target) WHERE kind = \(bond: .acceptance);
    """

  private let setLimit: any RowWrite
  private let keepLock: any RowWrite

  /// Prepare these after the statements that change bonds.
  init(_ prepare: Prepare) throws(DatabaseError) {
    setLimit = try prepare(
      WriteSQL(
        given: "user bytea, id uuid, repliers text, stamp bigint",
        """
        INSERT INTO reply_limit AS l SELECT * FROM given WHERE TRUE ON CONFLICT (user, id)
        DO UPDATE SET repliers = excluded.repliers, stamp = excluded.stamp WHERE l.stamp <= excluded.stamp
        """))
    keepLock = try prepare(
      WriteSQL(
        given: "user bytea",
        """
        INSERT INTO barrier SELECT b.user, \(barrier: .lock), b.target, 0, 0 FROM given g CROSS JOIN bond b
        WHERE b.user = g.user AND b.kind = \(bond: .lock) ON CONFLICT DO NOTHING
        """))
  }

  func apply(_ change: Change) throws(DatabaseError) {
    if case .limitReplies(let post, let repliers) = change.event.action {
      setLimit.bind(keyOf: post)
      setLimit.bind(3, repliers.rawValue)
      setLimit.bind(4, change.stamp)
      try setLimit.run()
    }
    guard case .deleteAccount = change.event.action else { return }
    if flaw("the threads of a deleted private account open") { return }
    keepLock.bind(1, change.event.user)
    try keepLock.run()
  }
}
