/// What a list of events comes to in the end: which posts and bonds still exist, and with which content.
struct Outcomes {
  /// Who did what to which post or user.
  struct Bond: Hashable {
    var user: CheckedUser
    var kind: Int
    var target: String
  }

  /// The edits of one post that counted when they came, in their order.
  struct Amendment {
    var user: CheckedUser
    var edits: [CheckedEvent] = []
    /// The offset of its first deletion.
    var deletion: Int64?

    var isDeleted: Bool { deletion != nil }
    /// The newest edit with attachments.
    var attaching: CheckedEvent?
    var attachments: String? { attaching?.attachments }
  }

  private static let kinds = [
    "like": 1, "follow": 2, "mute": 3, "share": 5, "block": 6, "hide": 8, "lock": 9, "accept_follower": 10,
    "mute_thread": 11, "dismiss_suggestion": 12, "bookmark": 13,
  ]

  /// The newest end of each bond, as its stamp and offset.
  private(set) var ends: [Bond: (Int64, Int64)] = [:]
  /// By post.
  private(set) var amendments: [String: Amendment] = [:]

  init(_ events: [CheckedEvent]) {
    for event in events {
      if let kind = Self.kind(endedBy: event.type) {
        let bond = Bond(user: event.user, kind: kind, target: event.target)
        if ends[bond]?.0 ?? .min <= event.stamp { ends[bond] = (event.stamp, event.offset) }
      }
      guard event.type == "edit" || event.type == "delete" else { continue }
      var amendment = amendments.removeValue(forKey: event.about) ?? Amendment(user: event.user)
      if event.type == "delete" { amendment.deletion = amendment.deletion ?? event.offset }
      if !amendment.isDeleted, amendment.edits.last?.stamp ?? .min <= event.stamp { amendment.edits.append(event) }
      if !amendment.isDeleted, event.attachments != nil, amendment.attaching?.stamp ?? .min <= event.stamp {
        amendment.attaching = event
      }
      amendments[event.about] = amendment
    }
  }

  private static func kind(endedBy type: String) -> Int? {
    if type == "remove_follower" { return kinds["accept_follower"] }
    if type == "unsave" { return kinds["bookmark"] }
    return type.hasPrefix("un") ? kinds[String(type.dropFirst(2))] : nil
  }

  /// The name of a user's bond that events of this type begin.
  static func bond(_ user: CheckedUser, _ type: String, _ target: String) -> Bond {
    Bond(user: user, kind: kinds[type] ?? 0, target: target)
  }

  /// The bond that an event begins. Nil for other events.
  static func bond(of event: CheckedEvent) -> Bond? {
    kinds[event.type].map { Bond(user: event.user, kind: $0, target: event.target) }
  }

  /// Whether what an event has made still exists.
  func lasts(_ event: CheckedEvent) -> Bool {
    if let end = Self.bond(of: event).flatMap({ ends[$0] }), end > (event.stamp, event.offset) { return false }
    return !["post", "comment", "share"].contains(event.type) || amendments[event.post]?.isDeleted != true
  }

  /// A post or comment with its last edit.
  func edited(_ event: CheckedEvent) -> (text: String, stamp: Int64?, attachments: String?) {
    guard event.type != "share", let amendment = amendments[event.post], let last = amendment.edits.last else {
      return (event.text, nil, event.attachments)
    }
    return (last.text, last.stamp, amendment.attachments ?? event.attachments)
  }

  var endedRows: Set<String> { Set(ends.map { "\($0.key.user)|\($0.key.kind)|\($0.key.target)|\($0.value.0)" }) }

  /// The rows of `ended` with the stamps of the newest attachments.
  var attachedRows: [String] {
    amendments.values.compactMap(\.attaching).map { "\($0.user)|7|\($0.about)|\($0.stamp)" }
  }

  var amendedRows: Set<String> {
    Set(
      amendments.map { post, amendment in
        guard !amendment.isDeleted, let last = amendment.edits.last else {
          return "\(amendment.user)|\(post.suffix(32))|0|NULL|NULL"
        }
        return "\(amendment.user)|\(post.suffix(32))|\(last.stamp)|\(last.text)|\(amendment.attachments ?? "NULL")"
      })
  }
}
