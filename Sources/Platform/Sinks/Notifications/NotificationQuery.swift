import Database
import Primitives
import Social

/// One notification: "7, 12 and 40 others liked your post".
public struct Notice: Sendable, Equatable {
  public enum Kind: String, Sendable { case like, comment, share, follow, mention }

  public var kind: Kind
  /// The post that it is about, or that has the mention. Nil for `follow`.
  public var post: PostID?
  /// The number of different people in this half day.
  public var people: Int64
  /// The three newest of these people.
  public var names: [UserID]
  /// The newest event. Its time is the time of the notification.
  public var newest: EventID
}

extension SocialReader {
  /// The notifications of a user, without hidden people and missing posts. `limit` is at most 200.
  public func notifications(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError)
    -> Page<Notice, EventID>
  {
    try read(.notifications) { files throws(DatabaseError) in
      if try files.isGone(user) { return Page() }
      return try view(as: user) { view throws(DatabaseError) in
        try Inbox(user: user, files: files, view: view).page(limit: limit, before: before ?? .afterAll)
      }
    }
  }
}

private struct Inbox {
  let user: UserID
  let files: [ResultFile]
  let view: TimelineView

  private struct Entry: Comparable {
    var notice: Notice

    static func < (a: Entry, b: Entry) -> Bool { a.notice.newest < b.notice.newest }
  }

  /// Reactions of one kind to one thing in one half day.
  private struct Group: Hashable {
    var slot: Int64
    var kind: NotificationTables.Kind
    var about: Bond.Target
  }

  func page(limit: Int, before: EventID) throws(DatabaseError) -> Page<Notice, EventID> {
    let keys = Array(try view.mentionKeys(of: user))
    var entries = try Merge<Entry>(lists: 1 + files.count * keys.count) { list, last throws(DatabaseError) in
      let before = last?.notice.newest ?? before
      guard list > 0 else { return try reactions(before: before, count: limit + 1) }
      return try mentions(keys[(list - 1) % keys.count], in: files[(list - 1) / keys.count], before, count: limit + 1)
    }
    var mentioning: Set<PostID?> = []
    return try .filled(to: limit) { () throws(DatabaseError) in
      guard let notice = try entries.next()?.notice else { return nil }
      // A post may have the user's handle and id.
      let isNew = notice.kind != .mention || mentioning.insert(notice.post).inserted
      return (notice.newest, isNew ? try visible(notice) : nil)
    }
  }

  private func visible(_ notice: Notice) throws(DatabaseError) -> Notice? {
    guard let id = notice.post else { return notice }
    if notice.kind == .mention, id.author == user || view.hidden.contains(id.author) { return nil }
    guard let post = try view.stored(id) else { return try isMissing(id, at: notice.newest) ? nil : notice }
    // The author of a post already hears of each comment.
    return notice.kind == .mention && (post.about?.author == user || view.hides(post)) ? nil : notice
  }

  /// Whether a post that the timeline lacks was deleted or never existed. The timeline's consumer may only be late.
  private func isMissing(_ post: PostID, at reaction: EventID) throws(DatabaseError) -> Bool {
    guard let file = files.file(ofUser: post.author), let own = try file.cursor() else { return false }
    let deletion = try file.statement("SELECT 1 FROM amend WHERE user = ? AND id = ? AND text IS NULL")
    deletion.bind(keyOf: post)
    if try deletion.hasRow() { return true }
    guard let timeline = try view.files.file(ofUser: post.author)?.cursor() else { return false }
    return timeline.next >= own.next || timeline.time > reaction.milliseconds + 1000
  }

  private func mentions(_ key: String, in file: ResultFile, _ before: EventID, count: Int) throws(DatabaseError)
    -> [Entry]
  {
    let rows = try file.statement("SELECT user, post, id FROM mention WHERE key = ? AND id < ? ORDER BY id DESC LIMIT ?")
    rows.bind(1, key)
    rows.bind(2, before)
    rows.bind(3, Int64(count))
    return try rows.all { row in
      guard let post = row.eventID(1), let id = row.eventID(2) else { return nil }
      let author = row.user(0)
      return Entry(notice: Notice(kind: .mention, post: PostID(author: author, id: post), people: 1, names: [author], newest: id))
    }
  }

  // MARK: - Reactions

  /// The next notices about reactions, from the first half day that has some.
  private func reactions(before: EventID, count: Int) throws(DatabaseError) -> [Entry] {
    var end = NotificationTables.slot(before) + 1
    while let slot = try slot(before: end) {
      var found: [Entry] = []
      for (group, sum) in try groups(in: slot).sorted(by: { $0.value.newest > $1.value.newest }) {
        // Without its hidden people, a group can only be older.
        if sum.newest >= before, view.hidden.isEmpty { continue }
        if found.count >= count, found[count - 1].notice.newest > sum.newest { break }
        guard let notice = try notice(group, people: sum.people), notice.newest < before else { continue }
        found.insert(Entry(notice: notice), at: found.binarySearch { $0.notice.newest < notice.newest })
      }
      if !found.isEmpty { return Array(found.prefix(count)) }
      end = slot
    }
    return []
  }

  private func slot(before end: Int64) throws(DatabaseError) -> Int64? {
    var slots: [Int64] = []
    for file in files {
      let row = try file.statement("SELECT slot FROM notice WHERE recipient = ? AND slot < ? ORDER BY slot DESC LIMIT 1")
      row.bind(1, user)
      row.bind(2, end)
      slots += try row.all { $0.integer(0) }
    }
    return slots.max()
  }

  /// Each file only has the actions of its own users, so their numbers can be added.
  private func groups(in slot: Int64) throws(DatabaseError) -> [Group: (people: Int64, newest: EventID)] {
    var groups: [Group: (people: Int64, newest: EventID)] = [:]
    for file in files {
      let rows = try file.statement("SELECT kind, about, people, newest FROM notice WHERE recipient = ? AND slot = ?")
      rows.bind(1, user)
      rows.bind(2, slot)
      try rows.eachRow {
        guard let kind = NotificationTables.Kind(rawValue: rows.integer(0)), let newest = rows.eventID(3) else { return }
        let about = kind == .follow ? nil : rows.postID(1)
        let group = Group(slot: slot, kind: kind, about: about.map { .post($0) } ?? .user(user))
        let sum = groups[group] ?? (0, newest)
        groups[group] = (sum.people + rows.integer(2), max(sum.newest, newest))
      }
    }
    return groups
  }

  /// Nil if all of its people are hidden.
  private func notice(_ group: Group, people: Int64) throws(DatabaseError) -> Notice? {
    // A small group is read whole. In a large one, each hidden person is looked up.
    let isSmall = people <= 2 * view.hidden.count
    var met: Set<UserID> = []
    var newest: [(id: EventID, user: UserID)] = []
    for file in files {
      let rows = try reactions(of: group, in: file, "ORDER BY id DESC")
      defer { rows.reset() }
      let enough = newest.count + 3
      while isSmall || newest.count < enough, try rows.step() {
        let person = rows.user(1)
        if met.insert(person).inserted, !view.hidden.contains(person), let id = rows.eventID(0) {
          newest.append((id, person))
        }
      }
    }
    newest.sort { $0.id > $1.id }
    guard let last = newest.first else { return nil }
    let kinds: [NotificationTables.Kind: Notice.Kind] = [.like: .like, .comment: .comment, .share: .share]
    var notice = Notice(
      kind: kinds[group.kind] ?? .follow, people: isSmall ? Int64(newest.count) : people - (try hiddenPeople(in: group)),
      names: newest.prefix(3).map(\.user), newest: last.id)
    if case .post(let post) = group.about { notice.post = post }
    return notice
  }

  private func hiddenPeople(in group: Group) throws(DatabaseError) -> Int64 {
    var count: Int64 = 0
    for person in view.hidden {
      guard let file = files.file(ofUser: person) else { continue }
      let row = try reactions(of: group, in: file, "AND user = ?5")
      row.bind(5, person)
      if try row.hasRow() { count += 1 }
    }
    return count
  }

  private func reactions(of group: Group, in file: ResultFile, _ rest: String) throws(DatabaseError) -> Statement {
    let rows = try file.statement("SELECT id, user FROM told WHERE about = ? AND kind = ? AND id >= ? AND id < ? " + rest)
    rows.bind(1, group.about)
    rows.bind(2, group.kind.rawValue)
    rows.bind(3, EventID(atLeast: group.slot * NotificationTables.slotMilliseconds))
    rows.bind(4, EventID(atLeast: (group.slot + 1) * NotificationTables.slotMilliseconds))
    return rows
  }
}
