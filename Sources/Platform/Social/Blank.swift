import JSON
import Primitives

/// Values without their personal content. An erased record keeps its offset, and whatever else lasting results need.
package enum Blank {
  /// What is left of an event when its user's account is erased.
  package enum Remains {
    /// A `stub`.
    case stub
    /// The ids, because results that outlast the account are made from them.
    case ids
  }

  /// The type of a stub.
  package static let type = "erased"
  /// Stands for a text, which may not be empty.
  package static let text = "-"
  /// Stands for an invalid record, and is invalid, too.
  package static let invalid = Array(#"{"erased":true}"#.utf8)
  package static let attachments = Array("[]".utf8)
  private static let mark = Array(#""erased":true}"#.utf8)

  /// Whether erasure may have changed the value.
  package static func isMarked(_ value: [UInt8]) -> Bool { value.suffix(mark.count).elementsEqual(mark) }

  /// Says only that somebody did something of this type, for the counts. Nil for an event that was never counted.
  package static func stub(of event: Event?) -> [UInt8] {
    let was = event.map { #","was":"\#($0.type.rawValue)""# } ?? ""
    return marked(Array(#"{"id":"\#(event?.id ?? EventID(atLeast: 0))","type":"\#(type)"\#(was)}"#.utf8))
  }

  /// The event that a stub counts as. It has no user, and changes no rows. Nil if it does not count.
  package static func event(ofStub value: [UInt8]) -> Event? {
    let names = strings(in: value)
    guard let id = names["id"].flatMap({ EventID($0) }), let was = names["was"].flatMap(EventType.init) else {
      return nil
    }
    return Event(id: id, user: .nobody, .system(was, host: "", detail: ""))
  }

  /// An event with a type that this version does not know.
  package static func unknown(_ value: [UInt8]) -> [UInt8] {
    let names = strings(in: value)
    return marked(Array(JSON.object([("id", names["id"].json), ("type", names["type"].json)]).text().utf8))
  }

  /// The event with nothing but its ids. `user` stands for its user.
  package static func bare(_ event: Event, user: UserID, handle pseudonym: (String) -> String) -> [UInt8] {
    var bare = event
    bare.user = user
    bare.attachments = event.attachments.map { _ in attachments }
    bare.action = event.action.blanked(pseudonym)
    return marked(bare.json)
  }

  /// An event's value with only the fields that the platform reads. Nil if it has no others.
  package static func withoutOwnFields(_ event: Event, value: [UInt8]) -> [UInt8]? {
    let plain = event.json
    return Set(strings(in: value).keys).isSubset(of: strings(in: plain).keys) ? nil : marked(plain)
  }

  /// A valid event's value with other JSON in some fields. Everything else stays, also the app's own fields.
  package static func replacing(_ changes: [EventField: [UInt8]], in value: [UInt8]) -> [UInt8] {
    let places = value.withUnsafeBufferPointer { bytes in
      let members = try? EventMembers(bytes)
      return changes.compactMap { field, json in members?.place(field).map { (place: $0, json: json) } }
    }
    var changed = value
    for (place, json) in places.sorted(by: { $0.place.lowerBound > $1.place.lowerBound }) {
      changed.replaceSubrange(place, with: json)
    }
    // A value that is too long would be invalid, and take its living parts with it.
    return [marked(changed), changed].first { $0.count <= Event.maximumBytes || Evidence.excusesSize(of: $0) } ?? value
  }

  /// The user and the posts that a value names, as far as it can be read. It need not be valid.
  package static func subjects(of value: [UInt8], key: [UInt8]?) -> (user: UserID, posts: [PostID])? {
    let names = strings(in: value)
    guard let user = names["user_id"].flatMap({ UserID($0) }) ?? key.flatMap({ UserID($0) }) else { return nil }
    let own = names["id"].flatMap { EventID($0) }.map { PostID(author: user, id: $0) }
    return (user, [own, names["post_id"].flatMap { PostID($0) }].compactMap(\.self).filter { $0.author == user })
  }

  /// Whether the value is one JSON object.
  package static func isObject(_ value: [UInt8]) -> Bool {
    value.withUnsafeBufferPointer { (try? EventMembers($0)) != nil }
  }

  private static func marked(_ object: [UInt8]) -> [UInt8] {
    guard !isMarked(object), let end = object.lastIndex(of: UInt8(ascii: "}")) else { return object }
    return object[..<end] + [UInt8(ascii: ",")] + mark
  }

  /// The members before the first fault.
  private static func strings(in value: [UInt8]) -> [String: String] {
    var names: [String: String] = [:]
    value.withUnsafeBufferPointer { bytes in
      try? JSONMembers.each(in: bytes) { name, text, _ in names[name] = names[name] ?? text }
    }
    return names
  }
}

/// Neither switch has a `default`, so a new action does not compile until it says what erasure leaves of it.
extension Event {
  package var remains: Blank.Remains {
    switch action {
    case .deleteAccount, .delete, .block, .unblock, .view, .click, .save, .react, .system: .ids
    // Others' replies keep their place in the thread.
    case .comment: .ids
    case .hide, .unhide: .ids
    // Others' replies in the account's threads stay private.
    case .lock, .unlock: .ids
    case .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread: .stub
    case .post: appID == nil ? .stub : .ids
    case .profile(let parts): parts[.handle] == nil ? .stub : .ids
    case .share, .unshare, .like, .unlike, .edit, .follow, .unfollow, .mute, .unmute: .stub
    case .markRead, .bookmark, .unsave: .stub
    // Open reports stay open, and closed ones stay closed.
    case .report, .rule: .ids
    }
  }

  /// Whether its user gets it in an export. A ruling would tell the moderator, the reason, and that there was a report.
  package var isInCopy: Bool { ruling == nil }

  /// Whether it ends content that the log still has.
  package var needsErasure: Bool { removal != nil || type == .edit }
}

extension Event.Action {
  fileprivate func blanked(_ pseudonym: (String) -> String) -> Self {
    switch self {
    case .post: .post(text: Blank.text)
    case .lock, .unlock, .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread,
      .unmuteThread:
      self
    case .comment(let post, _): .comment(post, text: Blank.text)
    case .edit(let post, _): .edit(post, text: Blank.text)
    case .react(let post, _): .react(post, Blank.text)
    case .report(let target, _): .report(target, reason: Blank.text)
    case .rule(let ruling): .rule(ruling.blanked)
    case .profile(let parts): .profile([.handle: parts[.handle].map { $0.isEmpty ? "" : pseudonym($0) } ?? ""])
    case .share, .unshare, .like, .unlike, .delete, .follow, .unfollow, .mute, .unmute, .block, .unblock,
      .deleteAccount, .view, .click, .save, .bookmark, .unsave, .system, .hide, .unhide, .markRead:
      self
    }
  }
}

extension Ruling {
  fileprivate var blanked: Ruling {
    var blank = Ruling(kind, target, by: moderator, reason: Blank.text)
    blank.erases = erases
    return blank
  }
}

/// Stands for a handle of a deleted account, so that old mentions of it still pass to nobody else.
package enum Pseudonym {
  /// `key` is the handle's folded form. The pseudonym of a pseudonym is the same.
  package static func of(key: String) -> String {
    let isPseudonym = key.utf8.count == 17 && key.hasPrefix("~") && key.dropFirst().allSatisfy(\.isHexDigit)
    if isPseudonym { return key }
    var hash = ContentHash()
    hash.add(key.utf8)
    return "~" + String(hash.value | 1 << 63, radix: 16)
  }
}
