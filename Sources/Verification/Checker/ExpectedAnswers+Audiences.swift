/// Private accounts, limits on replies, muted threads, and who may write.
extension ExpectedAnswers {
  /// The highest post above another one. `isFirst` is false if the log lacks it.
  typealias Top = (post: String, owner: CheckedUser, isFirst: Bool)

  /// The top of the thread that an event begins, or is about.
  func top(of event: CheckedEvent) -> Top {
    if event.type == "post" { return (event.post, event.user, true) }
    guard let parent = writtenByName[event.about] else { return (event.about, event.other, false) }
    return top(of: parent)
  }

  private func bond(_ user: CheckedUser, _ type: String, _ other: CheckedUser) -> CheckedEvent? {
    bonds[Outcomes.bond(user, type, "\(other)")]
  }

  private func lastEnd(_ user: CheckedUser, _ type: String, _ other: CheckedUser) -> Int64 {
    outcomes.ends[Outcomes.bond(user, type, "\(other)")]?.0 ?? .min
  }

  // MARK: - Readers

  func isLocked(_ user: CheckedUser) -> Bool { locks.contains { $0.user == user } }

  func isPrivate(_ top: Top) -> Bool {
    if isLocked(top.owner) || privateDeletions.contains(top.post) { return true }
    return privateTakedowns.contains(top.post) && (sanctions.isTakenDown(top.post) || gone.contains(top.owner))
  }

  /// The lock that made a living account private.
  private func lockStart(of owner: CheckedUser) -> CheckedEvent? {
    isLocked(owner) && !gone.contains(owner) ? lockStarts.first { $0.user == owner } : nil
  }

  /// The time of the lock that has kept a guest's follow.
  private func keptAt(_ guest: CheckedUser, by owner: CheckedUser) -> Int64? {
    guard let lock = lockStart(of: owner), lock.keepsFollowers, let follow = bond(guest, "follow", owner) else {
      return nil
    }
    return follow.arrival <= lock.stamp ? lock.stamp : nil
  }

  func isRemoved(follow: CheckedEvent, at time: Int64 = .max) -> Bool {
    guard follow.type == "follow", bond(follow.other, "accept_follower", follow.user) == nil else { return false }
    let removal = lastEnd(follow.other, "accept_follower", follow.user)
    return follow.stamp <= removal && removal <= time
  }

  func isRemoved(_ guest: CheckedUser, by owner: CheckedUser, at time: Int64 = .max) -> Bool {
    bond(guest, "follow", owner).map { isRemoved(follow: $0, at: time) } ?? false
  }

  func acceptanceLasts(of guest: CheckedUser, by owner: CheckedUser, since stamp: Int64) -> Bool {
    guard let follow = bond(guest, "follow", owner), barriers.allow(follow), !isRemoved(follow: follow) else {
      return false
    }
    return lastEnd(guest, "follow", owner) <= stamp && !barriers.wereBlocked(guest, owner, after: stamp)
  }

  func isAccepted(_ guest: CheckedUser, by owner: CheckedUser) -> Bool {
    let times = [bond(owner, "accept_follower", guest)?.stamp, keptAt(guest, by: owner)].compactMap { $0 }
    return times.contains { acceptanceLasts(of: guest, by: owner, since: $0) }
  }

  func readsThread(_ top: Top) -> Bool {
    top.isFirst && (!isPrivate(top) || top.owner == viewer || isAccepted(viewer, by: top.owner))
  }

  /// False if a reply in a public thread was written or edited while that was private, and not for the viewer.
  func keepsAudience(of reply: CheckedEvent) -> Bool {
    let top = top(of: reply)
    guard reply.type == "comment", !isPrivate(top), reply.user != top.owner, viewer != top.owner else { return true }
    let times = post(reply.post) == nil ? [reply.time] : [reply.stamp, outcomes.edited(reply).stamp ?? reply.stamp]
    let wasPrivate = privatePeriods.contains { period in
      period.user == top.owner && times.contains { period.since <= $0 && $0 <= period.until }
    }
    if !wasPrivate || isAccepted(viewer, by: top.owner) { return true }
    guard !gone.contains(top.owner), let lock = lockStarts.first(where: { $0.user == top.owner }), lock.keepsFollowers,
      let follow = bond(viewer, "follow", top.owner), follow.arrival <= lock.stamp
    else { return false }
    return acceptanceLasts(of: viewer, by: top.owner, since: lock.stamp)
  }

  func reads(_ owner: CheckedUser) -> Bool { !isLocked(owner) || owner == viewer || isAccepted(viewer, by: owner) }

  /// Whether the viewer may read the thread of an event, and the user's page if it is a share or ends one.
  func isInAudience(of event: CheckedEvent) -> Bool {
    readsThread(top(of: event)) && (!event.type.hasSuffix("share") || reads(event.user))
  }

  func hasMutedThread(of event: CheckedEvent) -> Bool {
    bonds[Outcomes.bond(viewer, "mute_thread", top(of: event).post)] != nil
  }

  /// Whether the viewer misses the replies to a user in the thread of an event.
  func hidesReplies(to user: CheckedUser, around event: CheckedEvent) -> Bool {
    top(of: event).owner == viewer ? bond(viewer, "mute", user) != nil : hides(user)
  }

  /// The follows that are in force, without those that a private account has not accepted.
  var grantedFollows: [CheckedEvent] { follows.filter { !isLocked($0.other) || isAccepted($0.user, by: $0.other) } }

  /// Those who wait for the viewer's answer.
  public var requests: [String] {
    let open = follows.filter { $0.other == viewer && isLocked(viewer) && !isAccepted($0.user, by: viewer) }
    return open.filter { !hides($0.user) && !isAbsent($0.user) }.map { "\($0.user)" }
  }

  public func isLocked(_ user: String) -> Bool { isLocked(Self.user(user)) }
  public func reads(_ user: String) -> Bool { reads(Self.user(user)) }

  /// The text of a post or comment, if the viewer may see it.
  public func text(of id: String) -> String? { post(id).flatMap { shows($0) ? outcomes.edited($0).text : nil } }

  /// Whether a lock came before a post, and has held ever since.
  public func wasNeverPublic(_ id: String) -> Bool {
    guard let post = post(id), post.type == "post" else { return false }
    return locks.contains { $0.user == post.user && $0.offset < post.offset }
  }

  // MARK: - Writers

  /// Whether a comment is within the lock and the limit that came before it.
  func wasInvited(_ comment: CheckedEvent) -> Bool {
    let top = top(of: comment)
    if comment.user == top.owner { return true }
    let lockedAt = locks.filter { $0.user == top.owner && !gone.contains($0.user) }.map(\.stamp).max() ?? .max
    if lockedAt < comment.stamp, !lasted(top.owner, "accept_follower", comment.user, past: comment.stamp) {
      guard lockStart(of: top.owner)?.keepsFollowers == true else { return false }
      let isKept = keptAt(comment.user, by: top.owner) != nil && !isRemoved(comment.user, by: top.owner)
      guard isKept || lastEnd(comment.user, "follow", top.owner) > comment.stamp else { return false }
    }
    return limitAllows(comment.user, below: top, at: comment.stamp)
  }

  private func lasted(_ user: CheckedUser, _ type: String, _ other: CheckedUser, past stamp: Int64) -> Bool {
    bond(user, type, other) != nil || lastEnd(user, type, other) > stamp
  }

  private func limitAllows(_ guest: CheckedUser, below top: Top, at stamp: Int64) -> Bool {
    switch limits.first(where: { $0.about == top.post && $0.stamp < stamp })?.repliers {
    case "followers": lasted(guest, "follow", top.owner, past: stamp) && !isRemoved(guest, by: top.owner, at: stamp)
    case "followed": lasted(top.owner, "follow", guest, past: stamp) && !isRemoved(top.owner, by: guest, at: stamp)
    case "nobody": false
    default: true
    }
  }

  /// Whether a gateway that knows this log must refuse a new event. Nil for handles, reports and moderators' decisions.
  public func refuses(_ type: String, _ fields: [String: Expected.Value]) -> Bool? {
    guard let event = CheckedEvent(offset: 0, arrival: 0, type: type, id: "", fields), event.moderator == nil else {
      return nil
    }
    let comment = writtenByName[event.about].flatMap { $0.type == "comment" ? $0 : nil }
    switch type {
    case "profile", "report": return sanctions.isSuspended(event.user) ? true : nil
    case "post", "follow": return sanctions.isSuspended(event.user)
    case "like", "share": return isBarred(event, by: [event.other]) || isUnwelcome(event)
    case "comment": return isBarred(event, by: keepers(of: event)) || isUnwelcome(event)
    case "edit": return isBarred(event, by: comment.map(keepers) ?? []) || isUnwelcome(event)
    case "hide": return top(of: event).isFirst && comment.map(keepers)?.contains(event.user) != true
    case "lock": return event.keepsFollowers && isLocked(event.user)
    case "limit_replies", "mute_thread": return comment != nil
    case "accept_follower": return !follows.contains { $0.user == event.other && $0.other == event.user }
    default: return false
    }
  }

  private func isBarred(_ event: CheckedEvent, by keepers: [CheckedUser]) -> Bool {
    if [event.user, event.other].contains(where: sanctions.isSuspended) || sanctions.isTakenDown(event.about) {
      return true
    }
    if keepers.contains(where: { areBlocked(event.user, $0) }) { return true }
    return event.type != "edit" && barriers.wasDeleted(event.about, of: event.other)
  }

  private func isUnwelcome(_ event: CheckedEvent) -> Bool {
    let top = top(of: event)
    let isOwner = event.user == top.owner
    if top.isFirst, isPrivate(top) {
      if event.type == "share" || !isOwner && !isAccepted(event.user, by: top.owner) { return true }
    }
    return event.type == "comment" && !isOwner && !limitAllows(event.user, below: top, at: .max)
  }
}
