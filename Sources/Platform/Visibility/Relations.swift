import Social

/// Something that one user does to another or to another's post: a like, comment, share, follow or mention.
public struct Reaction: Hashable, Sendable {
  public var user: UserID
  public var target: Bond.Target
  /// See `Event.stamp`.
  public var stamp: Int64

  public init(_ user: UserID, to target: Bond.Target, at stamp: Int64) {
    self.user = user
    self.target = target
    self.stamp = stamp
  }

  /// Nil unless the event is a like, comment, share or follow.
  public init?(_ event: Event, at stamp: Int64) {
    switch event.action {
    case .like(let post), .comment(let post, _), .share(let post): self.init(event.user, to: .post(post), at: stamp)
    case .follow(let user): self.init(event.user, to: .user(user), at: stamp)
    case .post, .unshare, .unlike, .edit, .delete, .unfollow, .mute, .unmute, .block, .unblock, .lock, .unlock,
      .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread, .profile,
      .deleteAccount, .report, .hide, .unhide, .markRead, .rule, .view, .click, .save, .bookmark, .unsave, .react,
      .system:
      return nil
    }
  }

  public var post: PostID? { target.post }
  public var recipient: UserID { target.user }

  /// The two blocks that could stand in its way.
  public var blocks: [Bond] { [Bond(recipient, .block, .user(user)), Bond(user, .block, .user(recipient))] }
}

extension Event {
  /// Network latency explains a shorter delay between the time in an id and the event's arrival.
  package static let lateMilliseconds: Int64 = 500

  package func isLate(arrival: Int64) -> Bool {
    self.arrival(timestamp: arrival) - id.milliseconds >= Self.lateMilliseconds
  }
}

/// Who may reply in a thread, and since when.
public struct ReplyLimit: Sendable, Equatable {
  public var repliers: Repliers
  public var stamp: Int64

  public init(_ repliers: Repliers, stamp: Int64) {
    self.repliers = repliers
    self.stamp = stamp
  }
}

extension Bond {
  /// A guest's follow of an owner, and the owner's answer to it.
  package static func sides(ofFollow guest: UserID, _ owner: UserID) -> [Bond] {
    [Bond(owner, .acceptance, .user(guest)), Bond(guest, .follow, .user(owner))]
  }

  /// The bonds that decide whether a guest may read an owner's threads, and reply in them.
  public static func ties(of owner: UserID, with guest: UserID) -> [Bond] {
    sides(ofFollow: guest, owner) + sides(ofFollow: owner, guest)
  }
}

/// What is known about some users: their bonds, their sanctions, and when they deleted what. Tables and a stream's
/// events fill the same value.
public struct Relations: Sendable, Equatable {
  public struct State: Sendable, Equatable {
    public var stamp: Int64
    public var holds: Bool
    /// When a late follow, an imported lock or an unlock reached the log.
    package var arrival: Int64?
    /// For a lock with `keep_followers`: the follows up to this time count as accepted.
    package var keptUntil: Int64?
    /// When a timed suspension expires.
    package var expiry: Int64?

    /// The time from which it affects other users. A client cannot backdate it.
    var effectiveTime: Int64 { max(stamp, arrival ?? .min) }

    /// The state in which an event leaves its bond or its sanction.
    package init(after event: Event, arrival: Int64) {
      stamp = event.stamp(arrival: arrival)
      holds = event.type.traits.bond?.begins ?? (event.ruling?.kind == .impose)
      let isLateFollow = event.type == .follow && event.isLate(arrival: arrival)
      if isLateFollow || event.type == .lock && event.isImported || event.type == .unlock {
        self.arrival = event.arrival(timestamp: arrival)
      }
      keptUntil = event.keepsFollowers ? stamp : nil
      expiry = event.ruling?.until
    }

    public init(stamp: Int64, holds: Bool) {
      self.stamp = stamp
      self.holds = holds
    }
  }

  struct Period: Sendable, Equatable {
    var since: Int64
    var until: Int64
  }

  public var bonds: [Bond: State] = [:]
  private(set) var formerBlocks: [Bond: [Period]] = [:]
  /// When the deletions of posts and accounts reached the log.
  public private(set) var deletions: [Bond.Target: Int64] = [:]

  /// Takedowns and suspensions.
  public private(set) var sanctions: [Sanction: State] = [:]
  public var threads = Threads()

  /// The locks of the accounts that were looked up. Any other account counts as private.
  public var locks: [UserID: State] = [:]
  /// It is looked up together with an account's lock.
  package var privatePasts: [UserID: PrivatePast] = [:]
  /// Whether it is certain that no lock matters, so that none was looked up.
  public var hasNoLocks = false
  /// The limits on replies, by the first posts of their threads.
  public var limits: [PostID: ReplyLimit] = [:]
  /// When each follow last ended. It may have begun again since.
  private(set) var unfollows: [Bond: Int64] = [:]

  public init() {}

  /// A late change does nothing.
  public mutating func learn(_ sanction: Sanction, _ state: State) {
    if state.stamp >= sanctions[sanction]?.stamp ?? .min { sanctions[sanction] = state }
  }

  /// A late change does nothing. A repeated lock neither accepts the waiting requests nor drops kept followers.
  public mutating func learn(lockOf user: UserID, _ state: State) {
    guard state.stamp >= locks[user]?.stamp ?? .min else { return }
    if let lock = locks[user], lock.holds { privatePasts[user, default: PrivatePast()].note(state, after: lock) }
    if state.holds, locks[user]?.holds == true {
      locks[user]?.stamp = state.stamp
    } else {
      locks[user] = state
    }
  }

  /// A late change does nothing.
  public mutating func learn(limitOf post: PostID, _ limit: ReplyLimit) {
    if limit.stamp >= limits[post]?.stamp ?? .min { limits[post] = limit }
  }

  private mutating func noteEnd(of bond: Bond, at stamp: Int64) {
    if bond.kind == .follow { unfollows[bond] = max(stamp, unfollows[bond] ?? .min) }
  }

  /// A late change does nothing.
  public mutating func learn(_ bond: Bond, _ state: State) {
    if !state.holds { noteEnd(of: bond, at: state.stamp) }
    if let old = bonds[bond] {
      guard state.stamp > old.stamp || state.stamp == old.stamp && state.holds != old.holds else { return }
      if bond.kind == .block, old.holds {
        addFormerBlock(bond, since: old.stamp, until: state.stamp + (state.holds ? 1 : 0))
      }
    }
    bonds[bond] = state
  }

  public mutating func addFormerBlock(_ bond: Bond, since: Int64, until: Int64) {
    formerBlocks[bond, default: []].append(Period(since: since, until: until))
    addEnd(of: bond, at: until)
  }

  /// `newer` was read later from the same tables.
  mutating func addBonds(of newer: Relations) {
    bonds.merge(newer.bonds) { $1 }
    formerBlocks.merge(newer.formerBlocks) { $1 }
  }

  /// Takes a block's history from `other`, followed by its own state if that is newer.
  mutating func addBlock(_ bond: Bond, from other: Relations) {
    guard let state = other.bonds[bond] else { return }
    formerBlocks[bond, default: []] += other.formerBlocks[bond] ?? []
    if let own = bonds.updateValue(state, forKey: bond), own.stamp > state.stamp { learn(bond, own) }
  }

  /// For stored ends. A stored bond that holds is newer than all of them.
  public mutating func addEnd(of bond: Bond, at stamp: Int64) {
    noteEnd(of: bond, at: stamp)
    if let known = bonds[bond], known.holds || known.stamp > stamp { return }
    bonds[bond] = State(stamp: stamp, holds: false)
  }

  public mutating func addDeletion(of target: Bond.Target, at time: Int64) {
    deletions[target] = min(time, deletions[target] ?? .max)
  }

  public func holds(_ user: UserID, _ kind: Bond.Kind, _ target: UserID) -> Bool {
    bonds[Bond(user, kind, .user(target))]?.holds ?? false
  }

  /// When the post or its author's account was deleted.
  public func deletion(of post: PostID) -> Int64? { deletions[.post(post)] ?? deletions[.user(post.author)] }

  /// The other users in the bonds, all of which must be by this user or about this user.
  package func counterparts(of user: UserID) -> Set<UserID> {
    Set(bonds.keys.map { $0.user == user ? $0.target.user : $0.user })
  }

  /// For each user, the authors of the replies that the user has hidden.
  public var hiddenAuthors: [UserID: Set<UserID>] {
    var all: [UserID: Set<UserID>] = [:]
    for bond in bonds.keys where bond.kind == .hide { all[bond.user, default: []].insert(bond.target.user) }
    return all
  }

  /// For each user, those with whom there is or was a block or a mute, in either direction.
  public var estranged: [UserID: Set<UserID>] {
    var all: [UserID: Set<UserID>] = [:]
    for bond in bonds.keys where bond.kind == .block || bond.kind == .mute {
      guard case .user(let target) = bond.target else { continue }
      all[bond.user, default: []].insert(target)
      all[target, default: []].insert(bond.user)
    }
    return all
  }
}
