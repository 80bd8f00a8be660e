import Social

/// Decides who would see a row's event, and throws if that is more people than in the app.
struct Audience {
  let ledger: Ledger
  let isAllPublic: Bool

  private var accounts: Accounts { ledger.accounts }
  private var hasLocks: Bool { !accounts.ofAnybody.isDisjoint(with: .locked) }

  /// Throws if the app has hidden the row's users or the row itself, or if nothing says that they are public.
  func admit(_ draft: Draft) throws {
    guard draft.type.publishes else { return }
    let standing = try accounts.standing(of: draft.user)
    // The suspension hides a banned user's profile, which keeps the handle.
    if draft.type == .profile, !standing.isDisjoint(with: .marked), !standing.contains(.isDeleted) { return }
    try admit(draft.user, standing)
    if let target = draft.followed { try admit(target, accounts.standing(of: target)) }
    if let own = draft.own ?? draft.alias, try ledger.posts.isHidden(own) { throw Mistake.hidden }
  }

  private func admit(_ user: UserID, _ standing: Standing) throws {
    if standing.isHidden { throw Mistake.hidden }
    let isStated = standing.isStated(isAllPublic: isAllPublic, rowsCanHideUsers: accounts.ofAnybody.contains(.hasMarks))
    guard isStated || standing.contains(.isGone) else {
      throw Mistake("no row says whether the user \(user.description.quoted) is private or banned. Export all users")
    }
  }

  /// The locked account whose followers alone may read the event's content. Nil if there is none.
  func owner(of event: Event) throws -> UserID? {
    guard hasLocks else { return nil }
    let owner: UserID? =
      switch event.action {
      case .post, .share: event.user
      case .comment(let post, _), .edit(let post, _): try ledger.posts.owner(ofThreadWith: post)
      default: nil
      }
    guard let owner, try accounts.standing(of: owner).isLocked else { return nil }
    return owner
  }

  /// Whether a suspension or an owner's lock hides the event, or the post that it answers.
  func isRestricted(_ event: Event) throws -> Bool {
    let restrictions: Standing = [.hasSuspension, .isLockedByOwner]
    guard !accounts.ofAnybody.isDisjoint(with: restrictions) else { return false }
    return try [event.user, event.about?.author].compactMap(\.self).contains {
      try !accounts.standing(of: $0).isDisjoint(with: restrictions)
    }
  }

  /// Whether the platform would show a private user's reply to everybody. A reply has the audience of its thread.
  func publishesPrivateReply(_ event: Event) throws -> Bool {
    guard hasLocks, event.type == .comment, try accounts.standing(of: event.user).isLocked else { return false }
    return try owner(of: event).map { try accounts.standing(of: $0).isExposed } ?? true
  }

  /// The owner's side of a follow or an unfollow of a private account. It has the same time, so a follower whom the
  /// owner has removed on the platform stays removed. A withdrawal is a millisecond later, so no import can undo it.
  func consent(to event: Event, isWithdrawal: Bool) throws -> Event? {
    guard hasLocks, event.type == .follow || event.type == .unfollow, let owner = event.other else { return nil }
    let standing = try accounts.standing(of: owner)
    guard event.type == .follow ? standing.acceptsImportedFollowers : standing.isLocked else { return nil }
    let time = event.id.milliseconds + (isWithdrawal ? 1 : 0)
    let id = EventID(milliseconds: time, random: (~event.id.bits.high, event.id.bits.low))
    return .imported(id, owner, event.type == .follow ? .acceptFollower(event.user) : .removeFollower(event.user))
  }
}
