extension TimelineTables {
  /// `about` is a post, and `target` a post or a user. A share is a row of `post`, because it has an id and a place in
  /// timelines; `tally` counts the people who shared. `profile` has a row for each part. For a handle, `key` is its
  /// folded form, and `since` says when the user took it. `former` has the handles that users have given up, and `erased`
  /// the ids of imported posts that were deleted. Both outlast their accounts, so old mentions and ids pass to nobody
  /// else. The triggers only count.
  static let schema = """
    CREATE TABLE post(
      user, id BLOB, kind INTEGER NOT NULL, about BLOB, text TEXT NOT NULL, stamp INTEGER NOT NULL, edited INTEGER,
      attachments TEXT, app_id TEXT, PRIMARY KEY (user, id)
    ) WITHOUT ROWID;
    CREATE INDEX post_shown ON post(user, id, kind) WHERE kind <> 2;
    CREATE INDEX post_comment ON post(about, id) WHERE kind = 2;
    CREATE INDEX post_share ON post(about, user, id) WHERE kind = 3;
    CREATE INDEX post_app ON post(app_id, kind) WHERE app_id NOT NULL;
    CREATE TABLE bond(
      user, kind INTEGER, target, id BLOB NOT NULL, stamp INTEGER NOT NULL, PRIMARY KEY (user, kind, target)
    ) WITHOUT ROWID;
    CREATE INDEX bond_follower ON bond(target, id) WHERE kind = 2;
    CREATE INDEX bond_blocker ON bond(target) WHERE kind = 6;
    CREATE TABLE profile(
      user, part TEXT, value TEXT NOT NULL, stamp INTEGER NOT NULL, key TEXT, since INTEGER, PRIMARY KEY (user, part)
    ) WITHOUT ROWID;
    CREATE INDEX profile_handle ON profile(key, since) WHERE key NOT NULL;
    CREATE TABLE former(
      user, key TEXT, until INTEGER, since INTEGER NOT NULL, value TEXT NOT NULL, PRIMARY KEY (user, until, key)
    ) WITHOUT ROWID;
    CREATE INDEX former_handle ON former(key, since);
    CREATE TABLE erased(user, id BLOB, kind INTEGER NOT NULL, app_id TEXT NOT NULL, PRIMARY KEY (user, id)) WITHOUT ROWID;
    CREATE INDEX erased_app ON erased(app_id);
    CREATE TABLE tally(target, kind INTEGER, n INTEGER NOT NULL, PRIMARY KEY (target, kind)) WITHOUT ROWID;
    CREATE TRIGGER post_insert AFTER INSERT ON post WHEN new.kind = 2 OR new.kind = 3 AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = 3 AND about = new.about AND user = new.user AND id <> new.id)
    BEGIN
      INSERT INTO tally VALUES (new.about, new.kind + 2, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER post_delete AFTER DELETE ON post WHEN old.kind = 2 OR old.kind = 3 AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = 3 AND about = old.about AND user = old.user)
    BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.about AND kind = old.kind + 2;
      DELETE FROM tally WHERE target = old.about AND kind = old.kind + 2 AND n = 0;
    END;
    CREATE TRIGGER bond_insert AFTER INSERT ON bond WHEN new.kind < 3 BEGIN
      INSERT INTO tally VALUES (new.target, new.kind, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER bond_delete AFTER DELETE ON bond WHEN old.kind < 3 BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.target AND kind = old.kind;
      DELETE FROM tally WHERE target = old.target AND kind = old.kind AND n = 0;
    END;
    """

  static let postgresSchema = """
    CREATE TABLE post(
      user bytea, id uuid, kind smallint NOT NULL, about bytea, text text NOT NULL, stamp bigint NOT NULL, edited bigint,
      attachments text, app_id bytea, PRIMARY KEY (user, id));
    CREATE INDEX post_shown ON post(user, id) INCLUDE (kind) WHERE kind <> 2;
    CREATE INDEX post_comment ON post(about, id) WHERE kind = 2;
    CREATE INDEX post_share ON post(about, user, id) WHERE kind = 3;
    CREATE INDEX post_app ON post USING hash (app_id) WHERE app_id IS NOT NULL;
    CREATE TABLE bond(
      user bytea, kind smallint, target bytea, id uuid NOT NULL, stamp bigint NOT NULL, PRIMARY KEY (user, kind, target));
    CREATE INDEX bond_follower ON bond(target, id) WHERE kind = 2;
    CREATE INDEX bond_blocker ON bond(target) WHERE kind = 6;
    CREATE TABLE profile(
      user bytea, part text, value text NOT NULL, stamp bigint NOT NULL, key text COLLATE "C", since bigint,
      PRIMARY KEY (user, part));
    CREATE INDEX profile_handle ON profile(key, since) WHERE key IS NOT NULL;
    CREATE TABLE former(
      user bytea, key text COLLATE "C", until bigint, since bigint NOT NULL, value text NOT NULL,
      PRIMARY KEY (user, until, key));
    CREATE INDEX former_handle ON former(key, since);
    CREATE TABLE erased(user bytea, id uuid, kind smallint NOT NULL, app_id bytea NOT NULL, PRIMARY KEY (user, id));
    CREATE INDEX erased_app ON erased USING hash (app_id);
    CREATE TABLE tally(target bytea, kind smallint, n bigint NOT NULL, PRIMARY KEY (target, kind)) WITH (fillfactor = 70);
    """

  /// Delete the rows of the users in `given`.
  static let postgresRemovals = [
    removePosts("TRUE"), removeBonds("TRUE"), "DELETE FROM profile t USING given g WHERE t.user = g.user",
  ]

  /// All parts of a statement see the tables as they were before it. So a user's last share is gone if all were removed.
  fileprivate static func removePosts(_ condition: String) -> String {
    """
    , removed AS (DELETE FROM post p USING given g WHERE p.user = g.user AND \(condition) RETURNING p.user, p.kind, p.about),
    people AS (SELECT user, kind, about, count(*) AS n FROM removed WHERE kind > 1 GROUP BY 1, 2, 3),
    lost AS (
      SELECT about AS target, kind + 2 AS kind, sum(CASE WHEN kind = 2 THEN n ELSE (n = (
        SELECT count(*) FROM post p WHERE p.kind = 3 AND p.about = e.about AND p.user = e.user))::int END)::bigint AS n
      FROM people e GROUP BY 1, 2)
    \(PostgresSQL.subtract(from: "tally", key: "target", "kind"))
    """
  }

  fileprivate static func removeBonds(_ condition: String) -> String {
    """
    , removed AS (DELETE FROM bond b USING given g WHERE b.user = g.user AND \(condition) RETURNING b.target, b.kind),
    lost AS (SELECT target, kind, count(*) AS n FROM removed WHERE kind < 3 GROUP BY 1, 2)
    \(PostgresSQL.subtract(from: "tally", key: "target", "kind"))
    """
  }
}

extension WriteSQL {
  static let insertPost = WriteSQL(
    sqlite: "INSERT OR IGNORE INTO post VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
    columns: "user bytea, id uuid, kind bigint, about bytea, text text, stamp bigint, edited bigint, attachments text, "
      + "app_id bytea",
    postgres: """
      , added AS (INSERT INTO post SELECT * FROM given ON CONFLICT DO NOTHING RETURNING user, kind, about)
      INSERT INTO tally AS t SELECT about, kind + 2, count(*) FROM added a
      WHERE kind = 2 OR kind = 3 AND NOT EXISTS (
        SELECT FROM post p WHERE p.kind = 3 AND p.about = a.about AND p.user = a.user OFFSET 0)
      GROUP BY 1, 2 ON CONFLICT (target, kind) DO UPDATE SET n = t.n + excluded.n
      """)

  static let editPost = WriteSQL(
    sqlite: """
      UPDATE post SET text = ?3, edited = ?4, attachments = coalesce(?5, attachments)
      WHERE user = ?1 AND id = ?2 AND kind <> 3
      """,
    columns: "user bytea, id uuid, text text, edited bigint, attachments text",
    postgres: """
      UPDATE post p SET text = g.text, edited = g.edited, attachments = coalesce(g.attachments, p.attachments)
      FROM given g WHERE p.user = g.user AND p.id = g.id AND p.kind <> 3
      """)

  static let keepAppID = WriteSQL(
    sqlite: "INSERT INTO erased SELECT user, id, kind, app_id FROM post WHERE user = ? AND id = ? AND app_id NOT NULL",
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
    sqlite: "DELETE FROM post INDEXED BY post_share WHERE user = ?1 AND kind = 3 AND about = ?3 AND stamp <= ?4",
    columns: "user bytea, kind bigint, target bytea, stamp bigint",
    postgres: TimelineTables.removePosts("p.kind = 3 AND p.about = g.target AND p.stamp <= g.stamp"))

  static let insertBond = WriteSQL(
    sqlite: "INSERT INTO bond VALUES (?, ?, ?, ?4, ?5) ON CONFLICT DO UPDATE SET id = ?4, stamp = ?5 WHERE stamp <= ?5",
    columns: "user bytea, kind bigint, target bytea, id uuid, stamp bigint",
    postgres: """
      , stored AS (
        INSERT INTO bond AS b SELECT * FROM given ON CONFLICT (user, kind, target)
        DO UPDATE SET id = excluded.id, stamp = excluded.stamp WHERE b.stamp <= excluded.stamp)
      INSERT INTO tally AS t SELECT target, kind, count(*) FROM given g
      WHERE kind < 3 AND NOT EXISTS (
        SELECT FROM bond b WHERE b.user = g.user AND b.kind = g.kind AND b.target = g.target OFFSET 0)
      GROUP BY 1, 2 ON CONFLICT (target, kind) DO UPDATE SET n = t.n + excluded.n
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
