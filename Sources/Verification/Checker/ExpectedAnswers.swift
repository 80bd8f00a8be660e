/// Computes what the API must answer after a log, in the simplest way: each question goes through all events. It shares
/// no code with the rules that it checks.
///
/// An answer is a list of lines, in which the hexadecimal digits of its id stand for a post. Mentions must name users by
/// their ids, shares must not be shared, and all events must be from one half day.
public struct ExpectedAnswers {
  let logs: [Expected]
  let outcomes: Outcomes
  let barriers: Barriers
  let gone: Set<CheckedUser>
  let sanctions: Sanctions
  private let hiding: [CheckedEvent]
  /// All posts and comments, also deleted ones, the newest first.
  let written: [CheckedEvent]
  let writtenByName: [String: CheckedEvent]
  let locks: [CheckedEvent]
  let lockStarts: [CheckedEvent]
  /// The posts that were deleted while their accounts were private.
  let privateDeletions: Set<String>
  /// The same for takedowns, also undone ones.
  let privateTakedowns: Set<String>
  let privatePeriods: [(user: CheckedUser, since: Int64, until: Int64)]
  let limits: [CheckedEvent]
  /// The events that were not undone, the newest first.
  let lasting: [CheckedEvent]
  /// The newest event of each bond that holds.
  private(set) var bonds: [Outcomes.Bond: CheckedEvent] = [:]
  /// The user who asks. Nobody has no bytes.
  private(set) var viewer = CheckedUser()

  /// `partitions` are those of `user-actions`.
  public init(_ partitions: [Expected]) {
    logs = partitions.map { $0.seen(by: "timeline") }
    let living = logs.flatMap(\.living)
    let outcomes = Outcomes(living)
    self.outcomes = outcomes
    barriers = Barriers(logs.flatMap(\.events))
    gone = Set(logs.flatMap(\.gone))
    sanctions = Sanctions(living)
    hiding = logs.flatMap(\.hides)
    written = logs.flatMap(\.events).filter { ["post", "comment"].contains($0.type) }.sorted { $0.id > $1.id }
    writtenByName = Dictionary(written.map { ($0.post, $0) }) { $1 }
    locks = logs.flatMap(\.locks)
    let histories = logs.map(\.lockHistory)
    lockStarts = histories.flatMap { $0.starts }
    privateDeletions = Set(histories.flatMap { $0.deletions }.map(\.about))
    privateTakedowns = Set(histories.flatMap { $0.takedowns }.map(\.about))
    privatePeriods = logs.flatMap(\.privatePeriods)
    limits = logs.flatMap(\.limits)
    lasting = living.filter(outcomes.lasts).sorted { $0.id > $1.id }
    for event in lasting.reversed() {
      if let bond = Outcomes.bond(of: event) { bonds[bond] = event }
    }
  }

  public func asked(by user: String?) -> ExpectedAnswers {
    var answers = self
    answers.viewer = Self.user(user ?? "")
    return answers
  }

  static func user(_ name: String) -> CheckedUser { CheckedUser(name.utf8) ?? CheckedUser() }

  // MARK: - Rules

  private func has(_ user: CheckedUser, _ type: String, _ other: CheckedUser) -> Bool {
    bonds.values.contains { $0.type == type && $0.user == user && $0.other == other }
  }

  func areBlocked(_ one: CheckedUser, _ other: CheckedUser) -> Bool {
    has(one, "block", other) || has(other, "block", one)
  }

  func hides(_ other: CheckedUser) -> Bool { areBlocked(viewer, other) || has(viewer, "mute", other) }

  /// The follows that are in force, the newest first.
  var follows: [CheckedEvent] {
    let stored = bonds.values.filter { $0.type == "follow" && barriers.allow($0) }
    return stored.filter { !areBlocked($0.user, $0.other) && !isRemoved($0.user, by: $0.other) }.sorted {
      $0.id > $1.id
    }
  }

  /// A post or comment that exists.
  func post(_ name: String) -> CheckedEvent? {
    let id = String(name.suffix(32))
    return lasting.first { $0.id == id && ["post", "comment"].contains($0.type) }
  }

  /// Whether a user is suspended or has deleted the account.
  func isAbsent(_ user: CheckedUser) -> Bool { gone.contains(user) || sanctions.isSuspended(user) }

  /// The authors of the post above a comment, and of the highest known post of its thread.
  func keepers(of comment: CheckedEvent) -> [CheckedUser] {
    [comment.other, top(of: comment).owner]
  }

  /// Whether a post, comment, share, like or follow exists for anybody.
  func counts(_ event: CheckedEvent) -> Bool {
    guard !sanctions.hide(event), event.type == "post" || barriers.allow(event) else { return false }
    guard event.type == "comment" else { return true }
    let keepers = keepers(of: event)
    if hiding.contains(where: { $0.about == event.post && keepers.contains($0.user) }) { return false }
    if !wasInvited(event) || keepers.contains(where: { areBlocked($0, event.user) }) { return false }
    return ![event.stamp, outcomes.edited(event).stamp ?? event.stamp].contains { stamp in
      keepers.contains { barriers.wereBlocked(event.user, $0, at: stamp) }
    }
  }

  /// For a post, comment or share that exists.
  func shows(_ event: CheckedEvent) -> Bool {
    if hides(event.user) || !counts(event) || !isInAudience(of: event) { return false }
    switch event.type {
    case "comment":
      return event.user == viewer || !hidesReplies(to: event.other, around: event) && keepsAudience(of: event)
    case "share": return post(event.about).map(shows) == true
    default: return true
    }
  }

  func line(_ post: CheckedEvent, sharedBy sharer: CheckedUser? = nil) -> String {
    let name = post.post
    let likes = bonds.values.filter { $0.type == "like" && $0.about == name && barriers.allow($0) }
    let shares = lasting.filter { $0.type == "share" && $0.about == name && barriers.allow($0) }
    let sharers = Set(shares.filter(counts).map(\.user))
    let comments = lasting.count { $0.type == "comment" && $0.about == name && counts($0) }
    return "\(post.id)|\(content(of: post))|\(sharer?.description ?? "")|\(likes.count(where: counts))|\(comments)|"
      + "\(sharers.count)|\(likes.contains { $0.user == viewer })|\(shares.contains { $0.user == viewer })"
  }

  func content(of post: CheckedEvent) -> String {
    let edited = outcomes.edited(post)
    return "\(edited.text)|\(edited.attachments ?? "")"
  }

  // MARK: - Posts

  public var timeline: [String] { page(of: [viewer] + follows.filter { $0.user == viewer }.map(\.other)) }

  public func posts(of user: String) -> [String] { page(of: [Self.user(user)]) }

  private func page(of people: [CheckedUser]) -> [String] {
    var seen: Set<String> = []
    return lasting.filter { ["post", "share"].contains($0.type) && people.contains($0.user) && shows($0) }.compactMap {
      event in
      let isShare = event.type == "share"
      guard let original = post(isShare ? event.about : event.id), seen.insert(original.id).inserted else { return nil }
      return line(original, sharedBy: isShare ? event.user : nil)
    }
  }

  /// Those who have a post that is shown.
  public var authors: [String] { Set(lasting.filter { $0.type == "post" && shows($0) }.map { "\($0.user)" }).sorted() }

  /// A search for a word that all texts have.
  public var search: [String] {
    lasting.filter { ["post", "comment"].contains($0.type) && shows($0) }.map { line($0) }
  }

  /// For answers whose consumers have read more or less than this log: whether they must not have a post.
  public func forbids(post id: String, by author: String) -> Bool {
    let user = Self.user(author)
    return hides(user) || sanctions.isSuspended(user) || barriers.wasDeleted(user.digits + id, of: user)
      || post(id).map(shows) == false
  }

  // MARK: - People

  public func hides(user: String) -> Bool { hides(Self.user(user)) }

  public func isAbsent(_ user: String) -> Bool { isAbsent(Self.user(user)) }

  public var following: [String] {
    grantedFollows.filter { $0.user == viewer && !hides($0.other) && !isAbsent($0.other) }.map { "\($0.other)" }
      .sorted()
  }

  /// The users whom the viewer has muted or blocked.
  public func targets(_ type: String) -> [String] {
    bonds.values.filter { $0.type == type && $0.user == viewer && !gone.contains($0.other) }.map { "\($0.other)" }
      .sorted()
  }

  public func followers(of name: String) -> [String] {
    if hides(user: name) || isAbsent(name) || !reads(name) { return [] }
    let listsAll = isLocked(name) && Self.user(name) == viewer
    let all = grantedFollows.filter { $0.other == Self.user(name) }
    return all.filter { listsAll || !hides($0.user) && counts($0) }.map { "\($0.user)" }
  }

  /// The name, the handle, and the numbers of posts, followers and followed users.
  public func profile(of name: String) -> [String] {
    let user = Self.user(name)
    if gone.contains(user) || sanctions.isSuspended(user) && user != viewer { return [] }
    if has(user, "block", viewer) { return has(viewer, "block", user) ? ["||0|0|0"] : [] }
    let posts = lasting.count { $0.type == "post" && $0.user == user && !sanctions.isTakenDown($0.post) }
    let followers = grantedFollows.count { $0.other == user && counts($0) }
    let following = grantedFollows.count { $0.user == user && !isAbsent($0.other) }
    return ["\(part("name", of: user))|\(handle(of: user))|\(posts)|\(followers)|\(following)"]
  }

  func part(_ part: String, of user: CheckedUser) -> String {
    lasting.first { $0.user == user && $0.profile[part] != nil }?.profile[part] ?? ""
  }

  /// Empty if another user has wanted it for longer.
  func handle(of user: CheckedUser) -> String {
    let wanted = part("handle", of: user)
    var queue: [CheckedUser] = []
    for event in lasting.reversed() {
      guard let handle = event.profile["handle"] else { continue }
      if handle.lowercased() == wanted.lowercased() {
        queue.append(event.user)
      } else {
        queue.removeAll { $0 == event.user }
      }
    }
    return queue.first == user ? wanted : ""
  }

  // MARK: - Notifications

  func mentionsViewer(_ event: CheckedEvent) -> Bool {
    logs[0].grammar.mentions(event.text).prefix(20).contains("\(viewer)")
  }

  /// The kind, the post, the number of people and the newest three. The lines are sorted.
  public var notifications: [String] { lines(of: notifying) }

  /// The same for the unread ones.
  public var unreadNotifications: [String] {
    let mark = readMark
    let markedAt = lasting.filter { $0.type == "mark_read" && $0.user == viewer }.map(\.arrival).max() ?? .max
    func isRead(_ event: CheckedEvent) -> Bool { event.stamp <= mark && event.arrival <= markedAt }
    func isNews(_ event: CheckedEvent) -> Bool {
      guard ["like", "share", "follow"].contains(event.type) else { return !isRead(event) }
      let repeats = lasting.filter { $0.type == event.type && $0.user == event.user && $0.target == event.target }
      return !isRead(event) && !repeats.contains { isRead($0) && barriers.allow($0) && !isRemoved(follow: $0) }
    }
    return lines(of: notifying.filter { $0.value.contains(where: isNews) })
  }

  private func lines(of groups: [String: [CheckedEvent]]) -> [String] {
    let lines = groups.map { name, events -> String in
      var met: Set<String> = []
      let people = events.map { "\($0.user)" }.filter { met.insert($0).inserted }
      return "\(name)|\(people.count)|\(Array(people.prefix(3)))"
    }
    return lines.sorted()
  }

  /// The events behind each notification, the newest first.
  private var notifying: [String: [CheckedEvent]] {
    var groups: [String: [CheckedEvent]] = [:]
    for answer in bonds.values where answer.type == "accept_follower" && answer.other == viewer {
      guard acceptanceLasts(of: viewer, by: answer.user, since: answer.stamp), !hides(answer.user),
        !isAbsent(answer.user)
      else { continue }
      groups["follow_accepted|\(answer.id)"] = [answer]
    }
    for event in lasting where ["like", "comment", "share", "follow"].contains(event.type) && event.other == viewer {
      guard event.user != viewer, !hides(event.user), counts(event),
        event.type == "follow" || post(event.about).map(shows) == true && !hasMutedThread(of: event)
      else { continue }
      if event.type == "share", !reads(event.user) { continue }
      if event.type == "comment", !keepsAudience(of: event) { continue }
      if event.type == "follow", isRemoved(event.user, by: viewer) { continue }
      var kind = event.type
      if kind == "follow", isLocked(viewer), !isAccepted(event.user, by: viewer) {
        guard requests.contains("\(event.user)"), !isRemoved(follow: event) else { continue }
        kind = "follow_request"
      }
      groups["\(kind)|\(event.about.suffix(32))", default: []].append(event)
    }
    for event in lasting
    where ["post", "comment"].contains(event.type) && event.user != viewer && event.other != viewer {
      let versions = [event] + (outcomes.amendments[event.post]?.edits ?? [])
      guard let first = Array(versions.reversed().prefix(while: mentionsViewer)).last, shows(event),
        !hasMutedThread(of: event),
        !barriers.wereBlocked(event.user, viewer, at: first.stamp)
      else { continue }
      groups["mention|\(event.id)"] = [first]
    }
    return groups
  }
}
