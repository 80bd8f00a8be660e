import Database

extension LedgerMigrations {
  /// Releases 0.3 to 0.6 stored no version, and each added tables. This gives their files, and a new one, those of 0.6
  /// that later steps need.
  static func completeTables(_ connection: Connection) throws {
    let tables = [
      "post": "app_id TEXT, kind INTEGER, id TEXT NOT NULL, PRIMARY KEY (app_id, kind)",
      "user": "handle TEXT PRIMARY KEY, id TEXT NOT NULL",
      "unnamed": "key TEXT PRIMARY KEY, id TEXT NOT NULL",
      "deleted": "id TEXT PRIMARY KEY",
      "member": "id TEXT PRIMARY KEY",
      "hidden_user": "id TEXT PRIMARY KEY, cause TEXT NOT NULL",
      "suspension": "id TEXT PRIMARY KEY, event TEXT NOT NULL",
      "private_user": "id TEXT PRIMARY KEY, lock TEXT NOT NULL",
      "private_post": "id TEXT PRIMARY KEY, owner TEXT NOT NULL",
      "marked_post": "key TEXT PRIMARY KEY, cause TEXT NOT NULL, exported INTEGER NOT NULL",
      "content": "app_id TEXT, id TEXT, hash INTEGER NOT NULL, exported INTEGER NOT NULL, PRIMARY KEY (app_id, id)",
      "profile_content": "row TEXT PRIMARY KEY, hash TEXT NOT NULL, exported INTEGER NOT NULL",
      "marked_user": "id TEXT PRIMARY KEY, exported INTEGER NOT NULL",
      "export_file": "hash TEXT, types TEXT, exported INTEGER, changed INTEGER, PRIMARY KEY (hash, types, exported)",
      "fact": "text TEXT PRIMARY KEY",
    ]
    let isOfFirstRelease =
      try connection.integer("SELECT group_concat(name) = 'post' FROM sqlite_master WHERE name IN ('post', 'fact')")
      == 1
    for (name, columns) in tables {
      try connection.execute("CREATE TABLE IF NOT EXISTS \(name)(\(columns)) WITHOUT ROWID")
    }
    if isOfFirstRelease { try connection.execute("INSERT INTO fact VALUES ('imported'), ('lacks unnamed')") }
    // 0.3 kept no list of authors. A post's id is its author, a dash and 36 characters.
    // 0.4 had no private accounts, and left their users out.
    try connection.execute(
      """
      INSERT OR IGNORE INTO member SELECT id FROM user WHERE 'lacks unnamed' IN fact
        UNION SELECT substr(id, 1, length(id) - 37) FROM post WHERE 'lacks unnamed' IN fact;
      INSERT OR IGNORE INTO private_user SELECT id, '' FROM hidden_user
        WHERE cause IN ('isprivate', 'private', 'protected') AND 'tells the log' NOT IN fact
          AND id NOT IN member AND id NOT IN (SELECT id FROM suspension);
      DELETE FROM hidden_user WHERE id IN (SELECT id FROM private_user WHERE lock = '')
      """)
  }
}
