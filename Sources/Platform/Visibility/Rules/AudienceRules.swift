import Primitives
import Social

/// The rules of private accounts, and of limits on replies. A thread belongs to the author of its first post, the owner.
extension Relations {
  /// False also for an account whose lock was not looked up.
  public func isPublic(_ user: UserID) -> Bool { hasNoLocks || locks[user]?.holds == false }

  /// Whether a lock or a limit keeps some people from replying below this first post.
  public func restricts(_ top: PostID) -> Bool {
    locks[top.author]?.holds == true || limits[top]?.repliers ?? .everybody != .everybody
  }

  /// Whether an acceptance holds. A later unfollow or block ends it for good.
  func hasAccepted(_ owner: UserID, _ guest: UserID) -> Bool {
    guard let acceptance = bonds[Bond(owner, .acceptance, .user(guest))], acceptance.holds else { return false }
    var unfollowedAt = unfollows[Bond(guest, .follow, .user(owner))]
    if flaw("an acceptance outlasts an unfollow") { unfollowedAt = nil }
    if let unfollowedAt, unfollowedAt > acceptance.stamp { return false }
    if isBlocked(between: owner, guest) { return false }
    if flaw("a block only pauses an acceptance") { return true }
    let periods = Reaction(guest, to: .user(owner), at: 0).blocks.flatMap { formerBlocks[$0] ?? [] }
    return periods.allSatisfy { $0.until <= acceptance.stamp }
  }

  /// Whether a guest follows a private account, and is accepted.
  public func isAcceptedFollower(_ guest: UserID, of owner: UserID) -> Bool {
    guard let follow = bonds[Bond(guest, .follow, .user(owner))], follow.holds else { return false }
    if flaw("a request is enough to read") { return true }
    return counts(Reaction(guest, to: .user(owner), at: follow.stamp)) && hasAccepted(owner, guest)
  }

  /// Whether the follow of a private account waits for the owner's answer.
  public func isRequest(_ follow: Reaction) -> Bool {
    guard isInForce(follow: follow), !hasAccepted(follow.recipient, follow.user) else { return false }
    if flaw("a declined request still waits") { return true }
    guard let answer = bonds[Bond(follow.recipient, .acceptance, .user(follow.user))] else { return true }
    return answer.holds || answer.stamp < follow.stamp
  }

  /// The same for a follow that its user may have repeated since. The newest one must wait, too.
  public func isStillRequest(_ follow: Reaction) -> Bool {
    let newest = bonds[Bond(follow.user, .follow, follow.target)]?.stamp ?? follow.stamp
    return isRequest(follow) && isRequest(Reaction(follow.user, to: follow.target, at: max(newest, follow.stamp)))
  }

  /// Whether a reply is within the lock and the limit that came before it. Gateways refuse nearly all others.
  func wasInvited(_ reply: PostFacts, below parent: PostID) -> Bool {
    let top = threads.top(of: parent)
    let guest = reply.post.author
    // An imported reply was allowed by its app.
    if guest == top.author || reply.appID != nil { return true }
    if flaw("an uninvited reply is shown") { return true }
    if let lock = locks[top.author], lock.holds, lock.stamp < reply.stamp {
      guard lasted(Bond(top.author, .acceptance, .user(guest)), past: reply.stamp) else { return false }
    }
    guard let limit = limits[top], limit.stamp < reply.stamp else { return true }
    return isAmong(limit.repliers, guest, of: top.author, at: reply.stamp)
  }

  func isAmong(_ repliers: Repliers, _ guest: UserID, of owner: UserID, at stamp: Int64) -> Bool {
    switch repliers {
    case .everybody: true
    case .followers: lasted(Bond(guest, .follow, .user(owner)), past: stamp)
    case .followed: lasted(Bond(owner, .follow, .user(guest)), past: stamp)
    case .nobody: false
    }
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
    hosts.formUnion(owners.filter { ties.isAcceptedFollower(user, of: $0) })
  }

  /// Whether the viewer gets an account's posts, shares and followers. `around` has its lock.
  public func reads(_ owner: UserID, given around: Relations) -> Bool {
    around.isPublic(owner) || readsPrivate(owner)
  }

  /// The same for an account that is private.
  public func readsPrivate(_ owner: UserID) -> Bool {
    sight == .allPosts || isAdmitted(by: owner)
  }

  /// Whether a private account lets the viewer read as a user.
  func isAdmitted(by owner: UserID) -> Bool {
    if user == nil, flaw("a read without a viewer gets private posts") { return true }
    guard let user else { return false }
    return owner == user || hosts.contains(owner) || relations.isAcceptedFollower(user, of: owner)
  }

  public func hasMuted(thread top: PostID) -> Bool {
    guard let user, !relations.bonds.isEmpty else { return false }
    if flaw("a muted thread notifies") { return false }
    return relations.bonds[Bond(user, .threadMute, .post(top))]?.holds ?? false
  }
}
