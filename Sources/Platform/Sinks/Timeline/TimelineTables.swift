import Database
import Language
import Social

/// Posts, bonds and profiles. Timelines are built from these tables when they are read. A new post is not copied to
/// followers, so popular authors cost no more than others.
struct TimelineTables: SinkTables {
  enum PostKind: Int64 {
    case post = 1
    case comment, share
  }
  /// The kinds of counts in `tally`, for a post or a user.
  enum TallyKind: Int64 {
    case likes = 1
    case followers
    case comments = 4
    case shares
  }

  /// `about` is a post, and `target` a post or a user. A share is a row of `post`, because it has an id and a place in
  /// timelines; `tally` counts the people who shared. `profile` has a row for each part. For a handle, `key` is its
  /// folded form, and `since` says when the user took it. The triggers only count.
  static let schema = """
    CREATE TABLE post(
      user, id BLOB, kind INTEGER NOT NULL, about BLOB, text TEXT NOT NULL, stamp INTEGER NOT NULL, edited INTEGER,
      attachments TEXT, app_id TEXT, PRIMARY KEY (user, id)
    ) WITHOUT ROWID;
    CREATE INDEX post_shown ON post(user, id, kind) WHERE kind <> 2;
    CREATE INDEX post_comment ON post(about, id) WHERE kind = 2;
    CREATE INDEX post_share ON post(about, user, id) WHERE kind = 3;
    CREATE INDEX post_app ON post(app_id, kind) WHERE app_id NOT NULL;
    CREATE TABLE bond(
      user, kind INTEGER, target, id BLOB NOT NULL, stamp INTEGER NOT NULL, PRIMARY KEY (user, kind, target)
    ) WITHOUT ROWID;
    CREATE INDEX bond_follower ON bond(target, id) WHERE kind = 2;
    CREATE INDEX bond_blocker ON bond(target) WHERE kind = 6;
    CREATE TABLE profile(
      user, part TEXT, value TEXT NOT NULL, stamp INTEGER NOT NULL, key TEXT, since INTEGER, PRIMARY KEY (user, part)
    ) WITHOUT ROWID;
    CREATE INDEX profile_handle ON profile(key, since) WHERE key NOT NULL;
    CREATE TABLE tally(target, kind INTEGER, n INTEGER NOT NULL, PRIMARY KEY (target, kind)) WITHOUT ROWID;
    CREATE TRIGGER post_insert AFTER INSERT ON post WHEN new.kind = 2 OR new.kind = 3 AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = 3 AND about = new.about AND user = new.user AND id <> new.id)
    BEGIN
      INSERT INTO tally VALUES (new.about, new.kind + 2, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER post_delete AFTER DELETE ON post WHEN old.kind = 2 OR old.kind = 3 AND NOT EXISTS (
      SELECT 1 FROM post INDEXED BY post_share WHERE kind = 3 AND about = old.about AND user = old.user)
    BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.about AND kind = old.kind + 2;
      DELETE FROM tally WHERE target = old.about AND kind = old.kind + 2 AND n = 0;
    END;
    CREATE TRIGGER bond_insert AFTER INSERT ON bond WHEN new.kind < 3 BEGIN
      INSERT INTO tally VALUES (new.target, new.kind, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER bond_delete AFTER DELETE ON bond WHEN old.kind < 3 BEGIN
      UPDATE tally SET n = n - 1 WHERE target = old.target AND kind = old.kind;
      DELETE FROM tally WHERE target = old.target AND kind = old.kind AND n = 0;
    END;
    """

  private let insertPost: Statement
  private let editPost: Statement
  private let deletePost: Statement
  private let deleteShares: Statement
  private let insertBond: Statement
  private let deleteBond: Statement
  private let describe: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insertPost = try connection.prepare("INSERT OR IGNORE INTO post VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
    editPost = try connection.prepare(
      """
      UPDATE post SET text = ?3, edited = ?4, attachments = coalesce(?5, attachments)
      WHERE user = ?1 AND id = ?2 AND kind <> 3
      """)
    deletePost = try connection.prepare("DELETE FROM post WHERE user = ? AND id = ?")
    deleteShares = try connection.prepare(
      "DELETE FROM post INDEXED BY post_share WHERE user = ?1 AND kind = 3 AND about = ?3 AND stamp <= ?4")
    insertBond = try connection.prepare(
      "INSERT INTO bond VALUES (?, ?, ?, ?4, ?5) ON CONFLICT DO UPDATE SET id = ?4, stamp = ?5 WHERE stamp <= ?5")
    deleteBond = try connection.prepare("DELETE FROM bond WHERE user = ? AND kind = ? AND target = ? AND stamp <= ?")
    describe = try connection.prepare(
      """
      INSERT INTO profile VALUES (?, ?, ?3, ?4, ?5, ?6) ON CONFLICT DO UPDATE
        SET value = ?3, stamp = ?4, key = ?5, since = iif(key = ?5, since, ?6) WHERE stamp <= ?4
      """)
  }

  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .post(let text): try write(change, .post, text)
    case .comment(_, let text): try write(change, .comment, text)
    case .share: try write(change, .share, "")
    case .edit(let post, let text):
      editPost.bind(keyOf: post)
      editPost.bind(3, text)
      editPost.bind(4, change.stamp)
      editPost.bind(5, json: change.event.attachments)
      try editPost.run()
    case .delete(let post):
      deletePost.bind(keyOf: post)
      try deletePost.run()
    case .profile(let parts):
      for (part, value) in parts { try describe(change, part, value) }
    default:
      guard let (bond, begins) = Bond.of(change.event) else { return }
      if begins { try begin(bond, change) } else { try end(bond, change) }
    }
  }

  private func write(_ change: Change, _ kind: PostKind, _ text: String) throws(DatabaseError) {
    insertPost.bind(keyOf: change.event.postID)
    insertPost.bind(3, kind.rawValue)
    insertPost.bind(4, optional: change.event.about)
    insertPost.bind(5, text)
    insertPost.bind(6, change.stamp)
    if let edited = change.edited { insertPost.bind(7, edited) } else { insertPost.bindNull(7) }
    insertPost.bind(8, json: change.event.attachments)
    insertPost.bind(9, optional: change.event.appID)
    try insertPost.run()
  }

  private func begin(_ bond: Bond, _ change: Change) throws(DatabaseError) {
    insertBond.bind(bond)
    insertBond.bind(4, change.event.id)
    insertBond.bind(5, change.stamp)
    try insertBond.run()
  }

  private func end(_ bond: Bond, _ change: Change) throws(DatabaseError) {
    let delete = bond.kind == .share ? deleteShares : deleteBond
    delete.bind(bond)
    delete.bind(4, change.stamp)
    try delete.run()
  }

  private func describe(_ change: Change, _ part: ProfileField, _ value: String) throws(DatabaseError) {
    let isHandle = part == .handle && !value.isEmpty
    describe.bind(1, change.event.user)
    describe.bind(2, part.rawValue)
    describe.bind(3, value)
    describe.bind(4, change.stamp)
    describe.bind(5, optional: isHandle ? Entity.key(of: value) : nil)
    // Not the event's own time, or a client could take a handle from its owner with an older one.
    if isHandle { describe.bind(6, change.arrival) } else { describe.bindNull(6) }
    try describe.run()
  }

  func expire(now: Int64) {}
}
