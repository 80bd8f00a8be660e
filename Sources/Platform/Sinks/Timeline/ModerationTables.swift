import Database
import Primitives
import Social

/// Takedowns, suspensions, and what these hide. The tables are part of the timeline's results.
///
/// A sanction removes no row, so it can be undone. `withheld` repeats the reactions that sanctions hide, and readers
/// subtract them from the counts in `tally`. A sanction is in the same partition as these reactions.
package struct ModerationTables {
  /// Do not change these numbers, because they are stored in the tables.
  enum TargetKind: Int64 {
    case post = 1
    case user

    init(_ target: Bond.Target) { self = target.post == nil ? .user : .post }
  }

  /// The `id` of the moderators' suspension in `sanction`, and of a like or follow in `withheld`.
  static let noID = EventID(atLeast: 0)
  /// The `id` of an import's suspension in `sanction`.
  private static let importID = EventID(atLeast: 1)

  /// `sanction` has the newest decision about each `Sanction`, also one
  /// that has lifted it.
  static let all: [ResultTable] = [
    CaseTables.reports, CaseTables.rulings,
    ResultTable(
      "sanction", ["user": .user, "kind": .kind, "id": .id, "stamp": .number, "holds": .number], key: "user, kind, id"),
    ResultTable(
      "withheld",
      [
        "user": .user, "id": .id, "kind": .kind,
        "target": .target(userKinds: [TimelineTables.TallyKind.followers.rawValue]),
      ],
      key: "user, id, kind, target"),
  ]

  /// The suspensions that hold and have an end.
  static let expiries = ResultTable("expiry", ["user": .user, "stamp": .number, "until": .number], key: "user")

  static let indexes = """
    CREATE INDEX report_id ON report(id);
    CREATE INDEX report_target ON report(target, id);
    CREATE INDEX ruling_id ON ruling(id);
    CREATE INDEX withheld_target ON withheld(target, kind, user);
    """

  /// The column `id` of a row of `sanction`.
  static func id(of sanction: Sanction) -> EventID {
    sanction.target.post?.id ?? (sanction.source == .imports ? importID : noID)
  }

  /// The ids of all rows of a post or an account in `sanction`.
  static func ids(of target: Bond.Target) -> ClosedRange<EventID> {
    target.post.map { $0.id...$0.id } ?? noID...importID
  }

  /// A condition in SQL.
  static func isSuspended(_ user: String) -> String {
    "EXISTS (SELECT 1 FROM sanction s WHERE s.user = \(user) AND s.kind = \(target: .user) AND s.holds = 1)"
  }

  static func isTakenDown(_ user: String, _ id: String) -> String {
    "EXISTS (SELECT 1 FROM sanction s WHERE s.user = \(user) AND s.kind = \(target: .post) AND s.id = \(id) AND s.holds = 1)"
  }

  private let setSanction: any RowWrite
  private let clearExpiry: any RowWrite
  private let extendExpiry: any RowWrite
  private let setExpiry: any RowWrite
  private let releaseBond: any RowWrite
  private let releasePost: any RowWrite
  private let releaseAll: any RowWrite
  private let withholdBond: any RowWrite
  private let withholdPost: any RowWrite
  private let withholdAll: any RowWrite

  /// Prepare these after the statements that change posts and bonds. Each makes `withheld` agree with the tables as they
  /// are then, so the order of a batch's events does not matter.
  package init(_ prepare: Prepare) throws(DatabaseError) {
    clearExpiry = try prepare(.clearExpiry)
    extendExpiry = try prepare(.extendExpiry)
    setExpiry = try prepare(.setExpiry)
    setSanction = try prepare(.setSanction)
    releaseBond = try prepare(.releaseBond)
    releasePost = try prepare(.releasePost)
    releaseAll = try prepare(.releaseAll)
    withholdBond = try prepare(.withholdBond)
    withholdPost = try prepare(.withholdPost)
    withholdAll = try prepare(.withholdAll)
  }

  /// Call it after the event has changed the posts and bonds.
  package func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .comment, .share: try run([withholdPost], on: change.event.postID)
    case .delete(let post): try run([releasePost], on: post)
    case .like, .follow, .unlike, .unfollow, .unshare:
      guard let (bond, begins) = Bond.of(change.event) else { return }
      let write = begins ? withholdBond : releaseBond
      write.bind(bond)
      if begins { write.bind(4, Self.noID) }
      try write.run()
    case .rule(let ruling): try apply(ruling, change)
    default: break
    }
  }

  private func apply(_ ruling: Ruling, _ change: Change) throws(DatabaseError) {
    guard let (target, holds) = change.event.sanction else { return }
    for sanction in ruling.sanctions {
      if sanction == Sanction(.user(target.user), by: .moderators) { try updateExpiry(ruling, stamp: change.stamp) }
      setSanction.bind(1, target.user)
      setSanction.bind(2, TargetKind(target).rawValue)
      setSanction.bind(3, Self.id(of: sanction))
      setSanction.bind(4, change.stamp)
      setSanction.bind(5, Int64(holds ? 1 : 0))
      try setSanction.run()
    }
    if let post = target.post { return try run([releasePost, withholdPost], on: post) }
    releaseAll.bind(1, target.user)
    try releaseAll.run()
    try run([withholdAll], on: PostID(author: target.user, id: Self.noID))
  }

  private func run(_ writes: [any RowWrite], on post: PostID) throws(DatabaseError) {
    for write in writes {
      write.bind(keyOf: post)
      try write.run()
    }
  }

  /// Of overlapping suspensions, the longest holds. Call it before the decision changes `sanction`.
  private func updateExpiry(_ ruling: Ruling, stamp: Int64) throws(DatabaseError) {
    if flaw("a new suspension keeps the end of the last one"), ruling.kind == .impose, ruling.until == nil { return }
    guard let until = ruling.until else {
      clearExpiry.bind(1, ruling.target.user)
      clearExpiry.bind(2, ruling.kind == .impose ? Int64.max : stamp)
      return try clearExpiry.run()
    }
    extendExpiry.bind(1, ruling.target.user)
    extendExpiry.bind(2, stamp)
    extendExpiry.bind(3, until)
    try extendExpiry.run()
    setExpiry.bind(1, ruling.target.user)
    setExpiry.bind(2, stamp)
    setExpiry.bind(3, until)
    setExpiry.bind(4, Self.noID)
    try setExpiry.run()
  }
}

extension WriteSQL {
  /// The row of `withheld` for the comment or share `p`, and the condition that it has one.
  private static let withheldPost =
    "p.user, p.id, CASE WHEN p.kind = \(post: .comment) THEN \(tally: .comments) ELSE \(tally: .shares) END, p.about"
  private static let isWithheld =
    "p.kind <> \(post: .post) AND (\(ModerationTables.isSuspended("p.user")) OR \(ModerationTables.isTakenDown("p.user", "p.id")))"

  fileprivate static let setSanction = WriteSQL(
    given: "user bytea, kind bigint, id uuid, stamp bigint, holds bigint",
    """
    INSERT INTO sanction AS s SELECT * FROM given WHERE TRUE ON CONFLICT (user, kind, id)
    DO UPDATE SET stamp = excluded.stamp, holds = excluded.holds WHERE s.stamp <= excluded.stamp
    """)

  fileprivate static let clearExpiry = WriteSQL(
    sqlite: "DELETE FROM expiry WHERE user = ? AND stamp <= ?", columns: "user bytea, stamp bigint",
    postgres: "DELETE FROM expiry e USING given g WHERE e.user = g.user AND e.stamp <= g.stamp")

  fileprivate static let extendExpiry = WriteSQL(
    sqlite: "UPDATE expiry SET stamp = max(stamp, ?2), until = max(until, ?3) WHERE user = ?1",
    columns: "user bytea, stamp bigint, until bigint",
    postgres: """
      UPDATE expiry e SET stamp = greatest(e.stamp, g.stamp), until = greatest(e.until, g.until)
      FROM given g WHERE e.user = g.user
      """)

  fileprivate static let setExpiry = WriteSQL(
    given: "user bytea, stamp bigint, until bigint, id uuid",
    """
    INSERT INTO expiry SELECT g.user, g.stamp, g.until FROM given g WHERE NOT EXISTS (
      SELECT 1 FROM sanction s
      WHERE s.user = g.user AND s.kind = \(target: .user) AND s.id = g.id AND (s.holds = 1 OR s.stamp > g.stamp))
    ON CONFLICT DO NOTHING
    """)

  /// Likes, follows and shares have the same numbers as bonds and as counts.
  fileprivate static let releaseBond = WriteSQL(
    sqlite: "DELETE FROM withheld AS w WHERE w.user = ?1 AND w.kind = ?2 AND w.target = ?3 AND \(hasEnded)",
    columns: "user bytea, kind bigint, target bytea",
    postgres: """
      DELETE FROM withheld w USING given g WHERE w.user = g.user AND w.kind = g.kind AND w.target = g.target AND \(hasEnded)
      """)
  private static let hasEnded = """
    NOT EXISTS (SELECT 1 FROM bond b WHERE b.user = w.user AND b.kind = w.kind AND b.target = w.target)
    AND NOT EXISTS (SELECT 1 FROM post p WHERE p.user = w.user AND p.id = w.id)
    """

  fileprivate static let releasePost = WriteSQL(
    sqlite: "DELETE FROM withheld WHERE user = ? AND id = ? AND kind IN (\(tally: .comments), \(tally: .shares))",
    columns: "user bytea, id uuid",
    postgres: """
      DELETE FROM withheld w USING given g
      WHERE w.user = g.user AND w.id = g.id AND w.kind IN (\(tally: .comments), \(tally: .shares))
      """)

  fileprivate static let releaseAll = WriteSQL(
    sqlite: "DELETE FROM withheld WHERE user = ?", columns: "user bytea",
    postgres: "DELETE FROM withheld w USING given g WHERE w.user = g.user")

  fileprivate static let withholdBond = WriteSQL(
    given: "user bytea, kind bigint, target bytea, id uuid",
    """
    INSERT INTO withheld SELECT g.user, g.id, g.kind, g.target FROM given g WHERE \(ModerationTables.isSuspended("g.user"))
    ON CONFLICT DO NOTHING
    """)

  fileprivate static let withholdPost = WriteSQL(
    given: "user bytea, id uuid",
    """
    INSERT INTO withheld SELECT \(withheldPost) FROM given g CROSS JOIN post p
    WHERE EXISTS (SELECT 1 FROM sanction s WHERE s.user = g.user) AND p.user = g.user AND p.id = g.id AND \(isWithheld)
    ON CONFLICT DO NOTHING
    """)

  fileprivate static let withholdAll = WriteSQL(
    given: "user bytea, id uuid",
    """
    INSERT INTO withheld SELECT \(withheldPost) FROM given g CROSS JOIN post p WHERE p.user = g.user AND \(isWithheld)
    UNION ALL SELECT b.user, g.id, b.kind, b.target FROM given g CROSS JOIN bond b
    WHERE \(ModerationTables.isSuspended("g.user")) AND b.user = g.user AND b.kind IN (\(bond: .like), \(bond: .follow))
    ON CONFLICT DO NOTHING
    """)
}
