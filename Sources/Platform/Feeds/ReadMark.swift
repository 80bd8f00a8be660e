import Database
import Sinks
import Social
import Visibility

/// Which events of an inbox are read: those up to the time in a `mark_read` that had arrived before it.
struct ReadMark {
  private static let maximumLateEvents = 200
  /// How many mentions of the last week are searched for late ones.
  private static let maximumMentions = 2000

  /// Unix milliseconds, or -1 if the user has read nothing.
  var time: Int64 = -1
  /// The events that arrived after the mark but are dated before it, with their users.
  var late: [EventID: UserID] = [:]

  func isUnread(_ id: EventID, stamp: Int64) -> Bool { min(id.milliseconds, stamp) > time || late[id] != nil }
  func isUnread(_ told: InboxView.Told) -> Bool { isUnread(told.id, stamp: told.reaction.stamp) }

  /// Skips the part of an inbox that is certainly read. Nil if nothing below `position` can be unread.
  func nextUnreadPosition(from position: EventID) -> EventID? {
    if position.milliseconds > time { return position }
    // A late reaction's entry stands at the newest reaction of its half day.
    return late.keys.filter { $0 < position }.max().map { min(position, InboxView.endOfSlot($0)) }
  }

  /// Finds the late events. `keys` are the names by which the user can be mentioned.
  mutating func findLateEvents(
    of user: UserID, keys: [String], after arrival: Int64, _ inbox: InboxView, _ feed: Feed
  ) throws(DatabaseError) {
    let oldest = EventID(atLeast: max(0, arrival - CommonLimits.memory))
    // An edit may have added the mention, so its event and its post can differ.
    var posts: [PostID: PostID] = [:]
    for key in keys {
      for notice in try newestMentions(key, after: oldest, inbox, feed) {
        if let post = notice.post { posts[PostID(author: post.author, id: notice.newest)] = post }
      }
    }
    let events = try feed.view.lateEvents(
      for: user, or: Array(posts.keys), after: arrival, count: Self.maximumLateEvents)
    let shown = try feed.shown(among: events.compactMap { posts[$0] })
    for event in events where event.id.milliseconds <= time && posts[event].map(shown.contains) != false {
      late[event.id] = event.author
    }
  }

  /// Those that are dated before the mark. Hidden ones displace others only beyond their `MentionAllowance`.
  private func newestMentions(_ key: String, after oldest: EventID, _ inbox: InboxView, _ feed: Feed)
    throws(DatabaseError) -> [Notice]
  {
    var found: [Notice] = []
    var allowance = MentionAllowance()
    var budget = Self.maximumMentions
    while budget > 0 {
      let before: EventID = found.last?.newest ?? EventID(atLeast: time + 1)
      let count: Int = budget + 100
      let next = try inbox.mentions(key, after: oldest, before: before, count: count)
        .sorted { $0.newest > $1.newest }.prefix(count)
      if next.count <= budget { return found + next }
      let shown = try feed.shown(among: next.compactMap(\.post))
      for notice in next where budget > 0 {
        found.append(notice)
        if notice.post.map(shown.contains) == true || allowance.charge(notice) { budget -= 1 }
      }
    }
    return found
  }
}

extension Feed {
  fileprivate func shown(among posts: [PostID]) throws(DatabaseError) -> Set<PostID> {
    posts.isEmpty ? [] : Set(try visible(posts).compactMap { $0?.post })
  }
}

extension Inbox {
  /// The late reactions of each group. They may be older than those that a notification names.
  func lateReactions(in groups: [Group]) throws(DatabaseError) -> [[InboxView.Told]] {
    var lists = [[InboxView.Told]](repeating: [], count: groups.count)
    for (slot, events) in Dictionary(grouping: mark.late, by: { InboxView.slot($0.key) }) {
      let places = groups.indices.filter { groups[$0].slot == slot }
      let found = try rows.reactions(in: places.map { groups[$0] }, by: Set(events.map(\.value)))
      for (place, list) in zip(places, found) { lists[place] = list.filter { mark.late[$0.id] != nil } }
    }
    return lists
  }

  /// The unread reactions in these lists. A like, share or follow that repeats a read one is not among them.
  func unread(in groups: [Group], _ lists: [[InboxView.Told]]) throws(DatabaseError) -> Set<EventID> {
    var unread: Set<EventID> = []
    var repeatable: [(group: Group, told: InboxView.Told)] = []
    for (group, list) in zip(groups, lists) {
      for told in list where mark.isUnread(told) {
        unread.insert(told.id)
        if group.kind != .comment, mark.time >= 0 { repeatable.append((group, told)) }
      }
    }
    if repeatable.isEmpty { return unread }
    let read = try rows.predecessors(of: repeatable, until: mark.time).map { list in
      list.filter { !mark.isUnread($0) && feed.viewer.heeds($0.reaction) }.map(\.reaction)
    }
    // A follow after a removal is a new one.
    let ties = try feed.view.ties(for: read.joined().filter { $0.post == nil })
    for (new, earlier) in zip(repeatable, read) where earlier.contains(where: { $0.post != nil || !ties.isRemoved($0) })
    {
      unread.remove(new.told.id)
    }
    return unread
  }
}
