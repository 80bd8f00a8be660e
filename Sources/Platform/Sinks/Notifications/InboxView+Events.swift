import Database
import Social
import Visibility

/// Look-ups of what single events have left in the inboxes.
extension InboxView {
  /// The stored reaction of each event. Nil if the event is none, had no effect, or was taken back.
  package func reactions(of events: [Event]) throws(DatabaseError) -> [(group: Group, told: Told)?] {
    let asked = events.indices.compactMap { place in Self.group(of: events[place]).map { (place: place, group: $0) } }
    let keys = asked.map { place, group -> [any QueryValue] in
      [events[place].user, group.storedKind.rawValue, group.about, events[place].id]
    }
    var found = [(group: Group, told: Told)?](repeating: nil, count: events.count)
    let sql = "SELECT stamp FROM told WHERE user = ?1 AND kind = ?2 AND about = ?3 AND id = ?4"
    try rows.lookUp(sql, keys, isOwn: true) { number, row in
      let (place, group) = asked[number]
      let reaction = Reaction(events[place].user, to: group.about, at: row.integer(0))
      found[place] = (group, (events[place].id, reaction))
    }
    return found
  }

  /// The keys of the names that each event has brought into its post, and that are still there.
  package func keys(mentionedBy events: [Event]) throws(DatabaseError) -> [Set<String>] {
    let asked = events.indices.compactMap { place in events[place].writing.map { (place: place, post: $0.post) } }
    var found = [Set<String>](repeating: [], count: events.count)
    let sql = "SELECT key, id FROM mention WHERE user = ?1 AND post = ?2"
    try rows.lookUp(sql, asked.map { [$0.post.author, $0.post.id] }, isOwn: true) { number, row in
      let place = asked[number].place
      if row.eventID(1) == events[place].id { found[place].insert(row.text(0)) }
    }
    return found
  }

  /// The group that an event joins. Nil if it is no reaction.
  package static func group(of event: Event) -> Group? {
    switch event.action {
    case .like(let post): Group(slot: slot(event.id), storedKind: .like, about: .post(post))
    case .comment(let post, _): Group(slot: slot(event.id), storedKind: .comment, about: .post(post))
    case .share(let post): Group(slot: slot(event.id), storedKind: .share, about: .post(post))
    case .follow(let user): Group(slot: slot(event.id), storedKind: .follow, about: .user(user))
    default: nil
    }
  }
}
