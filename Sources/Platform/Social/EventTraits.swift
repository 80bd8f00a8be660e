/// What all events of one type have in common.
public struct EventTraits: Sendable {
  /// Who may learn of an event, besides its own user.
  public enum Audience: Sendable {
    /// Everybody, and it is in the home streams of the user's followers.
    case followers
    /// Everybody, but following the user does not bring it.
    case everybody
    /// The user whom it concerns.
    case recipient
    /// Only the app's servers.
    case servers
    /// Only the app's servers, and not while they read for the user whom it concerns.
    case secret
    /// Only the app's servers, and not while they read for any user.
    case moderators
    /// Those who may have the post or the user's posts, because it hides them or shows them again.
    case readers
  }

  /// The results that an event can change. Analytics also counts every event that is not imported.
  public struct Results: OptionSet, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    public static let timeline = Results(rawValue: 1)
    public static let inbox = Results(rawValue: 2)
    /// The inbox, unless the event is imported.
    public static let news = Results(rawValue: 4)
    public static let search = Results(rawValue: 8)
    public static let trends = Results(rawValue: 16)
    public static let tastes = Results(rawValue: 32)
  }

  /// Which fields of an event users may get besides `id` and `type`.
  enum Shape: Sendable {
    case limit
    case user, target, post, share, text, reply, profile, view, reaction, system, mark, postRuling, userRuling,
      confidential

    var fields: [EventField] {
      switch self {
      case .user: [.userID]
      case .target: [.userID, .targetID]
      case .post: [.userID, .postID]
      case .limit: [.userID, .postID, .repliers]
      case .share: [.userID, .postID, .visibility]
      case .text: [.userID, .text, .attachments, .visibility]
      case .reply: [.userID, .postID, .text, .attachments, .visibility]
      case .profile: [.userID, .name, .handle, .picture, .bio, .visibility]
      case .view: [.userID, .postID, .millis]
      case .reaction: [.userID, .postID, .reaction]
      case .system: [.host, .detail]
      case .mark: [.userID, .until]
      case .postRuling: [.postID]
      case .userRuling: [.targetID]
      case .confidential: []
      }
    }
  }

  let shape: Shape
  public let audience: Audience
  public let results: Results
  /// The bond that it begins or ends.
  public let bond: (kind: Bond.Kind, begins: Bool)?
  public let topic: SocialTopic

  fileprivate init(
    _ shape: Shape, _ audience: Audience, _ results: Results = [], bond: (kind: Bond.Kind, begins: Bool)? = nil,
    topic: SocialTopic = .userActions
  ) {
    self.shape = shape
    self.audience = audience
    self.results = results
    self.bond = bond
    self.topic = topic
  }
}

extension EventType {
  /// It has no `default`, so a new type does not compile without its row.
  public var traits: EventTraits {
    switch self {
    case .post: EventTraits(.text, .followers, [.timeline, .inbox, .search])
    case .comment: EventTraits(.reply, .everybody, [.timeline, .inbox, .search, .tastes])
    case .edit: EventTraits(.reply, .followers, [.timeline, .inbox, .search])
    case .delete: EventTraits(.post, .followers, [.timeline, .inbox, .search, .trends])
    case .share: EventTraits(.share, .followers, [.timeline, .news, .tastes], bond: (.share, true))
    case .unshare: EventTraits(.post, .followers, [.timeline, .inbox], bond: (.share, false))
    case .like: EventTraits(.post, .recipient, [.timeline, .news, .tastes], bond: (.like, true))
    case .unlike: EventTraits(.post, .servers, [.timeline, .inbox], bond: (.like, false))
    case .follow: EventTraits(.target, .recipient, [.timeline, .news, .tastes], bond: (.follow, true))
    case .unfollow: EventTraits(.target, .servers, [.timeline, .inbox], bond: (.follow, false))
    case .mute: EventTraits(.target, .secret, .timeline, bond: (.mute, true))
    case .unmute: EventTraits(.target, .secret, .timeline, bond: (.mute, false))
    case .block: EventTraits(.target, .secret, .timeline, bond: (.block, true))
    case .unblock: EventTraits(.target, .secret, .timeline, bond: (.block, false))
    case .lock: EventTraits(.user, .followers, [.timeline, .search], bond: (.lock, true))
    case .unlock: EventTraits(.user, .followers, .timeline, bond: (.lock, false))
    case .acceptFollower: EventTraits(.target, .recipient, .timeline, bond: (.acceptance, true))
    case .removeFollower: EventTraits(.target, .secret, .timeline, bond: (.acceptance, false))
    case .limitReplies: EventTraits(.limit, .servers, .timeline)
    case .muteThread: EventTraits(.post, .servers, .timeline, bond: (.threadMute, true))
    case .unmuteThread: EventTraits(.post, .servers, .timeline, bond: (.threadMute, false))
    case .dismissSuggestion: EventTraits(.target, .secret, .timeline, bond: (.dismissal, true))
    case .profile: EventTraits(.profile, .followers, .timeline)
    case .accountDeleted: EventTraits(.user, .followers, [.timeline, .inbox, .search, .trends, .tastes])
    case .report, .dismiss: EventTraits(.confidential, .moderators, .timeline)
    case .hide: EventTraits(.post, .readers, .timeline, bond: (.hide, true))
    case .unhide: EventTraits(.post, .readers, .timeline, bond: (.hide, false))
    case .markRead: EventTraits(.mark, .servers, .timeline)
    case .takeDown, .restore: EventTraits(.postRuling, .readers, .timeline)
    case .suspend, .unsuspend: EventTraits(.userRuling, .readers, .timeline)
    case .bookmark: EventTraits(.post, .servers, .timeline, bond: (.bookmark, true))
    case .unsave: EventTraits(.post, .servers, .timeline, bond: (.bookmark, false))
    case .view: EventTraits(.view, .servers, topic: .contentInteractions)
    case .click, .save: EventTraits(.post, .servers, topic: .contentInteractions)
    case .react: EventTraits(.reaction, .servers, topic: .contentInteractions)
    case .sessionStarted, .notificationSent, .cacheRefreshed, .jobFailed:
      EventTraits(.system, .servers, topic: .systemEvents)
    }
  }
}
