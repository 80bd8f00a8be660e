import Database
import Language
import Primitives
import Sinks
import Social
import Visibility

extension FeedReader {
  /// The notifications of a user, without hidden people and missing posts. `limit` is at most 200.
  public func notifications(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError)
    -> Page<Notice, EventID>
  {
    let page = try readInbox(of: user) { inbox throws(DatabaseError) in
      try inbox.page(limit: limit, before: before ?? .afterAll)
    }
    return page ?? Page()
  }

  /// Nil if the user has deleted the account.
  func readInbox<Result: Sendable>(of user: UserID, _ body: (Inbox) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result?
  {
    try results.inbox { rows throws(DatabaseError) -> Result? in
      if try rows.isGone(user) { return nil }
      return try read(as: user) { feed throws(DatabaseError) -> Result in
        let (time, markedAt, hasDecisions) = try feed.view.inboxState(of: user)
        let keys = try feed.view.mentionKeys(of: user)
        var mark = ReadMark(time: time, arrival: markedAt)
        try mark.findLateEvents(of: user, in: feed.view)
        return try body(
          Inbox(user: user, rows: rows, feed: feed, mark: mark, mentionKeys: keys, hasDecisions: hasDecisions))
      }
    }
  }

  /// The mentions among the entities of each post, with the times at which they came into it. Only the notifications'
  /// tables know these for edited posts.
  public func mentions(in posts: [VisiblePost], _ entities: [[Entity]]) throws(DatabaseError) -> [[Mention?]] {
    let edited = zip(posts, entities).filter { $0.edited != nil && $1.contains { $0.kind == .mention } }.map(\.0.post)
    let times =
      edited.isEmpty ? [:] : try results.inbox { rows throws(DatabaseError) in try rows.mentionTimes(in: edited) }
    return zip(posts, entities).map { post, all in
      all.map { entity in
        guard entity.kind == .mention else { return nil }
        let added = post.edited.map { times[post.post]?[entity.key] ?? $0 }
        return Mention(entity, at: added ?? post.post.id.milliseconds)
      }
    }
  }
}

struct Inbox {
  let user: UserID
  let rows: InboxView
  let feed: Feed
  var mark = ReadMark()
  /// The names by which the user can be mentioned, each with the time until which it meant the user.
  var mentionKeys: [String: Int64] = [:]
  let hasDecisions: Bool

  /// The most follows of a private account that count in a half day, because each needs look-ups.
  private static let maximumRequests = 500
  /// How many of a group's newest shares or replies are checked for private accounts. Older ones are checked before they
  /// are named.
  private static let checkedReactions = 100

  private var view: TimelineView { feed.view }
  private var viewer: Viewer { feed.viewer }

  private struct Entry: Comparable {
    var notice: Notice

    static func < (a: Entry, b: Entry) -> Bool { a.notice.newest < b.notice.newest }
  }

  typealias Group = InboxView.Group
  typealias Sum = InboxView.Sum

  func page(limit: Int, before: EventID) throws(DatabaseError) -> Page<Notice, EventID> {
    let ends = mentionKeys.mapValues { $0 == .max ? .afterAll : EventID(atLeast: $0) }
    let keys = ends.keys.sorted()
    let lists = 2 + keys.count + (hasDecisions ? 1 : 0)
    let list = Merge<Entry>(lists: lists, count: limit + 5) { list, last, count throws(DatabaseError) in
      let before = last?.notice.newest ?? before
      if list == 0 { return try reactions(before: before, count: count) }
      if list == keys.count + 1 { return try view.acceptances(of: user, before: before, count: count).map(Entry.init) }
      if list > keys.count { return try view.sanctionNotices(of: user, before: before, count: count).map(Entry.init) }
      return try rows.mentions(keys[list - 1], before: min(before, ends[keys[list - 1]] ?? before), count: count).map(
        Entry.init)
    }
    var mentioning: Set<PostID?> = []
    return try .filled(to: limit, from: list, position: \.notice.newest, maximumSkipped: SkipBudget.random()) {
      entries throws(DatabaseError) in
      // A post may have the user's handle and id.
      try visible(entries.map(\.notice), keys: keys).map { notice in
        notice.flatMap { $0.kind != .mention || mentioning.insert($0.post).inserted ? $0 : nil }
      }
    }
  }

  func visible(_ notices: [Notice], keys: [String]) throws(DatabaseError) -> [Notice?] {
    let ids = notices.compactMap(\.post)
    let (posts, timeline) = try view.storedWithProgress(ids + notices.compactMap(\.comment))
    let missing = ids.filter { posts[$0] == nil }
    let own = try rows.progress(around: Set(missing.map(\.author)))
    let deleted = try rows.deleted(among: missing)
    let absences = try view.absences(among: missing.map(\.author))
    let mentions = notices.filter { $0.kind == .mention }
    var shown: [PostID: VisiblePost] = [:]
    for case let post? in try feed.show(Array(posts.values), counting: Set(notices.compactMap(\.comment))) {
      shown[post.post] = post
    }
    let quoted = mentions.compactMap { notice in notice.post.flatMap { shown[$0] }.map { ($0, notice.newest) } }
    let mentioning = try naming(quoted, keys: keys)
    let decisions: [PostID] = notices.filter { $0.terms != nil }.map { PostID(author: user, id: $0.newest) }
    let mark: ReadMark = try self.mark.resolving(decisions, in: view)
    let late = try mark.lateEvents(among: quoted.map { PostID(author: $0.post.author, id: $1) }, in: view)
    let sanctioned = try feed.ownPosts(notices.filter { $0.terms != nil }.compactMap { $0.post.flatMap { posts[$0] } })
    let accepting = try feed.stillAccepting(among: notices.filter { $0.kind == .followAccepted }.flatMap(\.names))
    try feed.loadBlocks(with: ids.map(\.author))
    return notices.map { notice -> Notice? in
      var notice = notice
      if notice.terms != nil || notice.kind == .followAccepted {
        notice.isUnread = mark.isUnread(notice.newest, stamp: notice.stamp)
        notice.quoted = notice.post.flatMap { sanctioned[$0] }
        return accepting.isSuperset(of: notice.names) ? notice : nil
      }
      guard let id = notice.post else { return notice }
      if notice.kind == .mention {
        // The time in an id may be ahead of the event's stamp.
        let written: Int64? = notice.newest == id.id ? posts[id]?.stamp : posts[id]?.edited
        let mention = Reaction(id.author, to: .user(user), at: min(notice.newest.milliseconds, written ?? .max))
        guard id.author != user, viewer.heeds(mention) else { return nil }
        let isLate = late.contains(PostID(author: id.author, id: notice.newest))
        notice.isUnread = isLate || mark.isUnread(notice.newest, stamp: mention.stamp)
      }
      if posts[id] != nil {
        if shown[id] == nil, flaw("a hidden or private post notifies") { return notice }
        guard let post = shown[id], !post.isThreadMuted else { return nil }
        // The author of a post already hears of each comment.
        if notice.kind == .mention, post.about?.author == user || !mentioning.contains(id) { return nil }
        notice.quoted = shown[notice.comment ?? id]
        return notice
      }
      // Nobody knows yet who may read another user's post.
      if notice.kind == .mention { return nil }
      // It was deleted, it never existed, or the timeline's consumer is late.
      if deleted.contains(id) || absences[id.author] != nil { return nil }
      guard let own = own[id.author], let timeline = timeline[id.author] else { return notice }
      return timeline.next >= own.next || timeline.time > notice.newest.milliseconds + 1000 ? nil : notice
    }
  }

  /// Those of the posts that mention the user. The table has only keys, which `Alice` and `alice` share, so the text decides.
  private func naming(_ posts: [(post: VisiblePost, added: EventID)], keys: [String]) throws(DatabaseError) -> Set<
    PostID
  > {
    let mentions = posts.map { post, added in
      Entity.allMentions(in: post.text).filter { keys.contains($0.key) }.map { Mention($0, at: added.milliseconds) }
    }
    let meant = try view.users(mentionedAs: Set(mentions.joined()))
    return Set(zip(posts, mentions).filter { $1.contains { meant[$0] == user } }.map { $0.0.post.post })
  }

  // MARK: - Reactions

  /// At least the next `count` notices about reactions.
  private func reactions(before: EventID, count: Int) throws(DatabaseError) -> [Entry] {
    var found: [Entry] = []
    var end = InboxView.slot(before) + 1
    while found.count < count, let first = try rows.slot(of: user, groups: count, before: end) {
      var groups = Array(try rows.groups(of: user, in: first..<end))
      // Without its hidden people, a group can only be older.
      if viewer.estranged.isEmpty, !viewer.isPartial {
        let newer = groups.filter { $0.value.newest >= before && !hasCostlyComments($0.key, $0.value) }
        let barred = try barredReactions(in: newer)
        let shown = Set(newer.map(\.key).filter { barred.ids[$0.about] == nil && !hasRequests($0) })
        groups.removeAll { shown.contains($0.key) }
      }
      var rest = groups.sorted { $0.value.newest > $1.value.newest }[...]
      while let next = rest.first, found.count < count || found[count - 1].notice.newest < next.value.newest {
        found += try notices(Array(rest.prefix(count))).filter { $0.newest < before }.map(Entry.init)
        found.sort(by: >)
        rest = rest.dropFirst(count)
      }
      end = first
    }
    return found
  }

  /// Without the groups whose people are all hidden.
  private func notices(_ groups: [(key: Group, value: Sum)]) throws(DatabaseError) -> [Notice] {
    var open = groups.filter { !hasRequests($0.key) }
    var depth = 4
    let costly = Set(groups.filter { hasCostlyComments($0.key, $0.value) }.map(\.key))
    var barred = try barredReactions(in: groups, skippingCommentsOf: costly)
    var cachedHidden: [Group: Int64] = [:]
    for entry in open { cachedHidden[entry.key] = feed.cleared?.hiddenPeople.value(for: entry.key) }
    func heeds(_ told: InboxView.Told, _ group: Group) -> Bool {
      viewer.heeds(told.reaction) && (barred.isEmpty || !barred.contains(told, in: group))
    }
    var notices = try requestNotices(groups.map(\.key).filter(hasRequests), where: heeds)
    // Someone may have reacted many times, or be hidden. So read deeper until three people are found.
    while !open.isEmpty {
      let keys = open.map(\.key)
      let lists = try rows.newest(in: keys, count: depth).map { Array($0.sorted { $0.id > $1.id }.prefix(depth)) }
      let candidates = zip(lists, try lateReactions(in: open)).map { $0 + $1 }
      if depth > Self.checkedReactions {
        try barPrivateShares(in: keys, lists, &barred)
        try barPrivateReplies(in: withPrivatePast(keys), count: depth, &barred)
      }
      try barComments(among: zip(keys, candidates).filter { costly.contains($0.0) }.flatMap { $0.1 }, &barred)
      try feed.loadBlocks(with: candidates.joined().map(\.reaction.user))
      let unreadIDs = try unread(in: keys, candidates)
      var large: [(group: Group, notice: Notice)] = []
      var deeper: [(key: Group, value: Sum)] = []
      for (place, entry) in open.enumerated() {
        let (group, sum) = entry
        let list = lists[place]
        var met: Set<UserID> = []
        let heeded = list.filter { heeds($0, group) }
        let people = heeded.filter { met.insert($0.reaction.user).inserted }
        for told in list where viewer.hides(told.reaction.user) { met.insert(told.reaction.user) }
        let isWhole = list.count < depth || met.count == Int(sum.people)
        var isLarge = people.count >= 3
        if isLarge, cachedHidden[group] == nil { isLarge = try hasFewerBlocks(thanHalfOf: sum) }
        let isUnread = candidates[place].contains { unreadIDs.contains($0.id) && heeds($0, group) }
        // Reactions from fast clocks stand before those that came later, and delayed ones behind read ones.
        let mayHideUnread =
          !isUnread && list.count == depth && list.allSatisfy { $0.id.milliseconds > mark.settledTime }
        guard isWhole || isLarge, !mayHideUnread else {
          deeper.append(entry)
          continue
        }
        guard let last = people.first else { continue }
        var notice = Notice(
          kind: group.kind, post: group.post, people: isWhole ? Int64(people.count) : sum.people,
          names: people.prefix(3).map { $0.reaction.user }, newest: last.id)
        notice.isUnread = isUnread
        if isWhole {
          feed.cleared?.hiddenPeople.store(max(0, sum.people - notice.people), for: group, work: list.count)
          notices.append(notice)
        } else if let hidden = cachedHidden[group] {
          notice.people = max(Int64(people.count), sum.people - hidden)
          notices.append(notice)
        } else {
          large.append((group, notice))
        }
      }
      notices += try subtractingHiddenPeople(from: large, costly: costly, barred)
      open = deeper
      depth *= 8
    }
    return notices
  }

  /// If so, all of the viewer's blocks and mutes are loaded afterwards.
  private func hasFewerBlocks(thanHalfOf sum: Sum) throws(DatabaseError) -> Bool {
    guard try feed.loadAllBlocks(ifFewerThan: Int(sum.people) / 2) else { return false }
    return Int(sum.people) > 2 * viewer.estranged.count
  }

  /// A small group is read whole. In these large ones, each hidden person is looked up.
  private func subtractingHiddenPeople(
    from large: [(group: Group, notice: Notice)], costly: Set<Group>, _ known: BarredReactions
  ) throws(DatabaseError) -> [Notice] {
    if large.isEmpty { return [] }
    let groups = large.map(\.group)
    let posts = Array(Set(costly.intersection(groups).compactMap(\.post)))
    let found = try feed.barredReactions(to: posts, inThreads: posts)
    var barred = known
    for (post, some) in found { barred.ids[.post(post), default: []].formUnion(some.comments) }
    let suspects = viewer.estranged.union(groups.flatMap { barred.ids[$0.about] ?? [] }.map(\.author))
    var notices = large.map(\.notice)
    for (place, doubtful) in try rows.reactions(in: groups, by: suspects).enumerated() {
      let group = groups[place]
      let heeded = doubtful.filter { viewer.heeds($0.reaction) && !barred.contains($0, in: group) }
      let hidden = Set(doubtful.map(\.reaction.user)).subtracting(heeded.map(\.reaction.user)).count
      notices[place].people -= Int64(hidden)
      let checked: Int = group.post.flatMap { found[$0]?.work } ?? 0
      feed.cleared?.hiddenPeople.store(Int64(hidden), for: group, work: max(suspects.count, checked))
    }
    return notices
  }

  /// Whether it is cheaper to check the comments that a notification may name than to find all barred ones.
  private func hasCostlyComments(_ group: Group, _ sum: Sum) -> Bool {
    guard group.kind == .comment else { return false }
    return viewer.isPartial || max(Int(sum.people), viewer.estranged.count) >= CountLifetime.minimumWork
  }

  /// Adds those of these comments that count for nobody. It uses no cache, because it decides who is named.
  private func barComments(among told: [InboxView.Told], _ barred: inout BarredReactions) throws(DatabaseError) {
    if told.isEmpty { return }
    let comments = Array(try view.stored(told.map { PostID(author: $0.reaction.user, id: $0.id) }).values)
    let around = try view.relations(for: [], deletionsOf: [], comments: comments)
    for comment in comments where !around.admits(comment) {
      if let post = comment.about { barred.ids[.post(post), default: []].insert(comment.post) }
    }
  }

  private func hasRequests(_ group: Group) -> Bool { group.kind == .follow && viewer.isLocked }

  /// Divides each group of a private account's follows into open requests and accepted followers.
  private func requestNotices(_ groups: [Group], where heeds: (InboxView.Told, Group) -> Bool) throws(DatabaseError)
    -> [Notice]
  {
    if groups.isEmpty { return [] }
    let newest = try rows.newest(in: groups, count: Self.maximumRequests).map { all in
      Array(all.sorted { $0.id > $1.id }.prefix(Self.maximumRequests))
    }
    try feed.loadBlocks(with: newest.joined().map(\.reaction.user))
    let lists = zip(groups, newest).map { group, list in list.filter { heeds($0, group) } }
    let ties = try view.ties(for: lists.joined().map(\.reaction))
    let unreadIDs = try unread(in: groups, lists)
    var notices: [Notice] = []
    for list in lists {
      let waiting = list.filter { ties.isStillRequest($0.reaction) }
      let accepted = list.filter { ties.isAcceptedFollower($0.reaction.user, of: user) }
      for (kind, follows) in [(Notice.Kind.followRequest, waiting), (.follow, accepted)] {
        guard let newest = follows.first else { continue }
        var met: Set<UserID> = []
        let people = follows.map(\.reaction.user).filter { met.insert($0).inserted }
        var notice = Notice(
          kind: kind, post: nil, people: Int64(people.count), names: Array(people.prefix(3)), newest: newest.id)
        notice.isUnread = follows.contains { unreadIDs.contains($0.id) }
        notices.append(notice)
      }
    }
    return notices
  }

  /// The reactions that count for nobody, as far as the viewer's own blocks do not tell.
  func barredReactions(in groups: [(key: Group, value: Sum)], skippingCommentsOf skipped: Set<Group> = [])
    throws(DatabaseError) -> BarredReactions
  {
    if flaw("what moderation hides still notifies") { return BarredReactions() }
    var ids = try view.withheld(from: groups.map(\.key.about))
    let checked = groups.filter { $0.key.kind == .comment && !skipped.contains($0.key) }
    let posts = Array(Set(checked.compactMap(\.key.post)))
    for (post, found) in try feed.barredReactions(to: posts, inThreads: posts) where !found.comments.isEmpty {
      ids[.post(post), default: []].formUnion(found.comments)
    }
    if !viewer.isLocked, groups.contains(where: { $0.key.kind == .follow }) {
      for follower in try view.removedFollowers(of: user) {
        ids[.user(user), default: []].insert(PostID(author: follower, id: TimelineView.idOfBonds))
      }
    }
    var barred = BarredReactions(ids: ids)
    let shared = groups.map(\.key).filter { $0.kind == .share }
    if !shared.isEmpty {
      try barPrivateShares(in: shared, rows.newest(in: shared, count: Self.checkedReactions), &barred)
    }
    try barPrivateReplies(in: withPrivatePast(groups.map(\.key)), count: Self.checkedReactions, &barred)
    return barred
  }

  /// Adds the shares of private accounts that the user may not read.
  func barPrivateShares(in groups: [Group], _ lists: [[InboxView.Told]], _ barred: inout BarredReactions)
    throws(DatabaseError)
  {
    let shares = zip(groups, lists).filter { $0.0.kind == .share }.flatMap { $0.1 }
    if shares.isEmpty { return }
    let closed = try feed.closed(among: shares.map(\.reaction.user))
    for share in shares where closed.contains(share.reaction.user) {
      barred.ids[share.reaction.target, default: []].insert(PostID(author: share.reaction.user, id: share.id))
    }
  }
}

struct BarredReactions {
  /// By what they are about. Likes and follows have no ids of their own.
  var ids: [Bond.Target: Set<PostID>] = [:]

  var isEmpty: Bool { ids.isEmpty }

  func contains(_ told: InboxView.Told, in group: InboxView.Group) -> Bool {
    let id = group.kind == .like || group.kind == .follow ? TimelineView.idOfBonds : told.id
    return ids[group.about]?.contains(PostID(author: told.reaction.user, id: id)) ?? false
  }
}
