import Social

/// What a gateway knows about the posts, people and handles that some new events concern.
public struct WriteFacts: Sendable {
  public var relations = Relations()
  /// The events that are in the results already, so that these are retries, by user and id.
  public var stored: Set<PostID> = []
  /// For wanted handles, the users who have them.
  public var owners: [String: HandleClaim] = [:]
  /// For wanted handles, the active users who have them as their ids.
  public var namesakes: [String: UserID] = [:]
  /// The handles that look like the wanted ones.
  package var handles = HandleFacts()
  /// When users last changed their handles.
  private(set) var renames: [UserID: Int64] = [:]
  /// False if the results could not be read.
  package var hasStoredFacts = false
  /// The new last-writer-wins events that consumers will drop as duplicates, by user and id.
  package var retries: Set<PostID> = []
  /// The values that the new events overwrite.
  package var registers = Registers()
  package var follows = FollowLists()
  /// The last changes of each bond that `learn` has seen, in order.
  private var changes: [Bond: [Relations.State]] = [:]
  /// The events that change access and that `learn` has seen, by user and id.
  private var learned: Set<PostID> = []

  private static let maximumChangesOfBond = 16

  public init() {}

  public var count: Int {
    relations.bonds.count + relations.deletions.count + relations.sanctions.count + renames.count
      + relations.locks.count + relations.limits.count + learned.count
  }

  /// The handle that an event asks for.
  public static func handle(in event: Event) -> String? {
    if case .profile(let parts) = event.action { parts[.handle] } else { nil }
  }

  /// Whether `learn` has a use for the event.
  public static func learns(from event: Event) -> Bool {
    event.type.traits.bond?.kind == .block || event.removal != nil || event.sanction != nil || handle(in: event) != nil
      || event.changesAudience && !(event.isImported && event.type == .follow)
  }

  public mutating func learn(_ event: Event, arrival: Int64) {
    if event.changesAccess, !event.isImported, !learned.insert(event.postID).inserted { return }
    let state = Relations.State(after: event, arrival: arrival)
    if event.type == .limitReplies { relations.learnAudience(from: event, at: state.stamp) }
    if event.changesAccess, let bond = Bond.of(event)?.bond {
      relations.learn(bondOrLock: bond, state)
      changes[bond] = Array(changes[bond, default: []].suffix(Self.maximumChangesOfBond - 1)) + [state]
      if bond.kind == .follow {
        follows.learn(bond.user, follows: bond.target.user, relations.holds(bond.user, .follow, bond.target.user))
      }
    }
    if let target = event.removal { relations.addDeletion(of: target, at: arrival) }
    for sanction in event.ruling?.sanctions ?? [] { relations.learn(sanction, state) }
    if event.type == .accountDeleted || Self.handle(in: event) != nil { renames[event.user] = arrival }
  }

  /// Applies the recent changes of these bonds. Those that the results already have change nothing.
  mutating func replay(_ bonds: [Bond], from recent: WriteFacts) {
    for bond in bonds {
      for state in recent.changes[bond] ?? [] { relations.learn(bondOrLock: bond, state) }
    }
  }

  /// Takes what more recent facts say about an event.
  public mutating func adopt(_ recent: WriteFacts, for event: Event) {
    if let post = event.restored, let time = recent.relations.deletion(of: post) {
      relations.addDeletion(of: .post(post), at: time)
    }
    for sanction in Self.sanctionable(in: event).flatMap(Sanction.all) {
      if let state = recent.relations.sanctions[sanction] { relations.learn(sanction, state) }
    }
    if recent.learned.contains(event.postID) { retries.insert(event.postID) }
    replay(event.relatedBonds, from: recent)
    adoptAudience(recent, for: event)
    for post in posts(above: event) {
      replay(Reaction(event.user, to: .post(post), at: 0).blocks, from: recent)
      if let time = recent.relations.deletion(of: post) { relations.addDeletion(of: .post(post), at: time) }
    }
    if let handle = Self.handle(in: event), let owner = owners[handle]?.user, let time = recent.renames[owner] {
      renames[owner] = time
    }
  }

  /// The accounts and posts whose sanctions can stop an event.
  public static func sanctionable(in event: Event) -> [Bond.Target] {
    guard event.needsGoodStanding else { return [] }
    if let target = event.sanction?.target { return [.user(event.initiator), target] }
    guard event.isPublishing, let post = event.about else { return [.user(event.initiator)] }
    return [.user(event.initiator), .user(post.author), .post(post)]
  }

  /// The post that an event reacts to, and for a text also the post at the top of its thread.
  public func posts(above event: Event) -> [PostID] {
    guard let about = event.about else { return [] }
    guard event.writing != nil else { return Reaction(event, at: 0) == nil ? [] : [about] }
    guard let parent: PostID = event.type == .edit ? relations.threads.parents[about] : about else { return [] }
    return [parent, relations.threads.top(of: parent)]
  }
}
