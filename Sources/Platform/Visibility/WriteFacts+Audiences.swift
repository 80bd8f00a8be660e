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
    var state = State(stamp: stamp, holds: begins)
    state.keptUntil = event.keepsFollowers ? stamp : nil
    learn(bondOrLock: bond, state)
  }

  mutating func learn(bondOrLock bond: Bond, _ state: State) {
    if bond.kind == .lock { learn(lockOf: bond.user, state) } else { learn(bond, state) }
  }
}

extension WriteFacts {
  /// Takes what more recent facts say about the owner of an event's thread.
  mutating func adoptAudience(_ recent: WriteFacts, for event: Event) {
    // Without the stored ties, a recent limit would refuse those whom it allows.
    guard let top = event.about.map(relations.threads.top), relations.locks[top.author] != nil else { return }
    if let limit = recent.relations.limits[top] { relations.learn(limitOf: top, limit) }
    replay(Bond.ties(of: top.author, with: event.user) + [Bond(top.author, .lock, .user(top.author))], from: recent)
  }
}
