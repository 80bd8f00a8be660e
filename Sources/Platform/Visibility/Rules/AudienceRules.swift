import Primitives
import Social

/// The rules of private accounts, and of limits on replies. A thread belongs to the author of its first post, the owner.
extension Relations {
  /// False also for an account whose lock was not looked up.
  public func isPublic(_ user: UserID) -> Bool { hasNoLocks || locks[user]?.holds == false }

  /// Whether a lock or a limit keeps some people from replying below this first post.
  public func restricts(_ top: PostID) -> Bool {
    isPrivate(thread: top) || limits[top]?.repliers ?? .everybody != .everybody
  }

  /// Whether the thread of this first post is known to be private.
  package func isPrivate(thread top: PostID) -> Bool { locks[top.author]?.holds == true || threads.staysPrivate(top) }

  /// Whether a reply is within the lock and the limit that came before it. Gateways refuse nearly all others.
  func wasInvited(_ reply: PostFacts, below parent: PostID) -> Bool {
    let top = threads.top(of: parent)
    let guest = reply.post.author
    // An imported reply was allowed by its app.
    if guest == top.author || reply.appID != nil { return true }
    if flaw("an uninvited reply is shown") { return true }
    if let lock = locks[top.author], lock.holds, lock.effectiveTime < reply.stamp {
      guard wasAdmitted(guest, by: top.author, lock: lock, at: reply.stamp) else { return false }
    }
    guard let limit = limits[top], limit.stamp < reply.stamp else { return true }
    return isAmong(limit.repliers, guest, of: top.author, at: reply.stamp)
  }

  private func wasAdmitted(_ guest: UserID, by owner: UserID, lock: State, at stamp: Int64) -> Bool {
    if lasted(Bond(owner, .acceptance, .user(guest)), past: stamp) { return true }
    guard lock.keptUntil != nil else { return false }
    if unfollows[Bond(guest, .follow, .user(owner))] ?? .min > stamp { return true }
    return predates(lock, follow: guest, of: owner) && followed(guest, owner, at: stamp)
  }

  package func isAmong(_ repliers: Repliers, _ guest: UserID, of owner: UserID, at stamp: Int64) -> Bool {
    switch repliers {
    case .everybody: true
    case .followers: followed(guest, owner, at: stamp)
    case .followed: followed(owner, guest, at: stamp)
    case .nobody: false
    }
  }

  private func followed(_ user: UserID, _ target: UserID, at stamp: Int64) -> Bool {
    if let follow = follow(by: user, of: target) { return !isRemoved(follow, at: stamp) }
    return lasted(Bond(user, .follow, .user(target)), past: stamp)
  }

  /// Whether a bond holds, or has ended only after this time. So its end removes no reply.
  private func lasted(_ bond: Bond, past stamp: Int64) -> Bool {
    bonds[bond].map { $0.holds || $0.stamp > stamp } ?? false
  }
}

extension Viewer {
  /// Whether the viewer's own account is private.
  public var isLocked: Bool { user.map { relations.holds($0, .lock, $0) } ?? false }

  /// Notes which of these private accounts let the viewer read. `ties` has the bonds and blocks with them.
  public mutating func learnAccess(to owners: some Sequence<UserID>, given ties: Relations) {
    guard let user else { return }
    for owner in owners {
      if ties.isAcceptedFollower(user, of: owner) { hosts.insert(owner) }
      if ties.isAcceptedFollower(user, of: owner, lock: ties.formerLock(of: owner)) { formerHosts.insert(owner) }
    }
  }

  /// Whether the viewer gets an account's posts, shares and followers. `around` has its lock.
  public func reads(_ owner: UserID, given around: Relations) -> Bool {
    around.isPublic(owner) || readsPrivate(owner, lock: around.locks[owner])
  }

  /// The same for an account that is private.
  public func readsPrivate(_ owner: UserID) -> Bool { readsPrivate(owner, lock: nil) }

  /// A stream has no `hosts`, so it needs the lock to recognize a kept follower.
  func readsPrivate(_ owner: UserID, lock: Relations.State?) -> Bool {
    hasCase(about: owner) || isAdmitted(by: owner, lock: lock)
  }

  func hasCase(about user: UserID) -> Bool { sight == .allPosts && (caseSubject == nil || caseSubject == user) }

  /// Whether a private account lets the viewer read as a user.
  func isAdmitted(by owner: UserID, lock: Relations.State?) -> Bool {
    if user == nil, flaw("a read without a viewer gets private posts") { return true }
    guard let user else { return false }
    return owner == user || hosts.contains(owner) || relations.isAcceptedFollower(user, of: owner, lock: lock)
  }

  public func hasMuted(thread top: PostID) -> Bool {
    guard let user, !relations.bonds.isEmpty else { return false }
    if flaw("a muted thread notifies") { return false }
    return relations.bonds[Bond(user, .threadMute, .post(top))]?.holds ?? false
  }
}
