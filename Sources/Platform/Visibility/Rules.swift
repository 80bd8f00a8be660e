import Primitives
import Social

// All rules about who may see and write what. Pages, streams and the gateway's intake only collect facts, and ask here.

// MARK: - For everybody

extension Relations {
  /// A block holds in both directions.
  public func isBlocked(between one: UserID, _ other: UserID) -> Bool {
    holds(one, .block, other) || holds(other, .block, one) && !flaw("a block holds in one direction")
  }

  /// A reaction that was made across a block, or to a deleted post, counts for nobody and for ever. Only times decide
  /// this, so the order in which partitions are read does not matter.
  public func counts(_ reaction: Reaction) -> Bool {
    if let post = reaction.post, let time = deletion(of: post), time < reaction.stamp {
      if !flaw("a deleted post takes comments") { return false }
    }
    return bonds.isEmpty || !reaction.blocks.contains { held($0, at: reaction.stamp) }
  }

  private func held(_ block: Bond, at stamp: Int64) -> Bool {
    guard let state = bonds[block] else { return false }
    if state.holds, state.stamp < stamp { return !flaw("a reaction across a block counts") }
    if flaw("the end of a block frees its reactions") { return false }
    return formerBlocks[block]?.contains { $0.since < stamp && stamp < $0.until } ?? false
  }

  public func isSuspended(_ user: UserID) -> Bool { sanctions[.user(user)]?.holds ?? false }

  /// Whether a post is taken down, or its author is suspended.
  public func withholds(_ post: PostID) -> Bool {
    !sanctions.isEmpty && (sanctions[.post(post)]?.holds ?? false || isSuspended(post.author))
  }

  /// Who can hide the replies to a post: its author, and the author of the post at the top of its thread.
  public func keepers(below post: PostID) -> [UserID] {
    flaw("a thread's author has no say below comments") ? [post.author] : [post.author, threads.top(of: post).author]
  }

  /// Whether a post, comment or share exists for anybody but moderators.
  public func admits(_ post: PostFacts) -> Bool {
    if post.isTakenDown, !flaw("a takedown hides nothing") { return false }
    if post.isSuspended, !flaw("a suspension hides no posts") { return false }
    if withholds(post.post) || !post.reactions.allSatisfy(counts) { return false }
    guard let reaction = post.reaction, let parent = post.about, !post.isShare, !bonds.isEmpty else { return true }
    let keepers = keepers(below: parent)
    let isHidden = keepers.contains { bonds[Bond($0, .hide, .post(post.post))]?.holds ?? false }
    if isHidden, !flaw("a hidden reply is shown") { return false }
    // The text from before an edit is gone, so an edit across a block takes the comment with it.
    let stamps = [post.stamp, flaw("an edit crosses a block") ? post.stamp : post.edited ?? post.stamp]
    let blocks = reaction.blocks + keepers.map { Bond($0, .block, .user(reaction.user)) }
    return !blocks.contains { block in stamps.contains { held(block, at: $0) } }
  }

  /// A block suspends older follows between the two.
  public func isInForce(follow: Reaction) -> Bool {
    counts(follow) && (!isBlocked(between: follow.user, follow.recipient) || flaw("a block suspends no follow"))
  }
}

extension HandleClaim {
  /// Of several claims to one handle, the first in the log wins.
  public static func winner(of claims: [HandleClaim]) -> HandleClaim? {
    let ordered = claims.sorted { ($0.since, $0.user) < ($1.since, $1.user) }
    return flaw("a later claim takes a handle") ? ordered.last : ordered.first
  }
}

// MARK: - For one viewer

extension Viewer {
  public enum ProfileAccess: Sendable {
    case whole
    /// The two have blocked each other, and the viewer must be able to end the own block.
    case ownBonds
    case nothing
  }

  public func hides(_ other: UserID) -> Bool {
    guard let user, estranged.contains(other) else { return false }
    return relations.isBlocked(between: user, other)
      || relations.holds(user, .mute, other) && !flaw("a mute hides nothing")
  }

  /// Nil if the post is hidden. `around` has what concerns its `reactions` and its thread.
  public func show(_ post: PostFacts, given around: Relations) -> VisiblePost? {
    if hides(post.post.author) { return nil }
    if let share = post.share, hides(share.user) { return nil }
    // A comment is hidden together with the post that it is about, unless it is the viewer's own.
    if let about = post.about, post.post.author != user, hides(about.author) {
      if !flaw("comments on hidden posts are shown") { return nil }
    }
    return around.admits(post) && (estranged.isEmpty || post.reactions.allSatisfy(relations.counts))
      ? VisiblePost(post) : nil
  }

  /// For a post that is not shown, but has replies that are. Nil if it would name somebody whom the viewer hides.
  public func placeholder(for post: PostID, about: PostID?) -> VisiblePost? {
    if hides(post.author) || hides(about?.author ?? .nobody) { return nil }
    var placeholder = VisiblePost(PostFacts(post, text: "", about: about, stamp: 0))
    placeholder.isPlaceholder = true
    return placeholder
  }

  /// A reply that the viewer has hidden, so that this can be undone.
  public func show(hidden post: PostFacts, given around: Relations) -> VisiblePost? {
    guard let user, post.about.map(around.keepers)?.contains(user) == true else { return nil }
    return post.isSanctioned || hides(post.post.author) ? nil : VisiblePost(post)
  }

  /// Whether a list of people has a user.
  public func lists(_ other: UserID, isSuspended: Bool) -> Bool {
    !hides(other) && (!isSuspended || flaw("lists have suspended people"))
  }

  /// Whether a reaction by or to the viewer has its effect: a follow brings posts, and all others notify.
  public func heeds(_ reaction: Reaction) -> Bool {
    let other = reaction.user == user ? reaction.recipient : reaction.user
    return !estranged.contains(other) || !hides(other) && relations.counts(reaction)
  }

  public func access(toProfileOf other: UserID, isSuspended: Bool = false) -> ProfileAccess {
    if isSuspended, other != user, !flaw("a suspended user has a profile") { return .nothing }
    guard let user, relations.holds(other, .block, user) else { return .whole }
    guard relations.holds(user, .block, other) else { return .nothing }
    return flaw("blocking back reveals a profile") ? .whole : .ownBonds
  }
}

// MARK: - For moderators

extension PostFacts {
  /// Nothing is hidden from moderators.
  public var forModerators: VisiblePost { VisiblePost(self) }

  /// Whether a report waits for a moderator. `decided`: when the last decision about the same thing reached the log.
  public static func isOpen(reportedAt arrival: Int64, decided: Int64?) -> Bool {
    arrival >= decided ?? .min || flaw("a decision closes no report")
  }
}

// MARK: - Streams

extension Subscriber {
  public enum Verdict: Sendable {
    case show, hide
    /// A fact is missing. The stream sends a gap.
    case unknown
  }

  /// How far the time in a post's id may be ahead of its arrival.
  private static let longestLeadMilliseconds: Int64 = 10 * 60_000

  /// A user's device never gets replaced content, or fields outside the catalogue. A server may pass a user's stream on,
  /// so that has no moderators and reasons either.
  public func getsRawRecord(of event: Event) -> Bool {
    if event.ruling != nil { return viewer.user == nil || flaw("users learn who decided and why") }
    return isServer || flaw("users get raw records")
  }

  /// What the event alone can tell. `isMentioned`: its text mentions the viewer.
  public func wants(_ event: Event, at stamp: Int64, isMentioned: Bool) -> Bool {
    guard let user = viewer.user else { return isServer }
    let audience = event.type.traits.audience
    if audience == .moderators { return flaw("streams show reports") }
    if event.removal != nil || audience == .readers, hasText(changedBy: event, orByFollow: true) { return true }
    if let reaction = Reaction(event, at: stamp), !viewer.relations.counts(reaction) { return false }
    if event.user == user || audience == .readers && event.other == user { return true }
    if viewer.hides(event.user) || viewer.hides(event.other ?? .nobody) { return false }
    let seesAll = isServer && !isHome || flaw("streams show private actions")
    switch audience {
    case .moderators: return false
    case .readers: return !isHome || follows(event.other ?? .nobody)
    case .secret: return seesAll && event.other != user
    case .servers: return seesAll
    case .recipient: return seesAll || event.other == user
    case .everybody: return !isHome || concerns(event, at: stamp, isMentioned: isMentioned)
    case .followers:
      return !isHome || concerns(event, at: stamp, isMentioned: isMentioned) || follows(event.user)
        || event.type == .edit && hasText(changedBy: event, orByFollow: true)
    }
  }

  /// For an event that the subscriber `wants`.
  public func verdict(on event: Event, at stamp: Int64, isMentioned: Bool, given facts: EventFacts) -> Verdict {
    if facts.isOverruled { return .hide }
    guard viewer.user != nil else { return .show }
    if let reaction = Reaction(event, at: stamp), !facts.relations.counts(reaction) { return .hide }
    if event.type.traits.bond?.kind == .hide { return verdict(onHideBy: event.user, given: facts) }
    if event.isPublishing, facts.relations.isSuspended(event.user), !flaw("streams ignore suspensions") { return .hide }
    if let post = event.writing?.post ?? Reaction(event, at: stamp)?.post {
      if facts.relations.deletion(of: post) != nil { return .hide }
      if facts.relations.withholds(post) { return .hide }
    }
    if let subject = facts.subject, viewer.show(subject, given: facts.relations) == nil { return .hide }
    guard facts.isComplete else { return flaw("a stream sends what is in doubt") ? .show : .unknown }
    guard event.type == .edit || event.type == .share else { return .show }
    guard let subject = facts.subject else { return .hide }
    // Following does not bring a user's comments, so it does not bring their edits.
    guard isHome, event.type == .edit, event.user != viewer.user, let about = subject.about else { return .show }
    if about.author == viewer.user || flaw("a follow brings the edits of comments") { return .show }
    return concerns(event, at: stamp, isMentioned: isMentioned) || hasText(changedBy: event, orByFollow: false)
      ? .show : .hide
  }

  private func verdict(onHideBy user: UserID, given facts: EventFacts) -> Verdict {
    guard facts.isComplete else { return .unknown }
    let keepers = facts.subject?.about.map(facts.relations.keepers) ?? []
    return keepers.contains(user) || flaw("anybody hides replies in streams") ? .show : .hide
  }

  /// Whether the viewer gets a notification about it.
  private func concerns(_ event: Event, at stamp: Int64, isMentioned: Bool) -> Bool {
    guard let user = viewer.user else { return false }
    if Reaction(event, at: stamp)?.recipient == user { return true }
    return isMentioned && viewer.heeds(Reaction(event.user, to: .user(user), at: stamp))
  }

  private func follows(_ author: UserID) -> Bool {
    guard let user = viewer.user, let state = viewer.relations.bonds[Bond(user, .follow, .user(author))] else {
      return false
    }
    return state.holds && viewer.heeds(Reaction(user, to: .user(author), at: state.stamp))
  }

  /// Who got a text also gets its edit and its deletion.
  private func hasText(changedBy event: Event, orByFollow: Bool) -> Bool {
    if flaw("only followers learn what becomes of a text") { return false }
    if let post = event.about, posts.contains(post) { return true }
    let author = event.other ?? event.user
    if event.about == nil, posts.contains(where: { $0.author == author }) { return true }
    guard let earlierUntil, !flaw("a resumed stream forgets its texts") else { return false }
    let written = event.about?.id.milliseconds ?? 0
    guard written <= earlierUntil + (viewer.hides(author) ? 0 : Self.longestLeadMilliseconds) else { return false }
    return mayHaveEarlierText(by: author) || orByFollow && hasEverFollowed(author)
  }
}

// MARK: - Writes

extension Event {
  /// Whether it shows others something new. A suspended user can still delete, undo and block.
  public var isPublishing: Bool {
    switch action {
    case .post, .comment, .edit, .share, .like, .follow, .profile: true
    default: false
    }
  }

  /// Whether the gateway refuses it from a suspended user.
  public var needsGoodStanding: Bool { isPublishing || type == .report || ruling != nil }
}

extension WriteFacts {
  public enum Objection: Sendable { case blocked, postDeleted, handleTaken, suspended, takenDown, notOwnThread }

  /// Why a new event is refused. The present decides, because a client can put any time into an id.
  public func objection(to event: Event) -> Objection? {
    let mayBeRetry = event.type == .post || Reaction(event, at: 0) != nil
    if event.isImported || mayBeRetry && stored.contains(event.id) { return nil }
    if event.needsGoodStanding, relations.isSuspended(event.initiator) { return .suspended }
    if case .hide(let reply) = event.action { return mayHide(reply, event.user) ? nil : .notOwnThread }
    if event.isPublishing, let post = event.about, relations.withholds(post) { return .takenDown }
    if let handle = Self.handle(in: event) { return isTaken(handle, for: event.user) ? .handleTaken : nil }
    let above = posts(above: event)
    guard let parent = above.first, let top = above.last else { return nil }
    if relations.isBlocked(between: event.user, parent.author) || relations.holds(top.author, .block, event.user) {
      return .blocked
    }
    return event.type != .edit && relations.deletion(of: parent) != nil ? .postDeleted : nil
  }

  /// In doubt it is accepted, because only a keeper's has an effect.
  private func mayHide(_ reply: PostID, _ user: UserID) -> Bool {
    let threads = relations.threads
    guard threads.tops.contains(threads.top(of: reply)) else { return true }
    return threads.parents[reply].map(relations.keepers)?.contains(user) ?? false
  }

  private func isTaken(_ handle: String, for user: UserID) -> Bool {
    // An owner who has just sent another profile may have given it up.
    if let owner = owners[handle], owner.user == user || renames[owner.user] ?? .min <= owner.since {
      return owner.user != user
    }
    return namesakes[handle] ?? user != user
  }
}
