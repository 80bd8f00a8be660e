import Primitives
import Social

/// The state machine of a follow; `docs/internals/platform.md` has its transition table.
///
/// The guest's and the owner's events are in different partitions, so no row stores the state. Readers derive it from
/// the stamps, which gateways keep in order (`OrderingRules`).
extension Relations {
  /// A removal ends a follow, and a block suspends the older follows between the two.
  public func isInForce(follow: Reaction) -> Bool {
    guard counts(follow), !isRemoved(follow) else { return false }
    if flaw("a block suspends no follow") { return true }
    return !isBlocked(between: follow.user, follow.recipient)
  }

  /// Whether the followed user had declined or removed this follow at a time.
  package func isRemoved(_ follow: Reaction, at time: Int64 = .max) -> Bool {
    if flaw("a declined request still waits") { return false }
    guard let answer = bonds[Bond(follow.recipient, .acceptance, .user(follow.user))] else { return false }
    return !answer.holds && follow.stamp <= answer.stamp && answer.stamp <= time
  }

  /// The guest's newest follow. Nil after an `unfollow`.
  func follow(by guest: UserID, of owner: UserID) -> Reaction? {
    guard let state = bonds[Bond(guest, .follow, .user(owner))], state.holds else { return nil }
    return Reaction(guest, to: .user(owner), at: state.stamp)
  }

  /// Whether a guest follows a private account, and is accepted.
  public func isAcceptedFollower(_ guest: UserID, of owner: UserID) -> Bool {
    isAcceptedFollower(guest, of: owner, lock: locks[owner])
  }

  func isAcceptedFollower(_ guest: UserID, of owner: UserID, lock: State?) -> Bool {
    guard let follow = follow(by: guest, of: owner) else { return false }
    if flaw("a request is enough to read") { return true }
    return isInForce(follow: follow) && (hasAccepted(owner, guest) || isKept(guest, by: owner, lock: lock))
  }

  /// Whether the follow of a private account waits for the owner's answer.
  public func isRequest(_ follow: Reaction) -> Bool {
    let owner = follow.recipient
    if hasAccepted(owner, follow.user) || isKept(follow.user, by: owner, lock: locks[owner]) { return false }
    return isInForce(follow: follow)
  }

  /// The same for a follow that its user may have repeated since. The newest one must wait, too.
  public func isStillRequest(_ follow: Reaction) -> Bool {
    let newest = bonds[Bond(follow.user, .follow, follow.target)]?.stamp ?? follow.stamp
    return isRequest(follow) && isRequest(Reaction(follow.user, to: follow.target, at: max(newest, follow.stamp)))
  }

  /// Whether an `accept_follower` still holds.
  package func hasAccepted(_ owner: UserID, _ guest: UserID) -> Bool {
    guard let acceptance = bonds[Bond(owner, .acceptance, .user(guest))], acceptance.holds else { return false }
    return acceptanceLasts(of: guest, by: owner, since: acceptance.stamp)
  }

  /// Whether a guest's follow had arrived before a lock with `keep_followers`.
  package func predates(_ lock: State?, follow guest: UserID, of owner: UserID) -> Bool {
    guard let cutoff = lock?.keptUntil, let follow = bonds[Bond(guest, .follow, .user(owner))] else { return false }
    return follow.holds && follow.effectiveTime <= cutoff
  }

  func isKept(_ guest: UserID, by owner: UserID, lock: State?) -> Bool {
    guard let cutoff = lock?.keptUntil, predates(lock, follow: guest, of: owner) else { return false }
    return acceptanceLasts(of: guest, by: owner, since: cutoff)
  }

  /// A later unfollow or block ends an acceptance permanently.
  private func acceptanceLasts(of guest: UserID, by owner: UserID, since stamp: Int64) -> Bool {
    var unfollowedAt = unfollows[Bond(guest, .follow, .user(owner))]
    if flaw("an acceptance outlasts an unfollow") { unfollowedAt = nil }
    if let unfollowedAt, unfollowedAt > stamp { return false }
    if isBlocked(between: owner, guest) { return false }
    if flaw("a block only pauses an acceptance") { return true }
    let periods = Reaction(guest, to: .user(owner), at: 0).blocks.flatMap { formerBlocks[$0] ?? [] }
    return periods.allSatisfy { $0.until <= stamp }
  }
}
