import Database
import Social

/// Actions that concern other users, and groups of them for notifications: "7 and 41 others liked your post".
struct NotificationTables: SinkTables {
  /// Do not change these numbers, because they are stored in the tables.
  enum Kind: Int64 {
    case like = 1
    case comment, share, follow
  }

  /// Half a day. Groups depend on the events' own time, not on when they arrive.
  static let slotMilliseconds: Int64 = 12 * 3_600_000

  static func slot(_ id: EventID) -> Int64 { id.milliseconds / slotMilliseconds }

  /// `about` is a post as bytes, or the recipient's number for `follow`. `people` counts users, not events. `erased` has
  /// the posts that the user deleted. Others' reactions to them are in other files, and stay there.
  static let schema = """
    CREATE TABLE told(
      user INTEGER, kind INTEGER, about, id BLOB, recipient INTEGER NOT NULL, slot INTEGER NOT NULL,
      PRIMARY KEY (user, kind, about, id)
    ) WITHOUT ROWID;
    CREATE INDEX told_about ON told(about, kind, id);
    CREATE TABLE notice(
      recipient INTEGER, slot INTEGER, kind INTEGER, about, people INTEGER NOT NULL, newest BLOB NOT NULL,
      PRIMARY KEY (recipient, slot, kind, about)
    ) WITHOUT ROWID;
    CREATE TABLE erased(user INTEGER, id BLOB, PRIMARY KEY (user, id)) WITHOUT ROWID;
    CREATE TRIGGER told_insert AFTER INSERT ON told BEGIN
      INSERT INTO notice VALUES (new.recipient, new.slot, new.kind, new.about, 1, new.id)
        ON CONFLICT DO UPDATE SET newest = max(newest, excluded.newest), people = people + NOT EXISTS (
          SELECT 1 FROM told
          WHERE user = new.user AND kind = new.kind AND about = new.about AND slot = new.slot AND id <> new.id);
    END;
    CREATE TRIGGER told_delete AFTER DELETE ON told BEGIN
      UPDATE notice SET people = people - NOT EXISTS (
          SELECT 1 FROM told WHERE user = old.user AND kind = old.kind AND about = old.about AND slot = old.slot)
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about;
      DELETE FROM notice
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about AND people = 0;
      UPDATE notice SET newest = (
          SELECT id FROM told
          WHERE about = old.about AND kind = old.kind AND slot = old.slot AND id < old.id ORDER BY id DESC LIMIT 1)
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about
          AND newest = old.id;
    END;
    """

  private let insert: Statement
  private let deleteKind: Statement
  private let delete: Statement
  private let erase: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insert = try connection.prepare("INSERT INTO told VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")
    deleteKind = try connection.prepare("DELETE FROM told WHERE user = ? AND kind = ? AND about = ?")
    delete = try connection.prepare("DELETE FROM told WHERE user = ? AND kind IN (2, 3) AND id = ?")
    erase = try connection.prepare("INSERT INTO erased VALUES (?, ?) ON CONFLICT DO NOTHING")
  }

  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError) {
    switch event.action {
    case .like(let post): try tell(event, .like, post)
    case .comment(let post, _): try tell(event, .comment, post)
    case .share(let post): try tell(event, .share, post)
    case .follow(let user):
      insert.bind(3, user)
      try tell(event, .follow, recipient: user)
    case .unlike(let post):
      deleteKind.bind(3, post)
      try takeBack(event, .like)
    case .unfollow(let user):
      deleteKind.bind(3, user)
      try takeBack(event, .follow)
    case .delete(let post):
      delete.bind(1, post.author)
      delete.bind(2, post.id)
      try delete.run()
      erase.bind(1, post.author)
      erase.bind(2, post.id)
      try erase.run()
    default: break
    }
  }

  private func tell(_ event: Event, _ kind: Kind, _ post: PostID) throws(DatabaseError) {
    // Users get no notifications about their own actions.
    if post.author == event.user { return }
    insert.bind(3, post)
    try tell(event, kind, recipient: post.author)
  }

  private func tell(_ event: Event, _ kind: Kind, recipient: Int64) throws(DatabaseError) {
    insert.bind(1, event.user)
    insert.bind(2, kind.rawValue)
    insert.bind(4, event.id)
    insert.bind(5, recipient)
    insert.bind(6, Self.slot(event.id))
    try insert.run()
  }

  private func takeBack(_ event: Event, _ kind: Kind) throws(DatabaseError) {
    deleteKind.bind(1, event.user)
    deleteKind.bind(2, kind.rawValue)
    try deleteKind.run()
  }

  func expire(now: Int64) {}
}
