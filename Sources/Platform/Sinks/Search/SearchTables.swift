import Database
import Social

/// An index of all posts that were not deleted, by words, tags and author. Newer posts have larger offsets, so the
/// index can return the newest first.
struct SearchTables: SinkTables {
  static let schema = """
    CREATE TABLE doc(
      offset INTEGER PRIMARY KEY, user INTEGER NOT NULL, id BLOB NOT NULL, text TEXT NOT NULL, tags TEXT NOT NULL);
    CREATE UNIQUE INDEX doc_id ON doc(user, id);
    CREATE VIRTUAL TABLE search USING fts5(text, tags, user, content='doc', content_rowid='offset', prefix='2 3');
    CREATE TRIGGER doc_insert AFTER INSERT ON doc BEGIN
      INSERT INTO search(rowid, text, tags, user) VALUES (new.offset, new.text, new.tags, new.user);
    END;
    CREATE TRIGGER doc_delete AFTER DELETE ON doc BEGIN
      INSERT INTO search(search, rowid, text, tags, user) VALUES ('delete', old.offset, old.text, old.tags, old.user);
    END;
    """

  private let hold: Statement
  private let insert: Statement
  private let release: Statement
  private let delete: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    // FTS5 writes a segment of its index for each statement. So new posts wait in a table in memory, and one statement
    // adds them all.
    try connection.execute(
      "CREATE TEMP TABLE IF NOT EXISTS held(offset INTEGER PRIMARY KEY, user INTEGER, id BLOB, text TEXT, tags TEXT)")
    hold = try connection.prepare("INSERT INTO held VALUES (?, ?, ?, ?, ?)")
    insert = try connection.prepare("INSERT INTO doc SELECT * FROM held WHERE true ORDER BY offset ON CONFLICT DO NOTHING")
    release = try connection.prepare("DELETE FROM held")
    delete = try connection.prepare("DELETE FROM doc WHERE user = ? AND id = ?")
  }

  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError) {
    switch event.action {
    case .post(let text):
      hold.bind(1, record.offset)
      hold.bind(2, event.user)
      hold.bind(3, event.id)
      hold.bind(4, text)
      hold.bind(5, Tags.of(text).joined(separator: " "))
      try hold.run()
    case .delete(let post):
      try flush()
      delete.bind(1, post.author)
      delete.bind(2, post.id)
      try delete.run()
    default: break
    }
  }

  func flush() throws(DatabaseError) {
    try insert.run()
    try release.run()
  }

  func expire(now: Int64) {}
}
