import Database

extension LedgerMigrations {
  /// Up to 0.6, an import inferred the age and the source of an export. From 0.7 on, the user states them.
  static func keepOnlyStatedFacts(_ connection: Connection) throws {
    try connection.execute(
      """
      CREATE TABLE last_import(as_of INTEGER NOT NULL, digest TEXT NOT NULL, is_stored INTEGER NOT NULL);
      INSERT INTO last_import SELECT 0, '', 0 WHERE 'imported' IN fact;
      CREATE TABLE mark_column(type TEXT, key TEXT, PRIMARY KEY (type, key)) WITHOUT ROWID;
      INSERT INTO mark_column SELECT iif(key LIKE '0 %', 'post', 'comment'), cause FROM marked_post
        UNION SELECT 'profile', cause FROM hidden_user;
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
