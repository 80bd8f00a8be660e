import Database

extension LedgerMigrations {
  /// Up to 0.6, an import inferred the age and the source of an export. From 0.7 on, the user states them.
  /// The newest time that 0.6 has recorded becomes that of the last export. `left_out` keeps the posts that it has
  /// never published, each with the column that hid it.
  static func keepOnlyStatedFacts(_ connection: Connection) throws {
    try connection.execute(
      """
      CREATE TABLE last_import(as_of INTEGER NOT NULL, digest TEXT NOT NULL, is_stored INTEGER NOT NULL);
      INSERT INTO last_import SELECT ifnull((SELECT max(exported) FROM (
          SELECT exported FROM export_file UNION ALL SELECT exported FROM content
          UNION ALL SELECT exported FROM profile_content UNION ALL SELECT exported FROM marked_post
          UNION ALL SELECT exported FROM marked_user)), 0), '', 0
        WHERE 'imported' IN fact;
      CREATE TABLE mark_column(type TEXT, key TEXT, name TEXT NOT NULL, PRIMARY KEY (type, key)) WITHOUT ROWID;
      INSERT INTO mark_column SELECT iif(key LIKE '0 %', 'post', 'comment'), cause, cause FROM marked_post
        UNION SELECT 'profile', cause, cause FROM hidden_user;
      CREATE TABLE deleted_row(app_id TEXT, kind INTEGER, PRIMARY KEY (app_id, kind)) WITHOUT ROWID;
      CREATE TABLE left_out(cause TEXT, kind INTEGER, app_id TEXT, PRIMARY KEY (cause, kind, app_id)) WITHOUT ROWID;
      INSERT INTO left_out SELECT cause, substr(key, 1, 1), substr(key, 3) FROM marked_post;
      DELETE FROM left_out WHERE (app_id, kind) IN (SELECT app_id, kind FROM post);
      DELETE FROM fact WHERE text NOT IN ('lacks unnamed', 'has deleted bytes');
      DELETE FROM suspension WHERE event = '';
      ALTER TABLE content DROP COLUMN exported;
      DROP INDEX IF EXISTS unnamed_id
      """)
    let inferred = [
      "rejected", "reused_handle", "described", "profile_content", "marked_user", "marked_post", "block",
      "source_columns", "export_file", "refused_follow",
    ]
    for table in inferred { try connection.execute("DROP TABLE IF EXISTS \(table)") }
  }
}
