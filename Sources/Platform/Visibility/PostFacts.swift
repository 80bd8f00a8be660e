import Social

/// A post, comment or share as it is stored. No answer can be written from it.
public struct PostFacts: Sendable, Equatable {
  public var post: PostID
  public var text: String
  /// The post that it comments on or shares.
  public var about: PostID?
  /// See `Event.stamp`.
  public var stamp: Int64
  /// The share that brought it here.
  public var share: Reaction?
  /// The time of the last edit in Unix milliseconds.
  public var edited: Int64?
  /// JSON, as it came.
  public var attachments: String?
  /// Its id in the app from which it was imported.
  public var appID: String?
  public var isShare = false
  public var isTakenDown = false
  /// Whether its author is suspended, or the user whose share brought it here.
  public var isSuspended = false
  /// Whether its author's account was private when it was read. Nil if it is not from the timeline's results.
  public var isAuthorLocked: Bool?
  /// The same for the user whose share brought it here.
  public var isSharerLocked: Bool?
  public var repliers = Repliers.everybody

  public init(_ post: PostID, text: String, about: PostID?, stamp: Int64) {
    self.post = post
    self.text = text
    self.about = about
    self.stamp = stamp
  }

  /// Nil for a post that is about no other.
  public var reaction: Reaction? { about.map { Reaction(post.author, to: .post($0), at: stamp) } }

  public var isSanctioned: Bool { isTakenDown || isSuspended }

  /// The reactions that must count for it to be shown.
  public var reactions: [Reaction] { about == nil && share == nil ? [] : [reaction, share].compactMap { $0 } }
}

/// A post or comment that its viewer may see. Only the rules make one, so a page cannot forget them.
public struct VisiblePost: Sendable, Equatable {
  public struct Marks: Sendable, Equatable {
    public var isLiked = false
    public var isShared = false

    public init() {}
  }

  public let post: PostID
  public let text: String
  public let about: PostID?
  public let sharedBy: UserID?
  public let edited: Int64?
  public let attachments: String?
  public let appID: String?
  /// Whether it is taken down, and whether its author is suspended. Only moderators get such posts.
  public let isTakenDown: Bool
  public let isSuspended: Bool
  /// It stands for a post that is not shown, and only leads to the replies below it.
  public internal(set) var isPlaceholder = false
  public let repliers: Repliers
  /// Whether a private account has begun its thread, or it is from that account's `PrivatePast`.
  public internal(set) var isPrivate = false
  /// Whether the viewer has muted its thread.
  public internal(set) var isThreadMuted = false
  /// Whether the viewer has begun its thread.
  public internal(set) var isInOwnThread = false
  /// False if the thread's limit on replies excludes the viewer.
  public var mayReply = true
  public var likes: Int64 = 0
  public var comments: Int64 = 0
  /// The number of people who shared it.
  public var shares: Int64 = 0
  /// Whether the viewer likes it and has shared it. Nil without a viewer.
  public var marks: Marks?

  init(_ facts: PostFacts) {
    post = facts.post
    text = facts.text
    about = facts.about
    sharedBy = facts.share?.user
    edited = facts.edited
    attachments = facts.attachments
    appID = facts.appID
    isTakenDown = facts.isTakenDown
    isSuspended = facts.isSuspended
    repliers = facts.repliers
  }
}

/// A user's wish for a handle.
public struct HandleClaim: Sendable, Equatable {
  public var user: UserID
  /// When it reached the log.
  public var since: Int64

  public init(_ user: UserID, since: Int64) {
    self.user = user
    self.since = since
  }
}
