import Database
import Social

/// Posts, follows and likes. Timelines are built from these tables when they are read. A new post is not copied to
/// followers, so popular authors cost no more than others.
struct TimelineTables: SinkTables {
  enum PostKind: Int64 {
    case post = 1
    case comment, share
  }
  enum BondKind: Int64 {
    case like = 1
    case follow, mute
  }
  /// The kinds of counts in `tally`, for a post or a user.
  enum TallyKind: Int64 {
    case likes = 1
    case followers, mutes, comments, shares
  }

  /// `about` and `target` are posts as bytes (`PostID`) or users as numbers. With the two indexes, a timeline does not read
  /// a user's many comments, and a page of comments does not read a post's many shares.
  static let schema = """
    CREATE TABLE post(
      user INTEGER, id BLOB, kind INTEGER NOT NULL, about BLOB, text TEXT NOT NULL, PRIMARY KEY (user, id)
    ) WITHOUT ROWID;
    CREATE INDEX post_shown ON post(user, id) WHERE kind <> 2;
    CREATE INDEX post_comment ON post(about, id) WHERE kind = 2;
    CREATE TABLE bond(
      user INTEGER, kind INTEGER, target, id BLOB NOT NULL, PRIMARY KEY (user, kind, target)
    ) WITHOUT ROWID;
    CREATE TABLE tally(target, kind INTEGER, n INTEGER NOT NULL, PRIMARY KEY (target, kind)) WITHOUT ROWID;
    CREATE TRIGGER post_insert AFTER INSERT ON post WHEN new.about IS NOT NULL BEGIN
      INSERT INTO tally VALUES (new.about, new.kind + 2, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER post_delete AFTER DELETE ON post WHEN old.about IS NOT NULL BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.about AND kind = old.kind + 2;
      DELETE FROM tally WHERE target = old.about AND kind = old.kind + 2 AND n = 0;
    END;
    CREATE TRIGGER bond_insert AFTER INSERT ON bond BEGIN
      INSERT INTO tally VALUES (new.target, new.kind, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER bond_delete AFTER DELETE ON bond BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.target AND kind = old.kind;
      DELETE FROM tally WHERE target = old.target AND kind = old.kind AND n = 0;
    END;
    """

  private let insertPost: Statement
  private let deletePost: Statement
  private let insertBond: Statement
  private let deleteBond: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insertPost = try connection.prepare("INSERT INTO post VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")
    deletePost = try connection.prepare("DELETE FROM post WHERE user = ? AND id = ?")
    insertBond = try connection.prepare(
      "INSERT INTO bond VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET id = excluded.id")
    deleteBond = try connection.prepare("DELETE FROM bond WHERE user = ? AND kind = ? AND target = ?")
  }

  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError) {
    switch event.action {
    case .post(let text): try write(event, .post, nil, text)
    case .comment(let post, let text): try write(event, .comment, post, text)
    case .share(let post): try write(event, .share, post, "")
    case .delete(let post):
      deletePost.bind(1, post.author)
      deletePost.bind(2, post.id)
      try deletePost.run()
    case .like(let post):
      insertBond.bind(3, post)
      try begin(event, .like)
    case .follow(let user):
      insertBond.bind(3, user)
      try begin(event, .follow)
    case .mute(let user):
      insertBond.bind(3, user)
      try begin(event, .mute)
    case .unlike(let post):
      deleteBond.bind(3, post)
      try end(event, .like)
    case .unfollow(let user):
      deleteBond.bind(3, user)
      try end(event, .follow)
    case .unmute(let user):
      deleteBond.bind(3, user)
      try end(event, .mute)
    default: break
    }
  }

  private func write(_ event: Event, _ kind: PostKind, _ about: PostID?, _ text: String) throws(DatabaseError) {
    insertPost.bind(1, event.user)
    insertPost.bind(2, event.id)
    insertPost.bind(3, kind.rawValue)
    if let about { insertPost.bind(4, about) } else { insertPost.bindNull(4) }
    insertPost.bind(5, text)
    try insertPost.run()
  }

  private func begin(_ event: Event, _ kind: BondKind) throws(DatabaseError) {
    insertBond.bind(1, event.user)
    insertBond.bind(2, kind.rawValue)
    insertBond.bind(4, event.id)
    try insertBond.run()
  }

  private func end(_ event: Event, _ kind: BondKind) throws(DatabaseError) {
    deleteBond.bind(1, event.user)
    deleteBond.bind(2, kind.rawValue)
    try deleteBond.run()
  }

  func expire(now: Int64) {}
}
