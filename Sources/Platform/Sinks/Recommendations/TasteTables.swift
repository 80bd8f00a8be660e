import Database
import Social

/// The authors that each user cares about, with the last like, comment, share or follow. The model is trained on it.
struct TasteTables: SinkTables {
  static let schema = """
    CREATE TABLE taste(user INTEGER, author INTEGER, id BLOB NOT NULL, PRIMARY KEY (user, author)) WITHOUT ROWID;
    """

  private let insert: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insert = try connection.prepare("INSERT INTO taste VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET id = excluded.id")
  }

  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError) {
    let author: Int64
    switch event.action {
    case .like(let post), .comment(let post, _), .share(let post): author = post.author
    case .follow(let user): author = user
    default: return
    }
    if author == event.user { return }
    insert.bind(1, event.user)
    insert.bind(2, author)
    insert.bind(3, event.id)
    try insert.run()
  }

  func expire(now: Int64) {}
}
