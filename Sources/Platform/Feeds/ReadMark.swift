import Database
import Sinks
import Social
import Visibility

/// Which events of an inbox are read: those up to the time in a `mark_read` that had arrived before it.
struct ReadMark {
  /// Unix milliseconds, or -1 if the user has read nothing.
  var time: Int64 = -1
  /// When the last `mark_read` arrived. Nil if that is unknown.
  var arrival: Int64?
  /// The events that arrived after the mark but are dated before it, with their users. Mentions are not among them,
  /// and events with a brief delay only after `resolving`.
  var late: [EventID: UserID] = [:]
  /// Whether there were too many to load.
  var lacksLateEvents = false

  /// An event that is dated after this time can be unread without being in `late`.
  var settledTime: Int64 { arrival.map { min(time, $0 - Event.lateMilliseconds) } ?? time }

  func isUnread(_ id: EventID, stamp: Int64) -> Bool { min(id.milliseconds, stamp) > time || late[id] != nil }
  func isUnread(_ told: InboxView.Told) -> Bool { isUnread(told.id, stamp: told.reaction.stamp) }

  /// Skips the part of an inbox that is certainly read. Nil if only late mentions can be unread below `position`.
  func nextUnreadPosition(from position: EventID) -> EventID? {
    if position.milliseconds > settledTime { return position }
    // A late reaction's entry stands at the newest reaction of its half day.
    return late.keys.filter { $0 < position }.max().map { min(position, InboxView.endOfSlot($0)) }
  }

  mutating func findLateEvents(of user: UserID, in view: TimelineView) throws(DatabaseError) {
    guard let arrival else { return }
    let budget = SkipBudget.random()
    let events = try view.lateEvents(for: user, datedUntil: time, after: arrival, count: budget)
    for event in events { late[event.id] = event.author }
    lacksLateEvents = events.count >= budget
  }

  /// Those of these events, by user and id, that arrived after the mark but are dated before it.
  func lateEvents(among events: [PostID], in view: TimelineView) throws(DatabaseError) -> Set<PostID> {
    guard let arrival else { return [] }
    return try view.lateEvents(among: events.filter { $0.id.milliseconds <= time }, after: arrival)
  }

  /// A copy that is exact for these events, even if the mark overtook them on their way to the gateway.
  func resolving(_ events: [PostID], in view: TimelineView) throws(DatabaseError) -> ReadMark {
    var resolved: ReadMark = self
    let doubtful: [PostID] = events.filter { $0.id.milliseconds > settledTime && $0.id.milliseconds <= time }
    if doubtful.isEmpty { return self }
    for event in try lateEvents(among: doubtful, in: view) { resolved.late[event.id] = event.author }
    return resolved
  }

  fileprivate func resolving(reactions: [[InboxView.Told]], in view: TimelineView) throws(DatabaseError) -> ReadMark {
    try resolving(reactions.joined().map { PostID(author: $0.reaction.user, id: $0.id) }, in: view)
  }
}

extension Inbox {
  /// The late reactions of each group. They may be older than those that a notification names.
  func lateReactions(in groups: [(key: Group, value: Sum)]) throws(DatabaseError) -> [[InboxView.Told]] {
    var lists = [[InboxView.Told]](repeating: [], count: groups.count)
    for (slot, events) in Dictionary(grouping: mark.late, by: { InboxView.slot($0.key) }) {
      let people: Set<UserID> = Set(events.map(\.value))
      // Start from the shorter list: the group's people, or the late ones.
      let places: [Int] = groups.indices.filter { groups[$0].key.slot == slot }
      let small: [Int] = places.filter { groups[$0].value.people < people.count }
      let large: [Int] = places.filter { groups[$0].value.people >= people.count }
      var found = try rows.newest(in: small.map { groups[$0].key }, count: .max)
      found += try rows.reactions(in: large.map { groups[$0].key }, by: people)
      for (place, list) in zip(small + large, found) { lists[place] = list.filter { mark.late[$0.id] != nil } }
    }
    return lists
  }

  /// Up to about `count` mentions that may be late, including hidden ones.
  func lateMentions(count: Int) throws(DatabaseError) -> (notices: [Notice], isComplete: Bool) {
    guard let arrival = mark.arrival else { return ([], true) }
    let found = try rows.lateMentions(mentionKeys.keys.sorted(), after: arrival, count: count)
    let dated = found.filter { $0.notice.newest.milliseconds < min(mark.time + 1, mentionKeys[$0.key] ?? .max) }
    return (dated.map(\.notice), found.count < count)
  }

  /// The unread reactions in these lists. A like, share or follow that repeats a read one is not among them.
  func unread(in groups: [Group], _ lists: [[InboxView.Told]]) throws(DatabaseError) -> Set<EventID> {
    var mark: ReadMark = try self.mark.resolving(reactions: lists, in: feed.view)
    var unread: Set<EventID> = []
    var repeatable: [(group: Group, told: InboxView.Told)] = []
    for (group, list) in zip(groups, lists) {
      for told in list where mark.isUnread(told) {
        unread.insert(told.id)
        if group.kind != .comment, mark.time >= 0 { repeatable.append((group, told)) }
      }
    }
    if repeatable.isEmpty { return unread }
    let predecessors: [[InboxView.Told]] = try rows.predecessors(of: repeatable, until: mark.time)
    mark = try mark.resolving(reactions: predecessors, in: feed.view)
    let read = predecessors.map { list in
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
