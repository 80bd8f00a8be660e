import Database
import Social

/// The authors that each user cares about, with the last like, comment, share or follow. The model is trained on it.
struct TasteTables: SinkTables {
  static let all = [ResultTable("taste", ["user": .user, "author": .user, "id": .id], key: "user, author")]

  private let insert: any RowWrite

  init(_ prepare: Prepare) throws(DatabaseError) {
    insert = try prepare(
      WriteSQL(
        sqlite: "INSERT INTO taste VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET id = max(id, excluded.id)",
        columns: "user bytea, author bytea, id uuid",
        postgres: """
          INSERT INTO taste AS t SELECT DISTINCT ON (user, author) * FROM given ORDER BY user, author, id DESC
          ON CONFLICT (user, author) DO UPDATE SET id = excluded.id WHERE t.id < excluded.id
          """))
  }

  func apply(_ change: Change) throws(DatabaseError) {
    let event = change.event
    guard let author = event.other, author != event.user else { return }
    insert.bind(1, event.user)
    insert.bind(2, author)
    insert.bind(3, event.id)
    try insert.run()
  }
}
