extension NotificationTables {
  /// `about` is a post, or the recipient for `follow`. `people` counts users, not events. Reactions to a deleted post
  /// are in other partitions, and stay there. `mention` has the key of a name, because only readers can find its owner, who
  /// may be in another partition; `id` is the event that brought the name into the post.
  static let all: [ResultTable] = [
    ResultTable(
      "told",
      [
        "user": .user, "kind": .kind, "about": subject, "id": .id, "recipient": .user, "slot": .number,
        "stamp": .number,
      ],
      key: "user, kind, about, id", postgresRemoval: remove("TRUE")),
    ResultTable(
      "notice",
      ["recipient": .user, "slot": .number, "kind": .kind, "about": subject, "people": .number, "newest": .id],
      key: "recipient, slot, kind, about", owner: .everybody, fillFactor: 70),
    ResultTable("mention", ["user": .user, "post": .id, "key": .key, "id": .id], key: "user, post, key"),
  ]
  private static let subject = ResultTable.Content.target(userKinds: [Kind.follow.rawValue])

  /// With the triggers, which only count.
  static let sqliteIndexes = """
    CREATE INDEX told_about ON told(about, kind, id);
    CREATE INDEX mention_key ON mention(key, id);
    CREATE TRIGGER told_insert AFTER INSERT ON told BEGIN
      INSERT INTO notice VALUES (new.recipient, new.slot, new.kind, new.about, 1, new.id)
        ON CONFLICT DO UPDATE SET newest = max(newest, excluded.newest), people = people + NOT EXISTS (
          SELECT 1 FROM told
          WHERE user = new.user AND kind = new.kind AND about = new.about AND slot = new.slot AND id <> new.id);
    END;
    CREATE TRIGGER told_delete AFTER DELETE ON told BEGIN
      UPDATE notice SET people = people - NOT EXISTS (
          SELECT 1 FROM told WHERE user = old.user AND kind = old.kind AND about = old.about AND slot = old.slot)
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about;
      DELETE FROM notice
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about AND people = 0;
      UPDATE notice SET newest = (
          SELECT id FROM told
          WHERE about = old.about AND kind = old.kind AND slot = old.slot AND id <= old.id ORDER BY id DESC LIMIT 1)
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about
          AND newest = old.id;
    END;
    """

  /// The condition of `told_about` keeps it from queries without an `id`. They would read all reactions to a post to find
  /// those of one user.
  static let postgresIndexes = """
    CREATE INDEX told_about ON told(about, kind, id) WHERE id IS NOT NULL;
    CREATE INDEX mention_key ON mention(key, id);
    """

  /// Whether the user in the row `r` has no other rows of `told` in its group than those with its `ids`.
  fileprivate static let hasNoOthers = """
    NOT EXISTS (SELECT FROM told t
      WHERE t.user = r.user AND t.kind = r.kind AND t.about = r.about AND t.slot = r.slot AND t.id <> ALL (r.ids) OFFSET 0)
    """

  static func remove(_ condition: String, keys: String = "given") -> String {
    let key = "c.recipient = l.recipient AND c.slot = l.slot AND c.kind = l.kind AND c.about = l.about"
    return """
      , removed AS (DELETE FROM told t USING \(keys) g WHERE t.user = g.user AND \(condition) RETURNING t.*),
      people AS (SELECT recipient, slot, kind, about, user, array_agg(id) AS ids FROM removed GROUP BY 1, 2, 3, 4, 5),
      lost AS (
        SELECT recipient, slot, kind, about, count(*) FILTER (WHERE \(hasNoOthers)) AS n
        FROM people r GROUP BY 1, 2, 3, 4),
      emptied AS (DELETE FROM notice c USING lost l WHERE \(key) AND c.people = l.n)
      UPDATE notice c SET people = c.people - l.n, newest = (
        SELECT id FROM told t WHERE t.about = c.about AND t.kind = c.kind AND t.id <= c.newest
          AND (t.user, t.kind, t.about, t.id) NOT IN (SELECT user, kind, about, id FROM removed)
        ORDER BY id DESC LIMIT 1)
      FROM lost l WHERE \(key) AND c.people > l.n
      """
  }
}

extension WriteSQL {
  static let tell = WriteSQL(
    sqlite: "INSERT INTO told VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
    columns: "user bytea, kind bigint, about bytea, id uuid, recipient bytea, slot bigint, stamp bigint",
    postgres: """
      , added AS (INSERT INTO told SELECT * FROM given ON CONFLICT DO NOTHING RETURNING *),
      people AS (SELECT recipient, slot, kind, about, user, max(id::text COLLATE "C") AS id, array_agg(id) AS ids
        FROM added GROUP BY 1, 2, 3, 4, 5)
      INSERT INTO notice AS c SELECT recipient, slot, kind, about,
        count(*) FILTER (WHERE \(NotificationTables.hasNoOthers)), max(id)::uuid
      FROM people r GROUP BY 1, 2, 3, 4 ON CONFLICT (recipient, slot, kind, about)
      DO UPDATE SET people = c.people + excluded.people, newest = greatest(c.newest, excluded.newest)
      """)

  static let takeBack = WriteSQL(
    sqlite: "DELETE FROM told WHERE user = ? AND kind = ? AND about = ? AND stamp <= ?",
    columns: "user bytea, kind bigint, about bytea, stamp bigint",
    postgres: NotificationTables.remove("t.kind = g.kind AND t.about = g.about AND t.stamp <= g.stamp"))

  static let deleteTold = WriteSQL(
    sqlite: "DELETE FROM told WHERE user = ? AND kind IN (\(told: .comment), \(told: .share)) AND id = ?",
    columns: "user bytea, id uuid",
    postgres: NotificationTables.remove("t.kind BETWEEN \(told: .comment) AND \(told: .share) AND t.id = g.id"))

  /// `kept` has the keys that stay, each between line breaks.
  static let unmention = WriteSQL(
    sqlite: "DELETE FROM mention WHERE user = ? AND post = ? AND instr(?, char(10) || key || char(10)) = 0",
    columns: "user bytea, post uuid, kept text",
    postgres: """
      DELETE FROM mention m USING given g
      WHERE m.user = g.user AND m.post = g.post AND strpos(g.kept, chr(10) || m.key || chr(10)) = 0
      """)

  static let mention = WriteSQL(
    sqlite: "INSERT OR IGNORE INTO mention VALUES (?, ?, ?, ?)", columns: "user bytea, post uuid, key text, id uuid",
    postgres: "INSERT INTO mention SELECT * FROM given ON CONFLICT DO NOTHING")
}
