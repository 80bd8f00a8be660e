import Primitives

/// An event whose fields have all been checked. `Event(json:)` creates one from a record's value.
public struct Event: Sendable, Equatable {
  public var id: EventID
  /// The acting user, or nobody in system events. In a `Ruling` it is the user whom it concerns.
  public var user: UserID
  public var action: Action
  /// The app's own JSON value in a post, comment or edit, as it came.
  public var attachments: [UInt8]?
  /// Whether it is from an app's past. It may then have any age, and causes no notifications or trends.
  public var isImported = false
  /// The id that an imported post or comment has in its app.
  public var appID: String?
  /// A report's copy of the post or profile. See `Evidence`.
  package var evidence: [UInt8]?
  /// Whether a `lock` of a public account accepts its current followers.
  public var keepsFollowers = false
  /// The logical timestamp that a gateway has assigned, because the clocks would have put the event out of order.
  package var gatewayStamp: Int64?
  /// The logical arrival time that a gateway has assigned, because its clock was behind earlier records.
  package var gatewayArrival: Int64?

  public enum Action: Sendable, Equatable {
    case post(text: String)
    case comment(PostID, text: String)
    case share(PostID)
    case like(PostID)
    case unlike(PostID)
    /// Deletes the user's own post, comment or share.
    case delete(PostID)
    /// Replaces the text of the user's own post or comment, and its attachments if the event has some.
    case edit(PostID, text: String)
    /// Ends all of the user's shares of this post.
    case unshare(PostID)
    case follow(UserID)
    case unfollow(UserID)
    case mute(UserID)
    case unmute(UserID)
    case block(UserID)
    case unblock(UserID)
    /// Makes the account private: only accepted followers get its posts and their threads.
    case lock
    case unlock
    case acceptFollower(UserID)
    /// Ends a follow, or declines a request.
    case removeFollower(UserID)
    /// Says who may reply in the thread of the user's own post from now on.
    case limitReplies(PostID, Repliers)
    /// Silences the notifications from the thread that begins with this post.
    case muteThread(PostID)
    case unmuteThread(PostID)
    /// Keeps somebody out of the user's recommendations.
    case dismissSuggestion(UserID)
    /// An empty text removes a part.
    case profile([ProfileField: String])
    case deleteAccount
    /// Asks the moderators to look at a post or a user.
    case report(Bond.Target, reason: String)
    /// Hides a reply below the user's own post or comment.
    case hide(PostID)
    case unhide(PostID)
    /// The user has seen the notifications up to this time, or else up to the event's own.
    case markRead(until: Int64?)
    indirect case rule(Ruling)
    case view(PostID, milliseconds: Int64)
    case click(PostID)
    case save(PostID)
    /// Adds a post to the user's saved posts. See `lastingCopy`.
    case bookmark(PostID)
    case unsave(PostID)
    case react(PostID, String)
    case system(EventType, host: String, detail: String)
  }

  /// The largest value in bytes.
  public static let maximumBytes = 65_536
  /// How long after its own time an event may arrive, for example from a phone that was offline. Milliseconds.
  public static let longestDelay: Int64 = 7 * 86_400_000

  public init(id: EventID, user: UserID, _ action: Action) {
    self.id = id
    self.user = user
    self.action = action
  }

  /// The id of the post, comment or share that this event creates.
  public var postID: PostID { PostID(author: user, id: id) }

  /// The post that it is about. Nil if it is about none.
  public var about: PostID? {
    switch action {
    case .comment(let post, _), .share(let post), .like(let post), .unlike(let post), .delete(let post),
      .edit(let post, _), .unshare(let post), .view(let post, _), .click(let post), .save(let post), .bookmark(let post), .unsave(let post),
      .react(let post, _), .hide(let post), .unhide(let post), .limitReplies(let post, _), .muteThread(let post),
      .unmuteThread(let post):
      post
    case .report(let target, _): target.post
    case .rule(let ruling): ruling.target.post
    case .post, .follow, .unfollow, .mute, .unmute, .block, .unblock, .lock, .unlock, .acceptFollower, .removeFollower,
      .dismissSuggestion, .profile, .deleteAccount, .markRead, .system:
      nil
    }
  }

  /// The user whom it concerns: the target, or the author of the post that it is about.
  public var other: UserID? {
    switch action {
    case .follow(let user), .unfollow(let user), .mute(let user), .unmute(let user), .block(let user),
      .unblock(let user), .acceptFollower(let user), .removeFollower(let user), .dismissSuggestion(let user):
      user
    case .report(let target, _): target.user
    case .rule(let ruling): ruling.target.user
    case .post, .comment, .share, .unshare, .like, .unlike, .edit, .delete, .lock, .unlock, .limitReplies, .muteThread,
      .unmuteThread, .profile, .deleteAccount, .hide, .unhide, .markRead, .view, .click, .save, .bookmark, .unsave, .react, .system:
      about?.author
    }
  }

  /// The post or comment that it creates or edits, with the text.
  public var writing: (post: PostID, text: String)? {
    switch action {
    case .post(let text), .comment(_, let text): (postID, text)
    case .edit(let post, let text): (post, text)
    case .share, .unshare, .like, .unlike, .delete, .follow, .unfollow, .mute, .unmute, .block, .unblock, .lock,
      .unlock, .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread,
      .profile, .deleteAccount, .report, .hide, .unhide, .markRead, .rule, .view, .click, .save, .bookmark, .unsave,
      .react, .system:
      nil
    }
  }

  /// The `bookmark` that gateways write beside a `save`, whose topic expires and is not partitioned by user. It is
  /// marked as imported, so that counts and streams have the action only once. Nil for other events.
  package var lastingCopy: Event? {
    guard case .save(let post) = action else { return nil }
    var copy = Event(id: id, user: user, .bookmark(post))
    copy.isImported = true
    return copy
  }

  /// The post or account that it deletes.
  public var removal: Bond.Target? {
    switch action {
    case .delete(let post): .post(post)
    case .deleteAccount: .user(user)
    case .rule(let ruling): ruling.erases ? ruling.target : nil
    case .post, .comment, .edit, .share, .unshare, .like, .unlike, .follow, .unfollow, .mute, .unmute, .block, .unblock,
      .lock, .unlock, .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread,
      .profile, .report, .hide, .unhide, .markRead, .view, .click, .save, .bookmark, .unsave, .react, .system:
      nil
    }
  }

  /// When it arrived in relation to other events. `timestamp` is that of its record.
  package func arrival(timestamp: Int64) -> Int64 { max(timestamp, gatewayArrival ?? timestamp) }

  /// Decides which of two actions of a user is the newer; if it is equal, the order of the log decides. It is the
  /// event's own time, unless the client's clock was ahead. `arrival` is the record's timestamp.
  ///
  /// An event that takes access away counts from its arrival, so it holds whatever time its id has.
  public func stamp(arrival: Int64) -> Int64 {
    if let gatewayStamp { return gatewayStamp }
    let arrival = self.arrival(timestamp: arrival)
    if case .rule(let ruling) = action { return min(id.milliseconds, arrival, ruling.suspendedAt ?? .max) }
    var takesAccess = type == .lock || type == .removeFollower
    if flaw("an old id undoes a lock or a removal") { takesAccess = false }
    return takesAccess && !isImported ? arrival : min(id.milliseconds, arrival)
  }

  public var type: EventType {
    switch action {
    case .post: .post
    case .comment: .comment
    case .share: .share
    case .like: .like
    case .unlike: .unlike
    case .delete: .delete
    case .follow: .follow
    case .unfollow: .unfollow
    case .mute: .mute
    case .unmute: .unmute
    case .edit: .edit
    case .unshare: .unshare
    case .block: .block
    case .unblock: .unblock
    case .lock: .lock
    case .unlock: .unlock
    case .acceptFollower: .acceptFollower
    case .removeFollower: .removeFollower
    case .limitReplies: .limitReplies
    case .muteThread: .muteThread
    case .unmuteThread: .unmuteThread
    case .dismissSuggestion: .dismissSuggestion
    case .profile: .profile
    case .deleteAccount: .accountDeleted
    case .report: .report
    case .hide: .hide
    case .unhide: .unhide
    case .markRead: .markRead
    case .rule(let ruling): ruling.type
    case .view: .view
    case .click: .click
    case .save: .save
    case .bookmark: .bookmark
    case .unsave: .unsave
    case .react: .react
    case .system(let type, _, _): type
    }
  }
}

/// The reason why a value is not a valid event.
public enum EventError: Error, Equatable, CustomStringConvertible {
  /// `field` is the name of the wrong field, or empty if the whole value is wrong.
  case invalid(field: String, problem: String)
  /// The value has an id and a type, but the type is not in the catalogue. A newer version may know it.
  case unknownType(String)

  /// Whether the record is one that a gateway or an eraser has written for itself.
  package var isOfProbe: Bool { self == .unknownType("probe") || self == .unknownType("stream_mark") }

  public var description: String {
    switch self {
    case .invalid("", let problem): problem
    case .invalid(let field, let problem): "\(field): \(problem)"
    case .unknownType(let name): "type: \(name) is not in the event catalogue"
    }
  }
}
