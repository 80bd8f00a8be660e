import Primitives
import Social

extension Event {
  /// The post whose thread decides who may learn of the event. Nil if no thread does.
  public var postInThread: PostID? {
    switch type.traits.audience {
    case .followers, .everybody, .recipient, .readers: type == .post ? postID : about
    case .servers, .secret, .moderators: nil
    }
  }
}

/// The rules for streams: `wants` decides what an event alone can tell, and `verdict` the rest.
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
    if event.ruling != nil {
      if flaw("users learn who decided and why") { return true }
      return viewer.user == nil
    }
    if flaw("users get raw records") { return true }
    return isServer
  }

  /// Whether the event is meant for this stream. `isMentioned`: its text mentions the viewer.
  public func wants(_ event: Event, at stamp: Int64, isMentioned: Bool) -> Bool {
    guard let user = viewer.user else { return isServer }
    let audience = event.type.traits.audience
    if audience == .moderators {
      if flaw("streams show reports") { return true }
      return false
    }
    if withdrawsKnownText(event) { return true }
    if let reaction = Reaction(event, at: stamp), !viewer.relations.counts(reaction) { return false }
    if isOwn(event) { return true }
    if viewer.hides(event.user) || viewer.hides(event.other ?? .nobody) { return false }
    var seesAll = isServer && !isHome
    if flaw("streams show private actions") { seesAll = true }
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

  /// Whether a lock could keep an event that the subscriber `wants` from it.
  public func needsAccess(to event: Event) -> Bool {
    guard event.postInThread != nil else { return false }
    if event.writing != nil || event.type == .share { return true }
    if flaw("streams tell what happens in private threads") { return false }
    return !isOwn(event) && !withdrawsKnownText(event)
  }

  /// Whether to send an event that the subscriber `wants`.
  public func verdict(on event: Event, at stamp: Int64, isMentioned: Bool, given facts: EventFacts) -> Verdict {
    if facts.isOverruled { return .hide }
    guard viewer.user != nil else { return .show }
    if let reaction = Reaction(event, at: stamp), !facts.relations.counts(reaction) { return .hide }
    if isWithheld(event, given: facts.relations) { return .hide }
    if !facts.relations.hasNoLocks, needsAccess(to: event) {
      guard facts.isComplete else { return .unknown }
      guard hasAccess(to: event, given: facts.relations) else { return .hide }
    }
    if event.type.traits.bond?.kind == .hide { return verdict(onHideBy: event.user, given: facts) }
    if let subject = facts.subject, viewer.show(subject, given: facts.relations) == nil { return .hide }
    guard facts.isComplete else {
      if flaw("a stream sends what is in doubt") { return .show }
      return .unknown
    }
    if isSilenced(event, given: facts.relations.threads) { return .hide }
    guard event.type == .edit || event.type == .share else { return .show }
    guard let subject = facts.subject else { return .hide }
    // Following does not bring a user's comments, so it does not bring their edits.
    guard isHome, event.type == .edit, event.user != viewer.user, let about = subject.about else { return .show }
    if flaw("a follow brings the edits of comments") { return .show }
    if about.author == viewer.user || concerns(event, at: stamp, isMentioned: isMentioned) { return .show }
    return hasText(changedBy: event, orByFollow: false) ? .show : .hide
  }

  /// Whether a sanction or a deletion hides the event.
  private func isWithheld(_ event: Event, given around: Relations) -> Bool {
    var isSuspended = around.isSuspended(event.user)
    if flaw("streams ignore suspensions") { isSuspended = false }
    if event.isPublishing, isSuspended { return true }
    guard let post = event.writing?.post ?? Reaction(event, at: 0)?.post else { return false }
    return around.deletion(of: post) != nil || around.withholds(post)
  }

  private func hasAccess(to event: Event, given around: Relations) -> Bool {
    if event.type.traits.bond?.kind == .share, !viewer.reads(event.user, given: around) { return false }
    guard let top = event.postInThread.flatMap(around.threads.firstPost) else { return false }
    if around.threads.staysPrivate(top) { return viewer.readsPrivate(top.author, lock: around.locks[top.author]) }
    return viewer.reads(top.author, given: around)
  }

  /// Whether a home stream would have the event only as a notification, and its thread is muted.
  private func isSilenced(_ event: Event, given threads: Threads) -> Bool {
    guard isHome, !isOwn(event), let post = Reaction(event, at: 0)?.post else { return false }
    if event.type == .share, follows(event.user) { return false }
    return viewer.hasMuted(thread: threads.top(of: post))
  }

  private func verdict(onHideBy user: UserID, given facts: EventFacts) -> Verdict {
    guard facts.isComplete else { return .unknown }
    if flaw("anybody hides replies in streams") { return .show }
    let keepers = facts.subject?.about.map(facts.relations.keepers) ?? []
    return keepers.contains(user) ? .show : .hide
  }

  /// Whether it is the viewer's action, or hides the viewer's text.
  private func isOwn(_ event: Event) -> Bool {
    event.user == viewer.user || event.type.traits.audience == .readers && event.other == viewer.user
  }

  /// Whether the viewer gets a notification about it.
  private func concerns(_ event: Event, at stamp: Int64, isMentioned: Bool) -> Bool {
    guard let user = viewer.user else { return false }
    if Reaction(event, at: stamp)?.recipient == user { return true }
    return isMentioned && viewer.heeds(Reaction(event.user, to: .user(user), at: stamp))
  }

  private func follows(_ author: UserID) -> Bool {
    guard let user = viewer.user, let follow = viewer.relations.follow(by: user, of: author) else { return false }
    return viewer.heeds(follow) && !viewer.relations.isRemoved(follow)
  }

  /// Whether the event deletes, hides or restores a text that the client may have.
  private func withdrawsKnownText(_ event: Event) -> Bool {
    (event.removal != nil || event.type.traits.audience == .readers) && hasText(changedBy: event, orByFollow: true)
  }

  /// A client that got a text also gets its edit and its deletion.
  private func hasText(changedBy event: Event, orByFollow: Bool) -> Bool {
    if flaw("only followers learn what becomes of a text") { return false }
    if let post = event.about, posts.contains(post) { return true }
    let author = event.other ?? event.user
    if event.about == nil, posts.contains(where: { $0.author == author }) { return true }
    if flaw("a resumed stream forgets its texts") { return false }
    guard let earlierUntil else { return false }
    let written = event.about?.id.milliseconds ?? 0
    guard written <= earlierUntil + (viewer.hides(author) ? 0 : Self.longestLeadMilliseconds) else { return false }
    return mayHaveEarlierText(by: author) || orByFollow && hasEverFollowed(author)
  }
}
