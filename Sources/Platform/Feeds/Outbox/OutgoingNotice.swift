import Database
import Language
import Primitives
import Sinks
import Social
import Visibility

/// What one event tells one user. The inbox has the same notifications, but in groups.
package struct OutgoingNotice: Sendable {
  package var recipient: UserID
  package var notice: Notice
  /// The user who has acted. Nil for a moderator's decision.
  package var actor: VisiblePerson?
}

extension Event {
  /// Whether the event can cause a notification. Only the results know whether it does.
  package var mayNotify: Bool {
    if isImported { return false }
    if let ruling { return ruling.notifies }
    if type == .acceptFollower { return true }
    if InboxView.group(of: self) != nil, other != user { return true }
    return writing.map { !Entity.mentions(in: $0.text).isEmpty } ?? false
  }
}

/// Why an event may concern a user.
private enum Cause {
  case reaction(InboxView.Group, InboxView.Told)
  case mention(PostID, key: String, by: EventID)
  case decision(EventID)
  case acceptance(EventID)
}

extension FeedReader {
  /// The notifications of each event, as the inboxes have them now. An event only says where to look: all content comes
  /// from the results. The caller must know that these have the events and all that came before (`ResultHorizon`).
  package func notices(of events: [Event]) throws(DatabaseError) -> [[OutgoingNotice]] {
    try results.inbox { rows throws(DatabaseError) in
      try results.view { view throws(DatabaseError) in
        var found = [[OutgoingNotice]](repeating: [], count: events.count)
        let causes = try Self.causes(of: events, rows, view)
        let recipients = causes.keys.sorted()
        let absences = try view.absences(among: recipients)
        for user in recipients where absences[user] != .deleted {
          let own = causes[user] ?? []
          let feed = Feed(view: view, viewer: try view.viewer(user).viewer, follows: [], cleared: nil)
          let inbox = Inbox(user: user, rows: rows, feed: feed, hasDecisions: true)
          for case (let place, let notice?) in zip(own.map(\.place), try inbox.outgoing(own.map(\.cause))) {
            // A post may have the user's handle and id.
            if found[place].last?.recipient != user { found[place].append(notice) }
          }
        }
        return found
      }
    }
  }

  /// The causes for each user, with the places of their events in the list.
  private static func causes(of events: [Event], _ rows: InboxView, _ view: TimelineView) throws(DatabaseError)
    -> [UserID: [(place: Int, cause: Cause)]]
  {
    var causes: [UserID: [(place: Int, cause: Cause)]] = [:]
    for case (let place, let (group, told)?) in try rows.reactions(of: events).enumerated() {
      causes[group.about.user, default: []].append((place, .reaction(group, told)))
    }
    for (place, event) in events.enumerated() where event.ruling != nil {
      causes[event.user, default: []].append((place, .decision(event.id)))
    }
    for (place, event) in events.enumerated() {
      if case .acceptFollower(let guest) = event.action {
        causes[guest, default: []].append((place, .acceptance(event.id)))
      }
    }
    let keys = try rows.keys(mentionedBy: events)
    var names: [(place: Int, mention: Mention, cause: Cause)] = []
    for place in events.indices where !keys[place].isEmpty {
      guard let (post, text) = events[place].writing else { continue }
      let id = events[place].id
      for entity in Entity.allMentions(in: text) where keys[place].contains(entity.key) {
        names.append((place, Mention(entity, at: id.milliseconds), .mention(post, key: entity.key, by: id)))
      }
    }
    let meant = try view.users(mentionedAs: Set(names.map(\.mention)))
    for name in names {
      if let user = meant[name.mention] { causes[user, default: []].append((name.place, name.cause)) }
    }
    return causes
  }
}

extension Inbox {
  /// The notification for each cause. Nil if the inbox does not show it.
  fileprivate func outgoing(_ causes: [Cause]) throws(DatabaseError) -> [OutgoingNotice?] {
    var groups: [Group: Sum] = [:]
    for case .reaction(let group, let told) in causes { groups[group] = (1, told.id) }
    var keys: [String] = []
    for case .mention(_, let key, _) in causes { keys.append(key) }
    var barred = try barredReactions(in: Array(groups))
    for case .reaction(let group, let told) in causes { try barPrivateShares(in: [group], [[told]], &barred) }
    let keyEnds = keys.isEmpty ? [:] : try feed.view.mentionKeys(of: user)

    var candidates: [(place: Int, notice: Notice)] = []
    for (place, cause) in causes.enumerated() {
      if let notice = try candidate(for: cause, barred, keyEnds: keyEnds) { candidates.append((place, notice)) }
    }
    let shown = try visible(candidates.map(\.notice), keys: keys)
    let people = try feed.people(Set(shown.compactMap { $0?.names.first }).sorted(), withBio: false)
    var found = [OutgoingNotice?](repeating: nil, count: causes.count)
    for case (let place, let notice?) in zip(candidates.map(\.place), shown) {
      // The inbox may show a reaction to a post that it does not know yet. A sent one could not be taken back.
      if notice.post != nil, notice.terms == nil, notice.quoted == nil { continue }
      let actor = people.first { $0.user == notice.names.first }
      if actor == nil, notice.terms == nil { continue }
      found[place] = OutgoingNotice(recipient: user, notice: notice, actor: actor)
    }
    return found
  }

  private func candidate(for cause: Cause, _ barred: BarredReactions, keyEnds: [String: Int64]) throws(DatabaseError)
    -> Notice?
  {
    switch cause {
    case .reaction(let group, let told):
      var isHeeded = feed.viewer.heeds(told.reaction)
      if flaw("the webhook gets the reactions of hidden people") { isHeeded = true }
      guard isHeeded, !barred.contains(told, in: group) else { return nil }
      var kind = group.kind
      if kind == .follow, feed.viewer.isLocked {
        let ties = try feed.view.ties(for: [told.reaction])
        if ties.isStillRequest(told.reaction) { kind = .followRequest }
        guard kind == .followRequest || ties.isAcceptedFollower(told.reaction.user, of: user) else { return nil }
      }
      return Notice(kind: kind, post: group.post, people: 1, names: [told.reaction.user], newest: told.id)
    case .mention(let post, let key, let id):
      guard let end = keyEnds[key], id.milliseconds < end else { return nil }
      return Notice(kind: .mention, post: post, people: 1, names: [post.author], newest: id)
    case .decision(let id):
      return try feed.view.sanctionNotices(of: user, before: id.successor, count: 1).first { $0.newest == id }
    case .acceptance(let id):
      return try feed.view.acceptances(of: user, before: id.successor, count: 1).first { $0.newest == id }
    }
  }
}

extension EventID {
  fileprivate var successor: EventID {
    EventID(UUID128(high: bits.high, low: bits.low + 1)) ?? EventID(atLeast: milliseconds + 1)
  }
}
