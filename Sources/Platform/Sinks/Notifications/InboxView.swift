import Database
import Social
import Visibility

/// One notification: "7, 12 and 40 others liked your post".
public struct Notice: Sendable, Equatable {
  public enum Kind: String, Sendable {
    case like, comment, share, follow, mention
    /// A follow of a private account.
    case followRequest = "follow_request"
    /// Another user has accepted this user's follow.
    case followAccepted = "follow_accepted"
    case takeDown = "take_down"
    case restore, suspend, unsuspend
  }

  public var kind: Kind
  /// The post that it is about, or that has the mention. Nil for `follow`.
  public var post: PostID?
  /// The number of different people in this half day.
  public var people: Int64
  /// The three newest of these people.
  public var names: [UserID]
  /// The newest event. Its time is the time of the notification.
  public var newest: EventID
  /// The post, or for `comment` the newest comment. Nil if the timeline's results do not have it yet.
  public var quoted: VisiblePost?
  public var text: String? { quoted?.text }
  /// Whether it is newer than the user's read mark, or arrived after it.
  public var isUnread = true
  /// The stamp of a notification about a single event. Unlike the time in an id, it is never ahead of the arrival.
  package var stamp: Int64
  /// Nil unless it is about a moderator's decision.
  public var terms: Ruling.Terms?

  /// Why a sanction was imposed. A moderator's `reason` is confidential, so it cannot replace a missing statement.
  package var explanation: String? {
    guard kind == .takeDown || kind == .suspend else { return nil }
    let subject = kind == .takeDown ? "this post" : "your account"
    return terms?.statement ?? "A moderator found that \(subject) breaks the rules of this service."
  }

  /// The newest comment, if it is about comments.
  public var comment: PostID? { kind == .comment ? names.first.map { PostID(author: $0, id: newest) } : nil }

  package init(kind: Kind, post: PostID?, people: Int64, names: [UserID], newest: EventID) {
    self.kind = kind
    self.post = post
    self.people = people
    self.names = names
    self.newest = newest
    stamp = newest.milliseconds
  }
}

/// Typed look-ups in the tables of the notifications. They return facts, and hide nothing.
package struct InboxView {
  /// Reactions of one kind to one thing in one half day.
  package struct Group: Hashable, Sendable {
    package var slot: Int64
    var storedKind: NotificationTables.Kind
    package var about: Bond.Target

    package var post: PostID? { if case .post(let post) = about { post } else { nil } }

    package var kind: Notice.Kind {
      switch storedKind {
      case .like: .like
      case .comment: .comment
      case .share: .share
      case .follow: .follow
      }
    }
  }

  package typealias Sum = (people: Int64, newest: EventID)
  package typealias Told = (id: EventID, reaction: Reaction)

  package static let maximumMentions = NotificationTables.maximumMentions

  let rows: any SinkRows

  package static func slot(_ id: EventID) -> Int64 { NotificationTables.slot(id) }

  /// An id above all others of this one's half day.
  package static func endOfSlot(_ id: EventID) -> EventID {
    EventID(atLeast: (slot(id) + 1) * NotificationTables.slotMilliseconds)
  }

  package func isGone(_ user: UserID) throws(DatabaseError) -> Bool { try !rows.gone(among: [user]).isEmpty }

  package func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress] {
    try rows.progress(around: users)
  }

  package func deleted(among posts: [PostID]) throws(DatabaseError) -> [PostID] {
    try rows.own(
      "SELECT 1 FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL", each: posts, { [$0.author, $0.id] },
      read: { post, _ in post })
  }

  package func mentions(_ key: String, before: EventID, count: Int) throws(DatabaseError) -> [Notice] {
    let sql = """
      SELECT user, post, id FROM mention WHERE key = ?1 AND id < ?2
        AND id > coalesce((SELECT r.id FROM retention r WHERE r.one = 1 AND r.id > ?3), ?3) ORDER BY id DESC LIMIT ?4
      """
    return try rows.all(sql, key, before, NotificationTables.imported, count, read: Self.mention)
  }

  /// For each key, at least `count` of its mentions in posts that a late event wrote or edited after `time`.
  package func lateMentions(_ keys: [String], after time: Int64, count: Int) throws(DatabaseError)
    -> [(key: String, notice: Notice)]
  {
    // `|| ''` keeps the planners from the index of keys.
    let sql = """
      SELECT * FROM (SELECT user, post,
          (SELECT m.id FROM mention m WHERE m.user = l.user AND m.post = l.post AND m.key || '' = ?2) AS added
        FROM mention l WHERE key = ?1 AND id > ?3) AS late
      WHERE added > coalesce((SELECT r.id FROM retention r WHERE r.one = 1), ?4) LIMIT ?5
      """
    return try rows.all(
      sql, each: keys,
      { [NotificationTables.lateKey($0), $0, EventID(atLeast: time), NotificationTables.imported, count] },
      read: { key, row in Self.mention(row).map { (key, $0) } })
  }

  private static func mention(_ row: any ResultRow) -> Notice? {
    guard let post = row.entry(0), let id = row.eventID(2) else { return nil }
    return Notice(kind: .mention, post: post, people: 1, names: [post.author], newest: id)
  }

  /// For each post, when the names with these keys came into it.
  package func mentionTimes(in posts: [PostID]) throws(DatabaseError) -> [PostID: [String: Int64]] {
    var times: [PostID: [String: Int64]] = [:]
    try rows.lookUp(
      "SELECT key, id FROM mention WHERE user = ?1 AND post = ?2", posts.map { [$0.author, $0.id] }, isOwn: true
    ) {
      times[posts[$0], default: [:]][$1.text(0)] = max(posts[$0].id.milliseconds, $1.eventID(1)?.milliseconds ?? 0)
    }
    return times
  }

  /// The half day in which about so many groups are reached, or the last one with a group.
  package func slot(of user: UserID, groups count: Int, before end: Int64) throws(DatabaseError) -> Int64? {
    let sql = """
      SELECT slot FROM notice WHERE recipient = ?1 AND slot < ?2
        AND slot >= coalesce((SELECT r.slot FROM retention r WHERE r.one = 1), 0) ORDER BY slot DESC LIMIT ?3
      """
    return try rows.all(sql, user, end, count) { $0.integer(0) }.sorted(by: >).prefix(count).last
  }

  /// Each partition only has the actions of its own users, so their numbers can be added.
  package func groups(of user: UserID, in slots: Range<Int64>) throws(DatabaseError) -> [Group: Sum] {
    let sums = try rows.all(
      "SELECT kind, about, people, newest, slot FROM notice WHERE recipient = ?1 AND slot >= ?2 AND slot < ?3", user,
      slots.lowerBound, slots.upperBound
    ) { row -> (Group, Sum)? in
      guard let kind = NotificationTables.Kind(rawValue: row.integer(0)), let newest = row.eventID(3) else {
        return nil
      }
      let about = kind == .follow ? nil : row.postID(1)
      return (
        Group(slot: row.integer(4), storedKind: kind, about: about.map { .post($0) } ?? .user(user)),
        (row.integer(2), newest)
      )
    }
    return Dictionary(sums) { ($0.people + $1.people, max($0.newest, $1.newest)) }
  }

  /// At least the newest `count` reactions of each group.
  package func newest(in groups: [Group], count: Int) throws(DatabaseError) -> [[Told]] {
    let length = NotificationTables.slotMilliseconds
    let keys = groups.map { group -> [any QueryValue] in
      let start = group.slot * length
      return [group.about, group.storedKind.rawValue, EventID(atLeast: start), EventID(atLeast: start + length), count]
    }
    var lists = [[Told]](repeating: [], count: groups.count)
    try rows.lookUp(
      "SELECT user, id, stamp FROM told WHERE about = ?1 AND kind = ?2 AND id >= ?3 AND id < ?4 ORDER BY id DESC LIMIT ?5",
      keys, isOwn: false
    ) { place, row in
      guard let id = row.eventID(1) else { return }
      lists[place].append((id, Reaction(row.user(0), to: groups[place].about, at: row.integer(2))))
    }
    return lists
  }

  /// For each reaction, its user's newest ones of the same kind and target with a stamp up to `time`, in any half day.
  package func predecessors(of reactions: [(group: Group, told: Told)], until time: Int64) throws(DatabaseError)
    -> [[Told]]
  {
    let sql = """
      SELECT id, stamp FROM told WHERE user = ?1 AND kind = ?2 AND about = ?3 AND stamp <= ?4 ORDER BY stamp DESC LIMIT 20
      """
    let keys = reactions.map { group, told -> [any QueryValue] in
      [told.reaction.user, group.storedKind.rawValue, group.about, time]
    }
    var found = [[Told]](repeating: [], count: reactions.count)
    try rows.lookUp(sql, keys, isOwn: true) { place, row in
      var reaction = reactions[place].told.reaction
      reaction.stamp = row.integer(1)
      if let id = row.eventID(0) { found[place].append((id, reaction)) }
    }
    return found
  }

  /// The reactions of these people in each group.
  package func reactions(in groups: [Group], by people: Set<UserID>) throws(DatabaseError) -> [[Told]] {
    var keys: [[any QueryValue]] = []
    for group in groups {
      for user in people { keys.append([user, group.about, group.storedKind.rawValue, group.slot]) }
    }
    var lists = [[Told]](repeating: [], count: groups.count)
    try rows.lookUp(
      "SELECT user, stamp, id FROM told WHERE user = ?1 AND about = ?2 AND kind = ?3 AND slot = ?4", keys, isOwn: true
    ) { number, row in
      let place = number / people.count
      guard let id = row.eventID(2) else { return }
      lists[place].append((id, Reaction(row.user(0), to: groups[place].about, at: row.integer(1))))
    }
    return lists
  }
}

extension SocialReader {
  package func inbox<Result: Sendable>(_ body: (InboxView) throws(DatabaseError) -> Result) throws(DatabaseError)
    -> Result
  {
    try store.read(.notifications) { rows throws(DatabaseError) in try body(InboxView(rows: rows)) }
  }
}
