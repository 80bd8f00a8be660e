import Database
import Social

/// The authors that each user cares about, with the last like, comment, share or follow. The model is trained on it.
struct TasteTables: SinkTables {
  static let schema = """
    CREATE TABLE taste(user, author, id BLOB NOT NULL, PRIMARY KEY (user, author)) WITHOUT ROWID;
    """

  private let insert: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insert = try connection.prepare("INSERT INTO taste VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET id = max(id, excluded.id)")
  }

  func apply(_ change: Change) throws(DatabaseError) {
    let event = change.event
    guard let author = event.other, author != event.user else { return }
    insert.bind(1, event.user)
    insert.bind(2, author)
    insert.bind(3, event.id)
    try insert.run()
  }

  func expire(now: Int64) {}
}
