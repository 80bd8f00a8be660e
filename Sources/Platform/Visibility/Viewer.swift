import Social

/// The user for whom an answer or a stream is made.
public struct Viewer: Sendable, Equatable {
  /// Nil for a reader who is nobody in particular.
  public let user: UserID?
  /// The user's mutes, and the blocks around the user. A stream also has the user's follows.
  public private(set) var relations: Relations
  /// The only users of whom the relations can hide anything.
  public private(set) var estranged: Set<UserID> = []

  public init(_ user: UserID? = nil, _ relations: Relations = Relations()) {
    self.user = user
    self.relations = relations
    if let user { estranged = relations.estranged[user] ?? [] }
  }

  /// Notes the user's follows, mutes and blocks, and others' blocks of the user. `arrival` is the record's timestamp.
  public mutating func learn(_ event: Event, arrival: Int64) {
    guard let user else { return }
    if event.type == .accountDeleted, relations.holds(event.user, .block, user) {
      relations.learn(Bond(event.user, .block, .user(user)), Relations.State(stamp: arrival, holds: false))
    }
    guard let (bond, begins) = Bond.of(event), case .user(let target) = bond.target,
      bond.user == user || target == user && bond.kind == .block
    else { return }
    relations.learn(bond, Relations.State(stamp: event.stamp(arrival: arrival), holds: begins))
    if bond.kind != .follow { estranged.insert(target == user ? bond.user : target) }
  }
}
