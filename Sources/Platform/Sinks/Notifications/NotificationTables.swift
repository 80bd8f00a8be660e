import Database
import Language
import Social
import Visibility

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
  /// The id of imported mentions. They notify nobody, also after an edit that keeps them.
  static let imported = EventID(atLeast: 0)

  /// A mention in a late event has a second row with this key, whose `id` is the arrival time. So `mention_key` also
  /// finds mentions by arrival, and every release deletes that row with its post. No mentioned name has a space.
  static func lateKey(_ key: String) -> String { "late " + key }

  private let insert: any RowWrite
  private let takeBack: any RowWrite
  private let delete: any RowWrite
  private let unmention: any RowWrite
  private let mention: any RowWrite

  init(_ prepare: Prepare) throws(DatabaseError) {
    insert = try prepare(.tell)
    takeBack = try prepare(.takeBack)
    delete = try prepare(.deleteTold)
    unmention = try prepare(.unmention)
    mention = try prepare(.mention)
  }

  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .like(let post): try tell(change, .like, .post(post))
    case .comment(let post, _) where !change.event.isImported: try tell(change, .comment, .post(post))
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
    if change.event.type == .edit { try removeMentions(of: post, except: keys + keys.map(Self.lateKey)) }
    try addMentions(keys, in: post, id: change.event.isImported ? Self.imported : change.event.id)
    if !change.event.isImported, change.event.isLate(arrival: change.arrival) {
      try addMentions(keys.map(Self.lateKey), in: post, id: EventID(atLeast: change.arrival))
    }
  }

  private func addMentions(_ keys: [String], in post: PostID, id: EventID) throws(DatabaseError) {
    for key in keys {
      mention.bind(keyOf: post)
      mention.bind(3, key)
      mention.bind(4, id)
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
    unmention.bind(keyOf: post)
    unmention.bind(3, kept.map { "\n\($0)\n" }.joined())
    try unmention.run()
  }
}
