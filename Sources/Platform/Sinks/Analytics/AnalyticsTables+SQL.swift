import Database
import Language

extension AnalyticsTables {
  /// `tag` is the key that all spellings of a tag have. `post` is the id of the post with the tag, which is needed when
  /// the post is edited or deleted. `tag_hour` counts the tags of new posts. `crowd` counts the rows of `active`.
  static let schema = """
    CREATE TABLE amount(minute INTEGER, type TEXT, n INTEGER NOT NULL, PRIMARY KEY (minute, type)) WITHOUT ROWID;
    CREATE TABLE active(user, day INTEGER, PRIMARY KEY (user, day)) WITHOUT ROWID;
    CREATE TABLE crowd(day INTEGER PRIMARY KEY, n INTEGER NOT NULL);
    CREATE TABLE tag_use(
      minute INTEGER, tag TEXT, user, post BLOB, shown TEXT NOT NULL, PRIMARY KEY (minute, tag, user, post)
    ) WITHOUT ROWID;
    CREATE INDEX tag_use_user ON tag_use(user, post);
    CREATE TABLE tag_hour(hour INTEGER, tag TEXT, n INTEGER NOT NULL, PRIMARY KEY (hour, tag)) WITHOUT ROWID;
    CREATE TABLE views(hour INTEGER, post BLOB, n INTEGER NOT NULL, PRIMARY KEY (hour, post)) WITHOUT ROWID;
    CREATE TRIGGER active_insert AFTER INSERT ON active BEGIN
      INSERT INTO crowd VALUES (new.day, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER active_delete AFTER DELETE ON active BEGIN
      UPDATE crowd SET n = n - 1 WHERE day = old.day;
      DELETE FROM crowd WHERE day = old.day AND n = 0;
    END;
    """

  static let postgresSchema = """
    CREATE TABLE amount(minute bigint, type text, n bigint NOT NULL, PRIMARY KEY (minute, type)) WITH (fillfactor = 50);
    CREATE TABLE active(user bytea, day bigint, PRIMARY KEY (day, user));
    CREATE TABLE crowd(day bigint PRIMARY KEY, n bigint NOT NULL);
    CREATE TABLE tag_use(
      minute bigint, tag text COLLATE "C", user bytea, post uuid, shown text COLLATE "C" NOT NULL,
      PRIMARY KEY (user, post, tag));
    CREATE INDEX tag_use_minute ON tag_use(minute);
    CREATE TABLE tag_hour(hour bigint, tag text COLLATE "C", n bigint NOT NULL, PRIMARY KEY (hour, tag))
      WITH (fillfactor = 70);
    CREATE TABLE views(hour bigint, post bytea, n bigint NOT NULL, PRIMARY KEY (hour, post)) WITH (fillfactor = 70);
    """

  /// Delete the rows of the users in `given`.
  static let postgresRemovals = [
    """
    , removed AS (
      DELETE FROM active a USING given g WHERE a.user = g.user AND a.day = ANY (ARRAY(SELECT day FROM crowd)) RETURNING a.day),
    lost AS (SELECT day, count(*) AS n FROM removed GROUP BY 1)
    \(PostgresSQL.subtract(from: "crowd", key: "day"))
    """,
    "DELETE FROM tag_use t USING given g WHERE t.user = g.user",
  ]

  /// For `Migration`. The old tables had tags in lower case, and not their keys.
  static func copyOldRows(_ connection: Connection) throws(DatabaseError) {
    for table in ["amount", "active", "views"] {
      try connection.execute("INSERT INTO \(table) SELECT * FROM old_\(table)")
    }
    let uses = try connection.prepare("SELECT minute, tag, user, post FROM old_tag_use")
    let use = try connection.prepare("INSERT OR IGNORE INTO tag_use VALUES (?, ?, ?, ?, ?)")
    try uses.eachRow { () throws(DatabaseError) in
      guard let tag = Entity.tags(in: "#" + uses.text(1)).first, let post = uses.eventID(3) else { return }
      use.bind(1, uses.integer(0))
      use.bind(2, tag.key)
      use.bind(3, uses.user(2))
      use.bind(4, post)
      use.bind(5, tag.shown)
      try use.run()
    }
    let hours = try connection.prepare("SELECT hour, tag, n FROM old_tag_hour")
    let add = try connection.prepare(WriteSQL.countTag.sqlite)
    try hours.eachRow { () throws(DatabaseError) in
      add.bind(1, hours.integer(0))
      add.bind(2, Entity.key(of: hours.text(1)))
      add.bind(3, hours.integer(2))
      try add.run()
    }
  }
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

  static let countTag = add(to: "tag_hour", "hour", "tag", "text")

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
