import Social

extension Event {
  /// Whether it can change who may read a thread, or reply in it.
  public var changesAudience: Bool {
    let kind = type.traits.bond?.kind
    return kind == .lock || kind == .acceptance || kind == .follow || type == .limitReplies
  }
}

extension Relations {
  /// Notes an event that `changesAudience`.
  public mutating func learnAudience(from event: Event, at stamp: Int64) {
    if case .limitReplies(let post, let repliers) = event.action {
      learn(limitOf: post, ReplyLimit(repliers, stamp: stamp))
    }
    guard let (bond, begins) = Bond.of(event) else { return }
    let state = State(stamp: stamp, holds: begins)
    if bond.kind == .lock { learn(lockOf: bond.user, state) } else { learn(bond, state) }
  }
}

extension WriteFacts {
  /// Takes what more recent facts say about the owner of an event's thread.
  mutating func adoptAudience(_ recent: Relations, for event: Event) {
    // Without the stored ties, a recent limit would refuse those whom it allows.
    guard let top = event.about.map(relations.threads.top), relations.locks[top.author] != nil else { return }
    if let lock = recent.locks[top.author] { relations.learn(lockOf: top.author, lock) }
    if let limit = recent.limits[top] { relations.learn(limitOf: top, limit) }
    for bond in Bond.ties(of: top.author, with: event.user) {
      if let end = recent.unfollows[bond] { relations.learn(bond, Relations.State(stamp: end, holds: false)) }
      if let state = recent.bonds[bond] { relations.learn(bond, state) }
    }
  }
}
