import HTTPServer
import Language
import Sinks
import Social

/// Selects the events of a stream.
struct StreamFilter: Equatable {
  /// Selects actions of users whom this user follows, and actions that concern this user.
  var home: UserID?
  var user: UserID?
  var type: EventType?
  var caller = Caller.anyone
  /// The user whose blocks and mutes hold.
  var viewer: UserID?
  /// Those of the viewer. The events of the stream keep them up to date.
  var relations = Relations()

  init() {}

  init(_ request: HTTPRequest, _ caller: Caller) throws(Refusal) {
    let parameters = Parameters(request: request)
    self.caller = caller
    home = try parameters.user("home")
    user = try parameters.user("user")
    viewer = home == nil ? try parameters.viewer() : home
    if let name = request.query("type") {
      guard let type = EventType(rawValue: name) else { throw .invalid("type", "is not in the event catalogue") }
      self.type = type
    }
    if let viewer, !caller.mayAct(as: viewer) { throw .forbidden(home == nil ? "as" : "home", to: caller) }
  }

  /// Whether to send an entry. Call it once for every entry, in order.
  mutating func takes(_ entry: StreamEntry) -> Bool {
    if entry.isGap { return true }
    learn(from: entry)
    guard !entry.lines.isEmpty, type ?? entry.type == entry.type, user ?? entry.user == entry.user else { return false }
    guard let viewer, entry.user != viewer else { return true }
    if hides(entry.user, from: viewer) || hides(entry.other, from: viewer) { return false }
    // Nobody learns who mutes or blocks them.
    if entry.other == viewer, [.mute, .unmute, .block, .unblock].contains(entry.type) { return false }
    if home != nil { return concerns(viewer, entry) || isFollowed(entry, by: viewer) }
    return caller == .anyone || Self.isPublic(entry.type) || concerns(viewer, entry)
  }

  /// Whether a review could still keep an entry out that `takes` has let pass.
  func needsReview(_ doubt: Doubt) -> Bool {
    doubt.isLate || relations.bonds.contains { $0.value.holds && $0.key.kind != .follow }
  }

  /// A comment is hidden together with the post that it is about, unless it is the viewer's own.
  func takes(_ entry: StreamEntry, after review: Review) -> Bool {
    guard !review.isOverruled else { return false }
    guard let viewer, let answered = review.answered, entry.user != viewer, entry.other != viewer else { return true }
    return !hides(answered, from: viewer)
  }

  /// Notes the viewer's handle, follows, mutes and blocks, and others' blocks of the viewer. A late one changes nothing.
  mutating func learn(from entry: StreamEntry) {
    guard let viewer, entry.user == viewer || entry.other == viewer else { return }
    if entry.type == .profile, let handle = entry.mentions.first {
      let kept = [handle, Entity.key(of: viewer.description)]
      relations.mentionKeys = relations.mentionKeys.intersection(kept).union([handle])
      relations.mentionTexts = relations.mentionTexts.filter { kept.contains(Entity.key(of: $0)) }
    }
    let kind: Bond.Kind
    switch entry.type {
    case .follow, .unfollow: kind = .follow
    case .mute, .unmute: kind = .mute
    case .block, .unblock: kind = .block
    default: return
    }
    let bond = Bond(entry.user, kind, .user(entry.other))
    guard entry.user == viewer || kind == .block, entry.stamp >= relations.bonds[bond]?.stamp ?? .min else { return }
    relations.bonds[bond] = .init(stamp: entry.stamp, holds: [.follow, .mute, .block].contains(entry.type))
  }

  private func holds(_ user: UserID, _ kind: Bond.Kind, _ target: UserID) -> Bool {
    relations.bonds[Bond(user, kind, .user(target))]?.holds ?? false
  }

  private func hides(_ user: UserID, from viewer: UserID) -> Bool {
    !relations.bonds.isEmpty && (holds(viewer, .mute, user) || holds(viewer, .block, user) || holds(user, .block, viewer))
  }

  private func isFollowed(_ entry: StreamEntry, by viewer: UserID) -> Bool {
    Self.isPublic(entry.type) && entry.type != .comment && holds(viewer, .follow, entry.user)
  }

  /// Whether the user gets a notification about it. Nobody learns who reads or saves.
  private func concerns(_ user: UserID, _ entry: StreamEntry) -> Bool {
    switch entry.type {
    case .like, .follow, .share: entry.other == user
    case .post, .comment, .edit:
      entry.other == user || !relations.mentionKeys.isDisjoint(with: entry.mentions)
        || !relations.mentionTexts.isDisjoint(with: entry.mentionTexts)
    default: false
    }
  }

  /// Whether everybody can see these events on the user's page.
  private static func isPublic(_ type: EventType) -> Bool {
    switch type {
    case .post, .comment, .share, .unshare, .edit, .delete, .profile, .accountDeleted: true
    default: false
    }
  }
}
