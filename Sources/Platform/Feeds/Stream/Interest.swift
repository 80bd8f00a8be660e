import Social
import Visibility

/// A key of the `ListenerIndex`. A stream that would send an entry, or learn from it, has a key in common with it.
enum Interest: Hashable {
  /// Events by this user, and actions that are aimed at the user.
  case viewer(UserID)
  /// What the followers of this user get.
  case author(UserID)
  /// The deletion of this account, which ends its blocks and acceptances.
  case accountDeletion(UserID)
  /// Texts that mention this name.
  case name(String)
  /// All edits, deletions, hides and sanctions. A stream has only a Bloom filter of the texts that no follow brought.
  case revisions
  case type(EventType)
  case gaps
}

extension StreamEntry {
  /// The entry must be decoded. A key may come twice.
  func eachInterest(_ body: (Interest) -> Void) {
    guard let event else {
      if !lines.isEmpty { body(.gaps) }
      return
    }
    body(.type(event.type))
    body(.viewer(event.user))
    guard event.topic == .userActions else { return }
    if let other = event.other { body(.viewer(other)) }
    let audience = event.type.traits.audience
    if audience == .followers { body(.author(event.user)) }
    if audience == .readers || event.type == .edit || event.removal != nil {
      body(.author(event.other ?? event.user))
      body(.revisions)
    }
    if event.type == .accountDeleted { body(.accountDeletion(event.user)) }
    for mention in mentions {
      body(.name(mention.key))
      body(.name(mention.text))
      for key in mention.longerKeys { body(.name(key)) }
    }
  }
}

extension StreamFilter {
  /// False for a stream of everybody's events, which no index can spare any work.
  var isSelective: Bool { isHome || user != nil || type != nil }

  private var isHome: Bool { subscriber.isHome && subscriber.viewer.user != nil }

  var interests: [Interest] {
    var all: [Interest] = [.gaps] + nameInterests + subscriber.viewer.relations.bonds.keys.compactMap(interest)
    if let viewer = subscriber.viewer.user { all.append(.viewer(viewer)) }
    if isHome {
      if subscriber.authorBits != 0 { all.append(.revisions) }
    } else if let user {
      all.append(.viewer(user))
    } else if let type {
      all.append(.type(type))
    }
    return all
  }

  /// At least the keys that `takes` has added with this event.
  func interests(addedBy event: Event) -> [Interest] {
    if event.type == .profile, event.user == subscriber.viewer.user { return nameInterests }
    guard let bond = Bond.of(event)?.bond, let added = interest(in: bond) else { return [] }
    return [added]
  }

  private var nameInterests: [Interest] { names.mentionKeys.union(names.mentionTexts).map(Interest.name) }

  /// An ended follow counts, too, because the client may still have the texts that it brought.
  private func interest(in bond: Bond) -> Interest? {
    let viewer = subscriber.viewer.user
    if bond.kind == .follow, bond.user == viewer, isHome { return .author(bond.target.user) }
    guard bond.kind == .block || bond.kind == .acceptance, bond.target.user == viewer else { return nil }
    return .accountDeletion(bond.user)
  }
}
