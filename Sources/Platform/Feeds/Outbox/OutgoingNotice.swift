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

  var key: String? { if case .mention(_, let key, _) = self { key } else { nil } }
}

extension FeedReader {
  /// The notifications of each event, as the inboxes have them now. An event only says where to look: all content comes
  /// from the results. The caller must know that these have the events and all that came before (`ResultHorizon`).
  package func notices(of events: [Event]) throws(DatabaseError) -> [[OutgoingNotice]] {
    try results.inbox { rows throws(DatabaseError) in
      try results.view { view throws(DatabaseError) in
        var found = [[OutgoingNotice]](repeating: [], count: events.count)
        let causes = try Self.causes(of: events, rows, view)
        let absences = try view.absences(among: causes.keys.sorted())
        let recipients = causes.keys.sorted().filter { absences[$0] != .deleted }
        let own = recipients.map { causes[$0] ?? [] }
        let notices = try Self.notices(for: recipients, causes: own.map { $0.map(\.cause) }, rows, view)
        for (number, user) in recipients.enumerated() {
          for case (let place, let notice?) in zip(own[number].map(\.place), notices[number]) {
            // A post may have the user's handle and id.
            if found[place].last?.recipient != user { found[place].append(notice) }
          }
        }
        return found
      }
    }
  }

  /// The notification for each cause of each recipient. Nil if the inbox does not show it. All recipients take each step
  /// together, so the number of statements does not grow with theirs.
  private static func notices(for recipients: [UserID], causes: [[Cause]], _ rows: InboxView, _ view: TimelineView)
    throws(DatabaseError) -> [[OutgoingNotice?]]
  {
    let count = recipients.count
    let viewers = try view.interleave(count) { number, view throws(DatabaseError) in
      try view.viewer(recipients[number]).viewer
    }
    func inbox(_ number: Int, _ view: TimelineView) -> Inbox {
      let feed = Feed(view: view, viewer: viewers[number], follows: [], cleared: nil)
      return Inbox(user: recipients[number], rows: rows, feed: feed, hasDecisions: true)
    }
    let candidates = try view.interleave(count) { number, view throws(DatabaseError) in
      try inbox(number, view).candidates(for: causes[number])
    }
    let comments = Array(try view.stored(candidates.joined().compactMap { $0?.comment }).values)
    let around = try view.relations(for: [], deletionsOf: [], comments: comments)
    let barred = Set(comments.filter { !around.admits($0) }.map(\.post))
    let shown = try view.interleave(count) { number, view throws(DatabaseError) in
      try inbox(number, view).sendable(candidates[number], keys: causes[number].compactMap(\.key), without: barred)
    }
    return try view.interleave(count) { number, view throws(DatabaseError) in
      try inbox(number, view).addingActors(to: shown[number])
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
  fileprivate func candidates(for causes: [Cause]) throws(DatabaseError) -> [Notice?] {
    var reactions: [(group: Group, told: InboxView.Told)] = []
    for case .reaction(let group, let told) in causes { reactions.append((group, told)) }
    try feed.loadBlocks(with: reactions.map { $0.told.reaction.user })
    let follows = reactions.filter { $0.group.kind == .follow }.map { $0.told.reaction }
    var barred = BarredReactions(ids: try feed.view.withheld(from: reactions.map { $0.group.about }))
    var ties = Relations()
    if !follows.isEmpty, feed.viewer.isLocked {
      ties = try feed.view.ties(for: follows)
    } else if !follows.isEmpty {
      let removed = try feed.view.removedFollowers(of: user).map { PostID(author: $0, id: TimelineView.idOfBonds) }
      barred.ids[.user(user), default: []].formUnion(removed)
    }
    try barPrivateShares(in: reactions.map { $0.group }, reactions.map { [$0.told] }, &barred)
    let keyEnds = causes.allSatisfy { $0.key == nil } ? [:] : try feed.view.mentionKeys(of: user)
    var found: [Notice?] = []
    for cause in causes { found.append(try candidate(for: cause, barred, ties, keyEnds: keyEnds)) }
    return found
  }

  fileprivate func sendable(_ candidates: [Notice?], keys: [String], without barredComments: Set<PostID>)
    throws(DatabaseError) -> [Notice?]
  {
    var open: [(place: Int, notice: Notice)] = []
    for case (let place, let notice?) in candidates.enumerated() {
      if let comment = notice.comment, barredComments.contains(comment) { continue }
      open.append((place, notice))
    }
    var found = [Notice?](repeating: nil, count: candidates.count)
    for case (let place, let notice?) in zip(open.map(\.place), try visible(open.map(\.notice), keys: keys)) {
      // The inbox may show a reaction to a post that it does not know yet. A sent one could not be taken back.
      if notice.post != nil, notice.terms == nil, notice.quoted == nil { continue }
      found[place] = notice
    }
    return found
  }

  fileprivate func addingActors(to notices: [Notice?]) throws(DatabaseError) -> [OutgoingNotice?] {
    let people = try feed.people(Set(notices.compactMap { $0?.names.first }).sorted(), withBio: false)
    return notices.map { notice -> OutgoingNotice? in
      guard let notice else { return nil }
      let actor = people.first { $0.user == notice.names.first }
      if actor == nil, notice.terms == nil { return nil }
      return OutgoingNotice(recipient: user, notice: notice, actor: actor)
    }
  }

  private func candidate(for cause: Cause, _ barred: BarredReactions, _ ties: Relations, keyEnds: [String: Int64])
    throws(DatabaseError) -> Notice?
  {
    switch cause {
    case .reaction(let group, let told):
      var isHeeded = feed.viewer.heeds(told.reaction)
      if flaw("the webhook gets the reactions of hidden people") { isHeeded = true }
      guard isHeeded, !barred.contains(told, in: group) else { return nil }
      var kind = group.kind
      if kind == .follow, feed.viewer.isLocked {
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
