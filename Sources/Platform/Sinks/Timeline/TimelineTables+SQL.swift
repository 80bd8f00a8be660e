import Social

/// From the kind of a comment or share to the kind of its count.
private let tallyStep = TimelineTables.TallyKind.comments.rawValue - TimelineTables.PostKind.comment.rawValue

extension TimelineTables {
  /// `about` is a post, and `target` a post or a user. A share is a row of `post`, because it has an id and a place in
  /// timelines; `tally` counts the people who shared. `profile` has a row for each part. For a handle, `key` is its
  /// folded form, and `since` says when the user took it. `former` has the handles that users have given up, and `erased`
  /// the ids of imported posts that were deleted. Both outlast their accounts, so old mentions and ids pass to nobody
  /// else.
  static let all: [ResultTable] =
    caseTables + [
      ResultTable(
        "post",
        [
          "user": .user, "id": .id, "kind": .kind, "about": .post, "text": .text, "stamp": .number, "edited": .number,
          "attachments": .text, "app_id": .rawText,
        ],
        optional: ["about", "edited", "attachments", "app_id"], key: "user, id", postgresRemoval: removePosts("TRUE")),
      ResultTable(
        "bond", ["user": .user, "kind": .kind, "target": ResultTable.bondTarget, "id": .id, "stamp": .number],
        key: "user, kind, target", postgresRemoval: removeBonds("TRUE")),
      ResultTable(
        "profile", ["user": .user, "part": .text, "value": .text, "stamp": .number, "key": .key, "since": .number],
        optional: ["key", "since"], key: "user, part"),
      ResultTable(
        "former", ["user": .user, "key": .key, "until": .number, "since": .number, "value": .text],
        key: "user, until, key", owner: .userForGood),
      LookTable.table,
      ResultTable(
        "erased", ["user": .user, "id": .id, "kind": .kind, "app_id": .rawText], key: "user, id", owner: .userForGood),
      ResultTable(
        "tally", ["target": .target(userKinds: [TallyKind.followers.rawValue]), "kind": .kind, "n": .number],
        key: "target, kind", owner: .everybody, fillFactor: 70),
    ] + relationTables + [AudienceTables.limits] + ArrivalTables.all

  static let caseTables = [CaseTables.evidence, CaseTables.terms, ModerationTables.expiries, ReplacementTable.table]
  static let caseIndexes = """
    CREATE INDEX evidence_target ON evidence(target, arrival);
    CREATE INDEX expiry_until ON expiry(until);
    CREATE INDEX replacement_arrival ON replacement(arrival);
    """

  static let relationTables = [barriers] + TraceTables.all + ModerationTables.all + PersonTables.all
  /// The condition on `id` keeps PostgreSQL from reading all likes of a post to find that of one user.
  static let relationIndexes = """
    CREATE INDEX barrier_blocker ON barrier(target) WHERE kind = \(barrier: .block);
    CREATE INDEX bond_liker ON bond(target, id) WHERE kind = \(bond: .like) AND id IS NOT NULL;
    \(TraceTables.indexes) \(PersonTables.indexes) \(ModerationTables.indexes)
    """

  /// Those that are the same in both stores.
  private static let commonIndexes = """
    \(relationIndexes) \(AudienceTables.indexes) \(HistoryReader.followIndex) \(TimelineView.recentIndexes)
    \(TimelineView.bookmarkIndex) \(TimelineView.reactorIndex) \(ArrivalTables.indexes) \(LockHistory.periodIndex)
    """

  /// The times in which reactions did not count: blocks that have ended or were repeated, and deletions, whose `until`
  /// is 0. It also has the replies that deleted accounts had hidden.
  private static let barriers = ResultTable(
    "barrier",
    [
      "user": .user, "kind": .kind,
      "target": .target(
        userKinds: Set([BarrierKind.account, .block, .lock, .lockStart, .privatePeriod].map(\.rawValue))),
      "since": .number,
      "until": .number,
    ],
    key: "user, kind, target, since, until", owner: .userForGood)

  /// With the triggers, which only count.
  static let sqliteIndexes = """
    CREATE INDEX post_shown ON post(user, id, kind) WHERE kind <> \(post: .comment);
    CREATE INDEX post_comment ON post(about, id) WHERE kind = \(post: .comment);
    CREATE INDEX post_share ON post(about, user, id) WHERE kind = \(post: .share);
    CREATE INDEX post_app ON post(app_id, kind) WHERE app_id NOT NULL;
    CREATE INDEX bond_follower ON bond(target, id) WHERE kind = \(bond: .follow);
    CREATE INDEX bond_blocker ON bond(target) WHERE kind = \(bond: .block);
    \(caseIndexes)
    CREATE INDEX profile_handle ON profile(key, since) WHERE key NOT NULL;
    CREATE INDEX former_handle ON former(key, since);
    \(LookTable.markerSchema)
    CREATE INDEX erased_app ON erased(app_id);
    \(commonIndexes)
    CREATE TRIGGER post_insert AFTER INSERT ON post WHEN new.kind = \(post: .comment) OR new.kind = \(post: .share) AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = \(post: .share) AND about = new.about AND user = new.user AND id <> new.id)
    BEGIN
      INSERT INTO tally VALUES (new.about, new.kind + \(tallyStep), 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER post_delete AFTER DELETE ON post WHEN old.kind = \(post: .comment) OR old.kind = \(post: .share) AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = \(post: .share) AND about = old.about AND user = old.user)
    BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.about AND kind = old.kind + \(tallyStep);
      DELETE FROM tally WHERE target = old.about AND kind = old.kind + \(tallyStep) AND n = 0;
    END;
    CREATE TRIGGER bond_insert AFTER INSERT ON bond WHEN new.kind IN (\(bond: .like), \(bond: .follow)) BEGIN
      INSERT INTO tally VALUES (new.target, new.kind, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER bond_delete AFTER DELETE ON bond WHEN old.kind IN (\(bond: .like), \(bond: .follow)) BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.target AND kind = old.kind;
      DELETE FROM tally WHERE target = old.target AND kind = old.kind AND n = 0;
    END;
    """

  static let postgresIndexes = """
    CREATE INDEX post_shown ON post(user, id) INCLUDE (kind) WHERE kind <> \(post: .comment);
    CREATE INDEX post_comment ON post(about, id) WHERE kind = \(post: .comment);
    CREATE INDEX post_share ON post(about, user, id) WHERE kind = \(post: .share);
    CREATE INDEX post_app ON post USING hash (app_id) WHERE app_id IS NOT NULL;
    CREATE INDEX bond_follower ON bond(target, id) WHERE kind = \(bond: .follow);
    CREATE INDEX bond_blocker ON bond(target) WHERE kind = \(bond: .block);
    \(caseIndexes)
    CREATE INDEX profile_handle ON profile(key, since) WHERE key IS NOT NULL;
    CREATE INDEX former_handle ON former(key, since);
    \(LookTable.markerSchema)
    CREATE INDEX erased_app ON erased USING hash (app_id);
    \(commonIndexes)
    """

  /// A user no longer counts as one who shared if all the user's shares of that post were removed.
  fileprivate static func removePosts(_ condition: String) -> String {
    """
    , removed AS (DELETE FROM post p USING given g WHERE p.user = g.user AND \(condition) RETURNING p.user, p.id, p.kind, p.about),
    people AS (SELECT user, kind, about, count(*) AS n, array_agg(id) AS ids FROM removed WHERE kind <> \(post: .post) GROUP BY 1, 2, 3),
    lost AS (
      SELECT about AS target, kind + \(tallyStep) AS kind, sum(CASE WHEN kind = \(post: .comment) THEN n WHEN EXISTS (
        SELECT FROM post p WHERE p.kind = \(post: .share) AND p.about = e.about AND p.user = e.user AND p.id <> ALL (e.ids) OFFSET 0)
        THEN 0 ELSE 1 END)::bigint AS n
      FROM people e GROUP BY 1, 2)
    \(WriteSQL.subtract(from: "tally", key: "target", "kind"))
    """
  }

  fileprivate static func removeBonds(_ condition: String) -> String {
    """
    , removed AS (DELETE FROM bond b USING given g WHERE b.user = g.user AND \(condition) RETURNING b.target, b.kind),
    lost AS (SELECT target, kind, count(*) AS n FROM removed WHERE kind IN (\(bond: .like), \(bond: .follow)) GROUP BY 1, 2)
    \(WriteSQL.subtract(from: "tally", key: "target", "kind"))
    """
  }
}

extension WriteSQL {
  static let insertPost = WriteSQL(
    sqlite: "INSERT OR IGNORE INTO post VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
    columns: "user bytea, id uuid, kind bigint, about bytea, text text, stamp bigint, edited bigint, attachments text, "
      + "app_id bytea",
    postgres: """
      , added AS (INSERT INTO post SELECT * FROM given ON CONFLICT DO NOTHING RETURNING user, id, kind, about)
      INSERT INTO tally AS t SELECT about, kind + \(tallyStep), count(*) FROM added a
      WHERE kind = \(post: .comment) OR kind = \(post: .share) AND NOT EXISTS (
        SELECT FROM post p WHERE p.kind = \(post: .share) AND p.about = a.about AND p.user = a.user AND p.id <> a.id OFFSET 0)
      GROUP BY 1, 2 ON CONFLICT (target, kind) DO UPDATE SET n = t.n + excluded.n
      """)

  static let editPost = WriteSQL(
    sqlite: """
      UPDATE post SET text = ?3, edited = ?4, attachments = coalesce(?5, attachments)
      WHERE user = ?1 AND id = ?2 AND kind <> \(post: .share)
      """,
    columns: "user bytea, id uuid, text text, edited bigint, attachments text",
    postgres: """
      UPDATE post p SET text = g.text, edited = g.edited, attachments = coalesce(g.attachments, p.attachments)
      FROM given g WHERE p.user = g.user AND p.id = g.id AND p.kind <> \(post: .share)
      """)

  static let keepAppID = WriteSQL(
    sqlite:
      "INSERT INTO erased SELECT user, id, kind, app_id FROM post WHERE user = ? AND id = ? AND app_id NOT NULL",
    columns: "user bytea, id uuid",
    postgres:
      "INSERT INTO erased SELECT user, id, kind, app_id FROM given JOIN post USING (user, id) WHERE app_id IS NOT NULL")

  static let keepAllAppIDs = WriteSQL(
    sqlite: "INSERT INTO erased SELECT user, id, kind, app_id FROM post WHERE user = ? AND app_id NOT NULL",
    columns: "user bytea",
    postgres:
      "INSERT INTO erased SELECT user, id, kind, app_id FROM given JOIN post USING (user) WHERE app_id IS NOT NULL")

  static let deletePost = WriteSQL(
    sqlite: "DELETE FROM post WHERE user = ? AND id = ?", columns: "user bytea, id uuid",
    postgres: TimelineTables.removePosts("p.id = g.id"))

  static let deleteShares = WriteSQL(
    sqlite:
      "DELETE FROM post INDEXED BY post_share WHERE user = ?1 AND kind = \(post: .share) AND about = ?3 AND stamp <= ?4",
    columns: "user bytea, kind bigint, target bytea, stamp bigint",
    postgres: TimelineTables.removePosts("p.kind = \(post: .share) AND p.about = g.target AND p.stamp <= g.stamp"))

  static let keepDeletion = WriteSQL(
    sqlite: "INSERT OR IGNORE INTO barrier VALUES (?, ?, ?, ?, 0)",
    columns: "user bytea, kind bigint, target bytea, since bigint",
    postgres: "INSERT INTO barrier SELECT *, 0 FROM given ON CONFLICT DO NOTHING")

  static let keepBlock = WriteSQL(
    sqlite: """
      INSERT OR IGNORE INTO barrier SELECT user, \(barrier: .block), target, stamp, ?5 FROM bond
      WHERE user = ?1 AND kind = ?2 AND target = ?3 AND stamp <= ?4
      """,
    columns: "user bytea, kind bigint, target bytea, stamp bigint, until bigint",
    postgres: """
      INSERT INTO barrier SELECT b.user, \(barrier: .block), b.target, b.stamp, g.until FROM given g, bond b
      WHERE b.user = g.user AND b.kind = g.kind AND b.target = g.target AND b.stamp <= g.stamp ON CONFLICT DO NOTHING
      """)

  static let keepAllBlocks = WriteSQL(
    sqlite: """
      INSERT OR IGNORE INTO barrier SELECT user, \(barrier: .block), target, stamp, ?2 FROM bond
      WHERE user = ?1 AND kind = \(bond: .block)
      """,
    columns: "user bytea, until bigint",
    postgres: """
      INSERT INTO barrier SELECT b.user, \(barrier: .block), b.target, b.stamp, g.until FROM given g, bond b
      WHERE b.user = g.user AND b.kind = \(bond: .block) ON CONFLICT DO NOTHING
      """)

  static let keepAllHides = WriteSQL(
    given: "user bytea, since bigint",
    """
    INSERT INTO barrier SELECT b.user, \(barrier: .hide), b.target, g.since, 0 FROM given g CROSS JOIN bond b
    WHERE b.user = g.user AND b.kind = \(bond: .hide) ON CONFLICT DO NOTHING
    """)

  static let insertBond = WriteSQL(
    sqlite: "INSERT INTO bond VALUES (?, ?, ?, ?4, ?5) ON CONFLICT DO UPDATE SET id = ?4, stamp = ?5 WHERE stamp <= ?5",
    columns: "user bytea, kind bigint, target bytea, id uuid, stamp bigint",
    postgres: """
      , counted AS (
        INSERT INTO tally AS t SELECT target, kind, count(*) FROM given g
        WHERE kind IN (\(bond: .like), \(bond: .follow)) AND NOT EXISTS (
          SELECT FROM bond b WHERE b.user = g.user AND b.kind = g.kind AND b.target = g.target OFFSET 0)
        GROUP BY 1, 2 ON CONFLICT (target, kind) DO UPDATE SET n = t.n + excluded.n)
      INSERT INTO bond AS b SELECT * FROM given ON CONFLICT (user, kind, target)
      DO UPDATE SET id = excluded.id, stamp = excluded.stamp WHERE b.stamp <= excluded.stamp
      """)

  static let deleteBond = WriteSQL(
    sqlite: "DELETE FROM bond WHERE user = ? AND kind = ? AND target = ? AND stamp <= ?",
    columns: "user bytea, kind bigint, target bytea, stamp bigint",
    postgres: TimelineTables.removeBonds("b.kind = g.kind AND b.target = g.target AND b.stamp <= g.stamp"))

  /// `key` is that of the next handle.
  static let keepHandle = WriteSQL(
    sqlite: """
      INSERT OR IGNORE INTO former SELECT user, key, ?4, since, value FROM profile
      WHERE user = ?1 AND part = 'handle' AND key <> ?2 AND stamp <= ?3
      """,
    columns: "user bytea, key text, stamp bigint, until bigint",
    postgres: """
      INSERT INTO former SELECT p.user, p.key, until, since, value FROM given g JOIN profile p USING (user)
      WHERE part = 'handle' AND p.key <> g.key AND p.stamp <= g.stamp ON CONFLICT DO NOTHING
      """)

  /// A handle that arrives after a newer one was the user's until then.
  static let keepLateHandle = WriteSQL(
    given: "user bytea, key text, stamp bigint, since bigint, value text",
    """
    INSERT INTO former SELECT g.user, g.key, p.stamp, g.since, g.value FROM given g CROSS JOIN profile p
    WHERE p.user = g.user AND p.part = 'handle' AND p.stamp > g.stamp AND coalesce(p.key, '') <> g.key
    ON CONFLICT DO NOTHING
    """)

  static let describe = WriteSQL(
    sqlite: """
      INSERT INTO profile VALUES (?, ?, ?3, ?4, ?5, ?6) ON CONFLICT DO UPDATE
        SET value = ?3, stamp = ?4, key = ?5, since = iif(key = ?5, since, ?6) WHERE stamp <= ?4
      """,
    columns: "user bytea, part text, value text, stamp bigint, key text, since bigint",
    postgres: """
      INSERT INTO profile AS p SELECT * FROM given ON CONFLICT (user, part) DO UPDATE
        SET value = excluded.value, stamp = excluded.stamp, key = excluded.key,
          since = CASE WHEN p.key = excluded.key THEN p.since ELSE excluded.since END
        WHERE p.stamp <= excluded.stamp
      """)
}
