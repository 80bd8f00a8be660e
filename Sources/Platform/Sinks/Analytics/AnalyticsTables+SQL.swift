extension AnalyticsTables {
  /// `tag` is the key that all spellings of a tag have. `post` is the id of the post with the tag, which is needed when
  /// the post is edited or deleted. `crowd` counts the rows of `active`.
  static let all: [ResultTable] = [
    ResultTable(
      "amount", ["minute": .number, "type": .text, "n": .number], key: "minute, type", owner: .everybody, fillFactor: 50
    ),
    ResultTable(
      "active", ["user": .user, "day": .number], key: "user, day", postgresKey: "day, user",
      postgresRemoval: removeActive),
    ResultTable("crowd", ["day": .number, "n": .number], key: "day", owner: .everybody),
    ResultTable(
      "tag_use", ["minute": .number, "tag": .key, "user": .user, "post": .id, "shown": .key],
      key: "minute, tag, user, post", postgresKey: "user, post, tag"),
    ResultTable(
      "views", ["hour": .number, "post": .post, "n": .number], key: "hour, post", owner: .everybody, fillFactor: 70),
  ]

  /// With the triggers, which only count.
  static let sqliteIndexes = """
    CREATE INDEX tag_use_user ON tag_use(user, post);
    CREATE TRIGGER active_insert AFTER INSERT ON active BEGIN
      INSERT INTO crowd VALUES (new.day, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER active_delete AFTER DELETE ON active BEGIN
      UPDATE crowd SET n = n - 1 WHERE day = old.day;
      DELETE FROM crowd WHERE day = old.day AND n = 0;
    END;
    """

  static let postgresIndexes = """
    CREATE INDEX tag_use_minute ON tag_use(minute);
    """

  /// The condition always holds. It keeps the query planners from scanning this index to group by tag.
  static let tagIndex = "CREATE INDEX tag_use_tag ON tag_use(tag, minute, user, post, shown) WHERE shown <> '';"

  private static let removeActive = """
    , removed AS (
      DELETE FROM active a USING given g WHERE a.user = g.user AND a.day = ANY (ARRAY(SELECT day FROM crowd)) RETURNING a.day),
    lost AS (SELECT day, count(*) AS n FROM removed GROUP BY 1)
    \(WriteSQL.subtract(from: "crowd", key: "day"))
    """

}

extension WriteSQL {
  /// Adds to the count of a subject in a period.
  static func add(to table: String, _ period: String, _ subject: String, _ type: String) -> WriteSQL {
    WriteSQL(
      sqlite: "INSERT INTO \(table) VALUES (?, ?, ?3) ON CONFLICT DO UPDATE SET n = n + ?3",
      columns: "\(period) bigint, \(subject) \(type), n bigint",
      postgres: """
        INSERT INTO \(table) AS t SELECT \(period), \(subject), sum(n) FROM given GROUP BY 1, 2
        ON CONFLICT (\(period), \(subject)) DO UPDATE SET n = t.n + excluded.n
        """)
  }

  static let seeUser = WriteSQL(
    sqlite: "INSERT OR IGNORE INTO active VALUES (?, ?)", columns: "user bytea, day bigint",
    postgres: """
      , added AS (INSERT INTO active SELECT * FROM given ON CONFLICT DO NOTHING RETURNING day)
      INSERT INTO crowd AS c SELECT day, count(*) FROM added GROUP BY 1
      ON CONFLICT (day) DO UPDATE SET n = c.n + excluded.n
      """)

  static let deleteTags = WriteSQL(
    sqlite: "DELETE FROM tag_use WHERE user = ? AND post = ?", columns: "user bytea, post uuid",
    postgres: "DELETE FROM tag_use t USING given g WHERE t.user = g.user AND t.post = g.post")

  static let useTag = WriteSQL(
    sqlite: "INSERT INTO tag_use VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
    columns: "minute bigint, tag text, user bytea, post uuid, shown text",
    postgres: "INSERT INTO tag_use SELECT * FROM given ON CONFLICT DO NOTHING")
}
