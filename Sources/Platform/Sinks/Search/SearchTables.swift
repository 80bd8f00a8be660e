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

  private let insert: Statement
  private let delete: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insert = try connection.prepare("INSERT INTO doc VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")
    delete = try connection.prepare("DELETE FROM doc WHERE user = ? AND id = ?")
  }

  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError) {
    switch event.action {
    case .post(let text):
      insert.bind(1, record.offset)
      insert.bind(2, event.user)
      insert.bind(3, event.id)
      insert.bind(4, text)
      insert.bind(5, Tags.of(text).joined(separator: " "))
      try insert.run()
    case .delete(let post):
      delete.bind(1, post.author)
      delete.bind(2, post.id)
      try delete.run()
    default: break
    }
  }

  func expire(now: Int64) {}
}
