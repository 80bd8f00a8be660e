import Database
import Language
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
    try store.read(.notifications) { rows throws(DatabaseError) in
      if try rows.isGone(user) { return Page() }
      return try view(as: user) { view throws(DatabaseError) in
        try Inbox(user: user, rows: rows, view: view).page(limit: limit, before: before ?? .afterAll)
      }
    }
  }
}

private struct Inbox {
  let user: UserID
  let rows: any SinkRows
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

    /// Selects its rows in `told`.
    var key: [any QueryValue] {
      let start = slot * NotificationTables.slotMilliseconds
      return [about, kind.rawValue, EventID(atLeast: start), EventID(atLeast: start + NotificationTables.slotMilliseconds)]
    }
  }

  private typealias Sum = (people: Int64, newest: EventID)

  func page(limit: Int, before: EventID) throws(DatabaseError) -> Page<Notice, EventID> {
    let ends = try view.mentionKeys(of: user).mapValues { $0 == .max ? .afterAll : EventID(atLeast: $0) }
    let keys = ends.keys.sorted()
    let list = Merge<Entry>(lists: 1 + keys.count, count: limit + 5) { list, last, count throws(DatabaseError) in
      let before = last?.notice.newest ?? before
      if list == 0 { return try reactions(before: before, count: count) }
      return try mentions(keys[list - 1], min(before, ends[keys[list - 1]] ?? before), count: count)
    }
    var mentioning: Set<PostID?> = []
    return try .filled(to: limit, from: list, position: \.notice.newest) { entries throws(DatabaseError) in
      // A post may have the user's handle and id.
      try visible(entries.map(\.notice), keys: keys).map { notice in
        notice.flatMap { $0.kind != .mention || mentioning.insert($0.post).inserted ? $0 : nil }
      }
    }
  }

  private func visible(_ notices: [Notice], keys: [String]) throws(DatabaseError) -> [Notice?] {
    let ids = notices.compactMap(\.post)
    let (posts, timeline) = try view.storedWithProgress(ids)
    let missing = ids.filter { posts[$0] == nil }
    let own = try rows.progress(around: Set(missing.map(\.author)))
    let deleted = try rows.own(
      "SELECT 1 FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL", each: missing, { [$0.author, $0.id] }
    ) { post, _ in post }
    let mentioning = try naming(notices.filter { $0.kind == .mention }.compactMap { $0.post.flatMap { posts[$0] } }, keys: keys)
    return notices.map { notice in
      guard let id = notice.post else { return notice }
      if notice.kind == .mention, id.author == user || view.hidden.contains(id.author) { return nil }
      if let post = posts[id] {
        if notice.kind == .mention, !mentioning.contains(id) { return nil }
        // The author of a post already hears of each comment.
        return notice.kind == .mention && (post.about?.author == user || view.hides(post)) ? nil : notice
      }
      // It was deleted, it never existed, or the timeline's consumer is late.
      if deleted.contains(id) { return nil }
      guard let own = own[id.author], let timeline = timeline[id.author] else { return notice }
      return timeline.next >= own.next || timeline.time > notice.newest.milliseconds + 1000 ? nil : notice
    }
  }

  /// Those of the posts that mention the user. The table has only keys, which `Alice` and `alice` share, so the text decides.
  private func naming(_ posts: [ShownPost], keys: [String]) throws(DatabaseError) -> Set<PostID> {
    let mentions = posts.map { post in
      Entity.allMentions(in: post.text).filter { keys.contains($0.key) }.map { Mention($0, in: post) }
    }
    let meant = try view.users(mentionedAs: Set(mentions.joined()))
    return Set(zip(posts, mentions).filter { $1.contains { meant[$0] == user } }.map { $0.0.post })
  }

  private func mentions(_ key: String, _ before: EventID, count: Int) throws(DatabaseError) -> [Entry] {
    try rows.all(
      "SELECT user, post, id FROM mention WHERE key = ?1 AND id < ?2 AND id > ?3 ORDER BY id DESC LIMIT ?4", key, before,
      NotificationTables.imported, count
    ) {
      guard let post = $0.entry(0), let id = $0.eventID(2) else { return nil }
      return Entry(notice: Notice(kind: .mention, post: post, people: 1, names: [post.author], newest: id))
    }
  }

  // MARK: - Reactions

  /// At least the next `count` notices about reactions.
  private func reactions(before: EventID, count: Int) throws(DatabaseError) -> [Entry] {
    var found: [Entry] = []
    var end = NotificationTables.slot(before) + 1
    while found.count < count, let first = try slot(ofGroup: count, before: end) {
      // Without its hidden people, a group can only be older.
      var rest = try groups(in: first..<end).filter { $0.value.newest < before || !view.hidden.isEmpty }
        .sorted { $0.value.newest > $1.value.newest }[...]
      while let next = rest.first, found.count < count || found[count - 1].notice.newest < next.value.newest {
        found += try notices(Array(rest.prefix(count))).filter { $0.newest < before }.map(Entry.init)
        found.sort(by: >)
        rest = rest.dropFirst(count)
      }
      end = first
    }
    return found
  }

  /// The half day in which about so many groups are reached, or the last one with a group.
  private func slot(ofGroup count: Int, before end: Int64) throws(DatabaseError) -> Int64? {
    try rows.all("SELECT slot FROM notice WHERE recipient = ?1 AND slot < ?2 ORDER BY slot DESC LIMIT ?3", user, end, count) {
      $0.integer(0)
    }.sorted(by: >).prefix(count).last
  }

  /// Each partition only has the actions of its own users, so their numbers can be added.
  private func groups(in slots: Range<Int64>) throws(DatabaseError) -> [Group: Sum] {
    let sums = try rows.all(
      "SELECT kind, about, people, newest, slot FROM notice WHERE recipient = ?1 AND slot >= ?2 AND slot < ?3", user,
      slots.lowerBound, slots.upperBound
    ) { row -> (Group, Sum)? in
      guard let kind = NotificationTables.Kind(rawValue: row.integer(0)), let newest = row.eventID(3) else { return nil }
      let about = kind == .follow ? nil : row.postID(1)
      return (Group(slot: row.integer(4), kind: kind, about: about.map { .post($0) } ?? .user(user)), (row.integer(2), newest))
    }
    return Dictionary(sums) { ($0.people + $1.people, max($0.newest, $1.newest)) }
  }

  /// Without the groups whose people are all hidden.
  private func notices(_ groups: [(key: Group, value: Sum)]) throws(DatabaseError) -> [Notice] {
    var notices: [Notice] = []
    var (open, depth) = (groups, 4)
    // Someone may have reacted many times, or be hidden. So read deeper until three people are found.
    while !open.isEmpty {
      let reactions = try rows.all(
        "SELECT user, id FROM told WHERE about = ?1 AND kind = ?2 AND id >= ?3 AND id < ?4 ORDER BY id DESC LIMIT ?5",
        each: open.map(\.key), { $0.key + [depth] }
      ) { group, row in row.entry(0).map { (group, [$0]) } }
      let lists = Dictionary(reactions, uniquingKeysWith: +)
      var large: [(group: Group, notice: Notice)] = []
      open = open.filter { group, sum in
        let list = (lists[group] ?? []).sorted(by: >).prefix(depth)
        var met: Set<UserID> = []
        let people = list.filter { met.insert($0.author).inserted && !view.hidden.contains($0.author) }
        let isWhole = list.count < depth || met.count == sum.people
        guard isWhole || people.count >= 3 && sum.people > 2 * view.hidden.count else { return true }
        guard var notice = Self.notice(group, people) else { return false }
        if !isWhole { notice.people = sum.people }
        if isWhole { notices.append(notice) } else { large.append((group, notice)) }
        return false
      }
      // A small group was read whole. In a large one, each hidden person is looked up.
      let hidden = try rows.own(
        "SELECT 1 FROM told WHERE user = ?1 AND about = ?2 AND kind = ?3 AND slot = ?4 LIMIT 1",
        each: large.indices.flatMap { place in view.hidden.map { ($0, place) } },
        { [$0.0] + large[$0.1].group.key.prefix(2) + [large[$0.1].group.slot] }
      ) { pair, _ in pair.1 }
      for place in hidden { large[place].notice.people -= 1 }
      notices += large.map(\.notice)
      depth *= 8
    }
    return notices
  }

  /// `people` has the last reaction of each person, the newest first.
  private static func notice(_ group: Group, _ people: [PostID]) -> Notice? {
    guard let last = people.first else { return nil }
    let kinds: [NotificationTables.Kind: Notice.Kind] = [.like: .like, .comment: .comment, .share: .share]
    var notice = Notice(
      kind: kinds[group.kind] ?? .follow, people: Int64(people.count), names: people.prefix(3).map(\.author), newest: last.id)
    if case .post(let post) = group.about { notice.post = post }
    return notice
  }
}
