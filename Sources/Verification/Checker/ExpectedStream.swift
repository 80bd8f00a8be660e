/// Judges what a stream sends to a user's own device, over all its connections.
public struct ExpectedStream {
  private enum Duty { case must, may, mustNot }

  private let isHome: Bool
  /// The posts whose texts the client has got, with their authors.
  private var texts: [String: CheckedUser] = [:]
  /// After a new connection, a stream may send more edits and deletions than it must.
  public var wasResumed = false

  public init(isHome: Bool) { self.isHome = isHome }

  /// The stream has passed the event with this id. `sent` is nil if it left it out. `answers` has the whole log at this
  /// moment. Returns what is wrong, or nil.
  public mutating func pass(_ id: String, sent: [String: Expected.Value]?, hasGap: Bool, _ answers: ExpectedAnswers)
    -> String?
  {
    guard let event = answers.logs.lazy.flatMap({ $0.events + $0.lateDecisions }).first(where: { $0.id == id }) else {
      return "\(id) is no event"
    }
    let (duty, name) = (duty(event, answers), "the \(event.type) \(id) of \(event.user)")
    guard let sent else { return duty == .must && !hasGap ? "\(name) is missing" : nil }
    if duty == .mustNot { return "\(name) was sent" }
    if sent["reason"] != nil || event.moderator != nil && sent["user_id"] != nil { return "\(name) tells who and why" }
    if let part = sent["name"], part != .text(answers.part("name", of: event.user)) {
      return "\(name) has a replaced name"
    }
    guard sent["text"] != nil, let post = answers.post(event.type == "edit" ? event.about : id) else { return nil }
    texts[post.post] = post.user
    let present = answers.outcomes.edited(post)
    let attachments = event.type == "edit" && event.attachments == nil ? nil : present.attachments
    let isPresent = sent["text"] == .text(present.text) && sent["attachments"] == attachments.map(Expected.Value.json)
    return isPresent ? nil : "\(name) has replaced content"
  }

  private func duty(_ event: CheckedEvent, _ answers: ExpectedAnswers) -> Duty {
    // A gateway that has started after an account's deletion passes a later sanction on. That has nothing but ids.
    // A stream that has never been interrupted has no such gateway.
    if event.type != "dismiss", answers.logs.contains(where: { $0.lateDecisions.contains { $0.id == event.id } }) {
      return wasResumed ? .may : .mustNot
    }
    guard exists(event, answers) else { return .mustNot }
    if ["take_down", "restore", "suspend", "unsuspend", "hide", "unhide"].contains(event.type) {
      return duty(toTellOf: event, answers)
    }
    let isRemoval = event.type == "delete" || event.type == "account_deleted"
    let hasText = event.type == "account_deleted" ? texts.values.contains(event.user) : texts[event.about] != nil
    let isFollowUp = isRemoval || event.type == "edit"
    guard isFollowUp && hasText || isFor(event, answers) else { return isFollowUp && wasResumed ? .may : .mustNot }
    // A newer action may have overruled it.
    return event.time < event.arrival || !answers.outcomes.lasts(event) ? .may : .must
  }

  /// For an event that hides texts, or shows them again.
  private func duty(toTellOf event: CheckedEvent, _ answers: ExpectedAnswers) -> Duty {
    var isCertain = event.stamp == event.arrival
    if event.moderator == nil {
      guard let reply = answers.written.first(where: { $0.post == event.about }), reply.type == "comment",
        answers.keepers(of: reply).contains(event.user)
      else { return .mustNot }
      isCertain = isCertain && answers.outcomes.lasts(event) && answers.post(event.about) != nil
    }
    let hasText = event.about.isEmpty ? texts.values.contains(event.other) : texts[event.about] != nil
    if hasText || event.user == answers.viewer || event.other == answers.viewer { return isCertain ? .must : .may }
    let isFollowed = answers.follows.contains { $0.user == answers.viewer && $0.other == event.other }
    let isOpen = event.about.isEmpty || answers.isInAudience(of: event)
    return wasResumed || isOpen && !answers.hides(event.other) && (!isHome || isFollowed) ? .may : .mustNot
  }

  /// Whether reads show what the event has made.
  private func exists(_ event: CheckedEvent, _ answers: ExpectedAnswers) -> Bool {
    if answers.gone.contains(event.user) { return event.type == "account_deleted" }
    switch event.type {
    case "post", "comment": return answers.post(event.id).map(answers.shows) ?? false
    case "edit": return answers.post(event.about).map(answers.shows) ?? false
    case "share": return answers.shows(event)
    case "like": return answers.counts(event) && answers.post(event.about).map(answers.sanctions.hide) == false
    case "follow": return answers.counts(event)
    case "profile": return !answers.isAbsent(event.user)
    case "report", "dismiss": return false
    default: return true
    }
  }

  private func isFor(_ event: CheckedEvent, _ answers: ExpectedAnswers) -> Bool {
    let viewer = answers.viewer
    if event.user == viewer { return true }
    if answers.hides(event.user) || answers.hides(event.other) { return false }
    if !event.about.isEmpty, !answers.isInAudience(of: event) { return false }
    let isFollowed = answers.follows.contains { $0.user == viewer && $0.other == event.user }
    if isHome, ["like", "share", "comment"].contains(event.type), answers.hasMutedThread(of: event) {
      return event.type == "share" && isFollowed
    }
    if ["like", "follow", "share", "comment", "accept_follower"].contains(event.type), event.other == viewer {
      return true
    }
    if event.type == "lock" || event.type == "unlock" { return !isHome || isFollowed }
    guard ["post", "comment", "edit", "delete", "share", "unshare", "profile", "account_deleted"].contains(event.type)
    else { return false }
    if !isHome { return true }
    if answers.mentionsViewer(event), !answers.barriers.wereBlocked(event.user, viewer, at: event.stamp) { return true }
    if event.type == "edit", let post = answers.post(event.about), post.type == "comment", post.other != viewer {
      return false
    }
    return event.type != "comment" && isFollowed
  }
}
