import Social

/// A last-writer-wins value that does not change access, such as a like, a mute or a post's text.
package enum Register: Hashable, Sendable {
  case bond(Bond)
  case text(PostID)
  case replyLimit(PostID)
  case profile(UserID, ProfileField)
}

extension Event {
  package var writesRegisters: Bool { isLastWriterWins && !changesAccess }

  package func forEachRegister(_ body: (Register) -> Void) {
    switch action {
    case .edit(let post, _):
      body(.text(post))
      if attachments != nil { body(.bond(Bond(user, .attachments, .post(post)))) }
    case .limitReplies(let post, _): body(.replyLimit(post))
    case .profile(let parts): for part in parts.keys { body(.profile(user, part)) }
    default: if !changesAccess, let bond = Bond.of(self)?.bond { body(.bond(bond)) }
    }
  }
}

/// The newest writes of some registers.
package struct Registers: Sendable {
  package struct Version: Sendable {
    package var stamp: Int64
    /// Whether a bond holds.
    package var holds: Bool
  }

  package private(set) var versions: [Register: Version] = [:]
  /// The events that `learn` has seen, by user and id.
  private(set) var events: Set<PostID> = []

  package init() {}

  package var count: Int { events.count }

  /// With equal stamps, the later call wins.
  package mutating func set(_ register: Register, stamp: Int64, holds: Bool) {
    if stamp >= versions[register]?.stamp ?? .min { versions[register] = Version(stamp: stamp, holds: holds) }
  }

  package mutating func learn(_ event: Event, arrival: Int64) {
    guard event.writesRegisters, events.insert(event.postID).inserted else { return }
    let stamp = event.stamp(arrival: arrival)
    event.forEachRegister { set($0, stamp: stamp, holds: event.type.traits.bond?.begins ?? false) }
  }

  /// Takes what more recent writes say about an event.
  package mutating func adopt(_ recent: Registers, for event: Event) {
    if recent.events.contains(event.postID) { events.insert(event.postID) }
    event.forEachRegister { register in
      if let version = recent.versions[register] { set(register, stamp: version.stamp, holds: version.holds) }
    }
  }
}
