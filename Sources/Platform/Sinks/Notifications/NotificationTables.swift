import Database
import Language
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

  /// The most users that one post notifies by mentions.
  static let maximumMentions = 20

  /// `about` is a post, or the recipient for `follow`. `people` counts users, not events. Reactions to a deleted post
  /// are in other files, and stay there. `mention` has the key of a name, because only readers can find its owner, who
  /// may be in another partition; `id` is the event that brought the name into the post.
  static let schema = """
    CREATE TABLE told(
      user, kind INTEGER, about, id BLOB, recipient NOT NULL, slot INTEGER NOT NULL, stamp INTEGER NOT NULL,
      PRIMARY KEY (user, kind, about, id)
    ) WITHOUT ROWID;
    CREATE INDEX told_about ON told(about, kind, id);
    CREATE TABLE notice(
      recipient, slot INTEGER, kind INTEGER, about, people INTEGER NOT NULL, newest BLOB NOT NULL,
      PRIMARY KEY (recipient, slot, kind, about)
    ) WITHOUT ROWID;
    CREATE TABLE mention(user, post BLOB, key TEXT, id BLOB NOT NULL, PRIMARY KEY (user, post, key)) WITHOUT ROWID;
    CREATE INDEX mention_key ON mention(key, id);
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
          WHERE about = old.about AND kind = old.kind AND slot = old.slot AND id <= old.id ORDER BY id DESC LIMIT 1)
        WHERE recipient = old.recipient AND slot = old.slot AND kind = old.kind AND about = old.about
          AND newest = old.id;
    END;
    """

  private let insert: Statement
  private let takeBack: Statement
  private let delete: Statement
  private let mention: Statement
  private let findMentions: Statement
  private let unmention: Statement

  init(_ connection: Connection) throws(DatabaseError) {
    insert = try connection.prepare("INSERT INTO told VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")
    takeBack = try connection.prepare("DELETE FROM told WHERE user = ? AND kind = ? AND about = ? AND stamp <= ?")
    delete = try connection.prepare("DELETE FROM told WHERE user = ? AND kind IN (2, 3) AND id = ?")
    mention = try connection.prepare("INSERT OR IGNORE INTO mention VALUES (?, ?, ?, ?)")
    findMentions = try connection.prepare("SELECT key FROM mention WHERE user = ? AND post = ?")
    unmention = try connection.prepare("DELETE FROM mention WHERE user = ? AND post = ? AND key = ?")
  }

  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .like(let post): try tell(change, .like, .post(post))
    case .comment(let post, _): try tell(change, .comment, .post(post))
    case .share(let post): try tell(change, .share, .post(post))
    case .follow(let user): try tell(change, .follow, .user(user))
    case .unlike(let post): try takeBack(change, .like, .post(post))
    case .unshare(let post): try takeBack(change, .share, .post(post))
    case .unfollow(let user): try takeBack(change, .follow, .user(user))
    case .delete(let post):
      delete.bind(keyOf: post)
      try delete.run()
      try removeMentions(of: post, except: [])
    default: break
    }
    guard let (post, text) = change.event.writing else { return }
    let keys = Entity.mentions(in: text).prefix(Self.maximumMentions).map(\.key)
    if change.event.type == .edit { try removeMentions(of: post, except: keys) }
    for key in keys {
      mention.bind(keyOf: post)
      mention.bind(3, key)
      mention.bind(4, change.event.id)
      try mention.run()
    }
  }

  private func tell(_ change: Change, _ kind: Kind, _ about: Bond.Target) throws(DatabaseError) {
    // Users get no notifications about their own actions.
    guard let recipient = change.event.other, recipient != change.event.user else { return }
    insert.bind(1, change.event.user)
    insert.bind(2, kind.rawValue)
    insert.bind(3, about)
    insert.bind(4, change.event.id)
    insert.bind(5, recipient)
    insert.bind(6, Self.slot(change.event.id))
    insert.bind(7, change.stamp)
    try insert.run()
  }

  private func takeBack(_ change: Change, _ kind: Kind, _ about: Bond.Target) throws(DatabaseError) {
    takeBack.bind(1, change.event.user)
    takeBack.bind(2, kind.rawValue)
    takeBack.bind(3, about)
    takeBack.bind(4, change.stamp)
    try takeBack.run()
  }

  /// Those who stay in an edited post are not notified again.
  private func removeMentions(of post: PostID, except kept: [String]) throws(DatabaseError) {
    findMentions.bind(keyOf: post)
    for key in try findMentions.all({ $0.text(0) }) where !kept.contains(key) {
      unmention.bind(keyOf: post)
      unmention.bind(3, key)
      try unmention.run()
    }
  }

  func expire(now: Int64) {}
}
