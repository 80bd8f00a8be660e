import Primitives
import Social

extension Event {
  /// Whether it shows others something new. A suspended user can still delete, undo, block and lock.
  public var isPublishing: Bool {
    switch action {
    case .post, .comment, .edit, .share, .like, .follow, .profile: true
    case .unshare, .unlike, .delete, .unfollow, .mute, .unmute, .block, .unblock, .lock, .unlock, .acceptFollower,
      .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread, .deleteAccount, .report, .hide,
      .unhide, .markRead, .rule, .view, .click, .save, .bookmark, .unsave, .react, .system:
      false
    }
  }

  /// Whether the gateway refuses it from a suspended user.
  public var needsGoodStanding: Bool { isPublishing || type == .report || ruling != nil }
}

/// The rules by which a gateway refuses events. In doubt it accepts one, because reads apply the rules again.
extension WriteFacts {
  public enum Objection: Sendable {
    case blocked, postDeleted, handleTaken, suspended, takenDown, notOwnThread
    case privateThread, privateShare, repliesLimited, notFirstPost
    case noRequest, unknownRequest, longerSuspension, tooManyFollows, alreadyLocked
  }

  /// Why a new event is refused. The present decides, because a client can put any time into an id.
  public func objection(to event: Event) -> Objection? {
    let mayBeRetry = event.type == .post || Reaction(event, at: 0) != nil
    if event.isImported || mayBeRetry && stored.contains(event.postID) { return nil }
    var isSuspended = relations.isSuspended(event.initiator)
    if flaw("a suspended user may write") { isSuspended = false }
    if event.needsGoodStanding, isSuspended { return .suspended }
    if retries.contains(event.postID) { return nil }
    switch event.action {
    case .comment(let post, _), .edit(let post, _), .like(let post), .share(let post):
      return objection(to: event, about: post) ?? objectionOfOwner(to: event, about: post)
    case .rule(let ruling):
      if shortensSuspension(ruling) { return .longerSuspension }
      return event.restored.flatMap(relations.deletion) == nil ? nil : .postDeleted
    case .acceptFollower(let guest):
      // Reads cannot undo this one: it would admit a future request that the owner has never seen.
      guard let follow = relations.follow(by: guest, of: event.user), relations.isInForce(follow: follow) else {
        return hasStoredFacts ? .noRequest : .unknownRequest
      }
      return follows.exceedsLimit(guest, following: event.user) ? .tooManyFollows : nil
    case .follow(let target):
      if follows.has(event.user, following: target) { return nil }
      return follows.exceedsLimit(event.user, following: target) ? .tooManyFollows : nil
    case .lock: return event.keepsFollowers && relations.locks[event.user]?.holds == true ? .alreadyLocked : nil
    case .hide(let reply): return mayHide(reply, event.user) ? nil : .notOwnThread
    case .limitReplies(let post, _), .muteThread(let post):
      return relations.threads.parents[post] == nil ? nil : .notFirstPost
    case .profile(let parts):
      guard let handle = parts[.handle] else { return nil }
      return isTaken(handle, for: event.user) ? .handleTaken : nil
    case .post, .unshare, .unlike, .delete, .unfollow, .mute, .unmute, .block, .unblock, .unlock,
      .removeFollower, .dismissSuggestion, .unmuteThread, .deleteAccount, .report, .unhide, .markRead,
      .view, .click, .save, .bookmark, .unsave, .react, .system:
      return nil
    }
  }

  private func shortensSuspension(_ ruling: Ruling) -> Bool {
    guard let until = ruling.until, let current = relations.sanctions[Sanction(ruling.target, by: .moderators)] else {
      return false
    }
    return current.holds && until < current.expiry ?? .max
  }

  /// What sanctions, blocks and deletions say about a reaction or an edit.
  private func objection(to event: Event, about post: PostID) -> Objection? {
    if relations.withholds(post) { return .takenDown }
    var above = posts(above: event)
    if flaw("a blocked user may reply further down") { above = Array(above.prefix(1)) }
    if above.contains(where: { relations.isBlocked(between: event.user, $0.author) }) { return .blocked }
    return event.type != .edit && relations.deletion(of: post) != nil ? .postDeleted : nil
  }

  /// What the lock and the limit of the thread's owner say about it.
  private func objectionOfOwner(to event: Event, about post: PostID) -> Objection? {
    let top = relations.threads.top(of: post)
    var isPrivate = relations.threads.tops.contains(top) && relations.isPrivate(thread: top)
    if flaw("strangers may write in a private thread") { isPrivate = false }
    if isPrivate, event.type == .share { return .privateShare }
    if event.user == top.author { return nil }
    if isPrivate, !relations.isAcceptedFollower(event.user, of: top.author) { return .privateThread }
    if flaw("a limit refuses no reply") { return nil }
    guard event.type == .comment, let limit = relations.limits[top] else { return nil }
    return relations.isAmong(limit.repliers, event.user, of: top.author, at: .max) ? nil : .repliesLimited
  }

  private func mayHide(_ reply: PostID, _ user: UserID) -> Bool {
    guard let top = relations.threads.firstPost(of: reply) else { return true }
    guard let parent = relations.threads.parents[reply] else { return false }
    return user == parent.author || user == top.author
  }

  private func isTaken(_ handle: String, for user: UserID) -> Bool {
    // An owner who has just sent another profile may have given it up.
    if let owner = owners[handle], owner.user == user || renames[owner.user] ?? .min <= owner.since {
      return owner.user != user
    }
    return namesakes[handle] ?? user != user
  }
}
