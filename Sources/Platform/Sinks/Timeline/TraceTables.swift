import Database
import Social

/// What stays of deleted comments and shares: their ids, and the posts that they were about. They are part of the
/// timeline's results.
struct TraceTables {
  /// `stub` keeps threads together, so it outlasts accounts. With `unshared`, a reaction to a share still finds the post.
  static let all: [ResultTable] = [
    ResultTable("stub", ["user": .user, "id": .id, "about": .post], key: "user, id", owner: .userForGood),
    ResultTable("unshared", ["user": .user, "id": .id, "about": .post], key: "user, id"),
  ]
  static let indexes = "CREATE INDEX stub_about ON stub(about, id);"

  private let keepOne: [any RowWrite]
  private let keepShares: any RowWrite
  private let keepComments: any RowWrite

  /// Prepare these between the statements that insert posts and those that delete them.
  init(_ prepare: Prepare) throws(DatabaseError) {
    func keep(in table: String, given columns: String, _ source: String) throws(DatabaseError) -> any RowWrite {
      let rows = "SELECT p.user, p.id, p.about FROM given g CROSS JOIN post p \(source) AND p.user = g.user"
      return try prepare(WriteSQL(given: columns, "INSERT INTO \(table) \(rows) ON CONFLICT DO NOTHING"))
    }
    keepOne = [
      try keep(in: "stub", given: "user bytea, id uuid", "WHERE p.id = g.id AND p.kind = \(post: .comment)"),
      try keep(in: "unshared", given: "user bytea, id uuid", "WHERE p.id = g.id AND p.kind = \(post: .share)"),
    ]
    keepShares = try keep(
      in: "unshared", given: "user bytea, about bytea, stamp bigint",
      "INDEXED BY post_share WHERE p.kind = \(post: .share) AND p.about = g.about AND p.stamp <= g.stamp")
    keepComments = try keep(in: "stub", given: "user bytea", "WHERE p.kind = \(post: .comment)")
  }

  /// Call it before the event deletes its rows.
  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .delete(let post):
      for write in keepOne {
        write.bind(keyOf: post)
        try write.run()
      }
    case .unshare(let post):
      keepShares.bind(1, change.event.user)
      keepShares.bind(2, post)
      keepShares.bind(3, change.stamp)
      try keepShares.run()
    case .deleteAccount:
      keepComments.bind(1, change.event.user)
      try keepComments.run()
    default: break
    }
  }
}
