import Primitives
import Social

/// The rules for one viewer: which of the existing posts and people an answer may have.
extension Viewer {
  public enum ProfileAccess: Sendable {
    case whole
    /// The two have blocked each other, and the viewer must be able to end the own block.
    case ownBonds
    case nothing
  }

  public func hides(_ other: UserID) -> Bool {
    if lacksBlocks(with: other) { return sight == nil }
    guard let user, estranged.contains(other), sight == nil else { return false }
    return relations.isBlocked(between: user, other) || hasMuted(other)
  }

  private func hasMuted(_ other: UserID) -> Bool {
    if flaw("a mute hides nothing") { return false }
    return relations.holds(user ?? .nobody, .mute, other)
  }

  // MARK: - Posts

  /// Nil if the post is hidden. `around` has what concerns its `reactions` and its thread.
  public func show(_ post: PostFacts, given around: Relations) -> VisiblePost? {
    if sight != nil { return showToAudience(post, given: around) }
    if hides(post.post.author) { return nil }
    if let share = post.share, hides(share.user) { return nil }
    guard let visible = showToAudience(post, given: around) else { return nil }
    if let about = post.about, post.post.author != user {
      if hidesReplies(to: about.author, isOwnThread: visible.isInOwnThread) { return nil }
    }
    guard around.admits(post), estranged.isEmpty || post.reactions.allSatisfy(relations.counts) else { return nil }
    return visible
  }

  /// A reply has the audience of its thread's first post. While that post is unknown, it has none. An `unlock` does not
  /// widen the audience of others' replies.
  private func showToAudience(_ post: PostFacts, given around: Relations) -> VisiblePost? {
    let top = post.about.map(around.threads.top) ?? post.post
    var isTopKnown = post.about == nil || around.hasNoLocks || around.threads.tops.contains(top)
    if flaw("a reply below a missing post is public") { isTopKnown = true }
    var isPublic = post.about == nil && post.isAuthorLocked == false || around.isPublic(top.author)
    // A first post that is taken down has its account's audience among moderators.
    let isReplyOrDeleted = post.about != nil || around.threads.wasPrivateAtDeletion[top] == true
    if isReplyOrDeleted, around.threads.staysPrivate(top) { isPublic = false }
    if flaw("a reply has the audience of its own author") { isPublic = post.isAuthorLocked != true }
    if post.share != nil, flaw("a share publishes a private post") { isPublic = true }
    var isAdmitted = isPublic
    if !isPublic {
      isAdmitted = self.isAdmitted(by: top.author, lock: around.locks[top.author])
    } else if around.isFromPrivatePast(post) {
      isPublic = false
      isAdmitted = post.post.author == user || self.isAdmitted(toPastOf: top.author, given: around)
    }
    let isInCase = hasCase(about: post.post.author) || hasCase(about: top.author) || appealable.contains(post.post)
    guard isTopKnown, isAdmitted || isInCase else { return nil }
    // A case against a user does not open the posts of others that this user has shared.
    if !isAdmitted, let share = post.share, share.user != top.author { return nil }
    var sharer = post.share?.user
    if flaw("a private account's shares are public") { sharer = nil }
    if let sharer, post.isSharerLocked != false, !reads(sharer, given: around) { return nil }

    var visible = VisiblePost(post)
    visible.isPrivate = !isPublic
    visible.isThreadMuted = hasMuted(thread: top)
    visible.isInOwnThread = top.author == user
    return visible
  }

  /// Replies are hidden together with the post that they answer. But no block keeps the owner of a thread from the
  /// replies that everybody else reads there.
  private func hidesReplies(to author: UserID, isOwnThread: Bool) -> Bool {
    if flaw("comments on hidden posts are shown") { return false }
    if flaw("a block hides others' replies from a thread's owner") { return hides(author) }
    return isOwnThread ? hasMuted(author) : hides(author)
  }

  /// Stands for a post that is not shown, but has replies that are. Nil if it would name somebody whom the viewer hides.
  public func placeholder(for post: PostID, about: PostID?, isOwnThread: Bool) -> VisiblePost? {
    let named = [post.author, about?.author ?? .nobody]
    if named.contains(where: { hidesReplies(to: $0, isOwnThread: isOwnThread) }) { return nil }
    var placeholder = VisiblePost(PostFacts(post, text: "", about: about, stamp: 0))
    placeholder.isPlaceholder = true
    placeholder.isInOwnThread = isOwnThread
    return placeholder
  }

  /// A reply that the viewer has hidden, so that this can be undone.
  public func show(hidden post: PostFacts, given around: Relations) -> VisiblePost? {
    guard let user, post.about.map(around.keepers)?.contains(user) == true else { return nil }
    return post.isSanctioned || hides(post.post.author) ? nil : showToAudience(post, given: around)
  }

  /// Whether a reaction by or to the viewer has its effect: a follow brings posts, and all others notify.
  public func heeds(_ reaction: Reaction) -> Bool {
    let other = reaction.user == user ? reaction.recipient : reaction.user
    if lacksBlocks(with: other) { return false }
    return !estranged.contains(other) || !hides(other) && relations.counts(reaction)
  }

  // MARK: - People

  /// Nil if the profile is hidden.
  public func show(_ person: Person) -> VisiblePerson? {
    switch access(toProfileOf: person.user, isSuspended: person.isSuspended) {
    case .whole: VisiblePerson(person)
    case .ownBonds: VisiblePerson(Person(user: person.user))
    case .nothing: nil
    }
  }

  public func access(toProfileOf other: UserID, isSuspended: Bool = false) -> ProfileAccess {
    if sight != nil { return .whole }
    var isWithheld = isSuspended && other != user
    if flaw("a suspended user has a profile") { isWithheld = false }
    if isWithheld || lacksBlocks(with: other) { return .nothing }
    guard let user, relations.holds(other, .block, user) else { return .whole }
    guard relations.holds(user, .block, other) else { return .nothing }
    if flaw("blocking back reveals a profile") { return .whole }
    return .ownBonds
  }

  /// Whether a list of people has a user.
  public func lists(_ other: UserID, isSuspended: Bool) -> Bool {
    if flaw("lists have suspended people") { return !hides(other) }
    return !hides(other) && !isSuspended
  }

  /// Whether the followers of a private account list an accepted one. The owner gets them all, to be able to remove them.
  public func lists(_ follower: UserID, isSuspended: Bool, acceptedBy owner: UserID) -> Bool {
    if flaw("an owner cannot find a suspended or muted follower") { return lists(follower, isSuspended: isSuspended) }
    return owner == user || lists(follower, isSuspended: isSuspended)
  }
}
