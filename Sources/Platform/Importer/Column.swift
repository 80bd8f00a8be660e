import Social

/// What a column of a CSV file, or a member of a JSON object, means.
enum Column: Int, CaseIterable {
  case type, id, user, follower, post, comment, parent, shared, target, text, time, date
  case name, handle, picture, bio, attachments, title, path
  case visibility, privacy, deleted, isPrivate, withdrawn, isPublic, state

  /// Whether it says who may see a row.
  var isMark: Bool { rawValue >= Column.visibility.rawValue }

  /// Whether people write its values, so that `null` may be a word.
  var isWords: Bool { self == .text || self == .title || self == .name || self == .handle || self == .bio }

  func isUsed(by type: EventType) -> Bool {
    switch self {
    case .name, .handle, .picture, .bio: type == .profile
    case .text, .title, .attachments: type == .post || type == .comment || type == .edit
    case .parent: type == .post || type == .comment
    case .path: type == .comment
    case .shared: type == .post || type == .share
    case .post, .comment: !type.hasTarget && type != .profile
    case .target: type.hasTarget
    default: true
    }
  }

  /// Its usual names. If a row has several, the first of this list counts.
  var names: [String] {
    switch self {
    case .type: ["type", "event_type", "kind", "action"]
    case .id: ["id", "app_id", "uuid"]
    case .user:
      [
        "user_id", "author_id", "account_id", "actor_id", "from_user_id", "blocker_id", "muter_id", "user", "author",
        "post_author", "creator_id", "person_id",
      ]
    case .follower: ["follower_id", "follower"]
    case .post: ["post_id", "status_id", "tweet_id"]
    case .comment: ["comment_id"]
    case .parent:
      [
        "parent_id", "in_reply_to_id", "in_reply_to_status_id", "reply_to_id", "in_reply_to", "reply_to",
        "parent_comment_id", "comment_parent", "reply_to_comment_id",
      ]
    case .shared: ["reblog_of_id", "repost_of_id", "retweet_of_id", "retweeted_status_id", "shared_post_id"]
    case .target:
      [
        "target_id", "followee_id", "followed_id", "following_id", "target_account_id", "to_user_id", "blocked_id",
        "muted_id", "target", "followee",
        "followed",
      ]
    case .text: ["full_text", "text", "content", "body", "message", "caption", "post_content"]
    case .time:
      [
        "created_at", "timestamp", "created", "inserted_at", "posted_at", "published_at", "post_date", "datetime",
        "time", "creation_date",
      ]
    case .date: ["date"]
    case .name: ["name", "display_name", "full_name"]
    case .handle: ["handle", "username", "screen_name"]
    case .picture: ["picture", "picture_url", "avatar_url", "avatar"]
    case .bio: ["bio"]
    case .attachments: ["attachments"]
    case .title: ["title", "post_title", "headline"]
    case .path: ["path"]
    case .visibility: ["visibility", "audience"]
    case .privacy: ["privacy"]
    case .deleted: ["deleted_at", "discarded_at", "is_deleted", "deleted"]
    case .isPrivate: ["is_private", "private", "protected"]
    case .withdrawn:
      [
        "is_draft", "draft", "post_password", "removed", "is_removed",
        "removed_at", "hidden", "is_hidden", "banned", "is_banned", "suspended", "is_suspended", "suspended_at",
      ]
    case .isPublic: ["is_public", "public", "is_published", "published", "publish_at", "publish_date"]
    case .state: ["status", "state", "post_status"]
    }
  }
}

/// Finds the column that a name in a file means. `Created At`, `createdAt` and `created_at` are the same name.
public struct ColumnNames: Sendable {
  private var byName = Dictionary(
    uniqueKeysWithValues: Column.allCases.flatMap { column in
      column.names.enumerated().map { (plain($1), (column: column, rank: $0)) }
    })

  private var ignored: Set<String> = []

  static let usual = ColumnNames()

  public init() {}

  subscript(name: String) -> (column: Column, rank: Int)? { byName[Self.plain(name)] }

  /// Lets an app's own name mean what a usual one means, or nothing with `ignore`. False if that is no usual name.
  public mutating func add(_ own: String, meaning usual: String) -> Bool {
    byName[Self.plain(own)] = Self.usual[usual]
    if usual == "ignore" { ignored.insert(Self.plain(own)) } else { ignored.remove(Self.plain(own)) }
    return self[own] != nil || usual == "ignore"
  }

  /// The names that `add` has given a meaning that hides rows.
  var addedMarks: [String] { byName.filter { $1.column.isMark && Self.usual[$0] == nil }.keys.sorted() }

  func isIgnored(_ name: String) -> Bool { ignored.contains(Self.plain(name)) }

  static func plain(_ name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }
}

extension EventType {
  var hasTarget: Bool {
    self == .follow || self == .unfollow || self == .mute || self == .unmute || self == .block || self == .unblock
  }

  /// Whether such a row shows something to others. The other rows protect a user, or take something back.
  var publishes: Bool {
    switch self {
    case .post, .comment, .edit, .share, .like, .follow, .profile: true
    default: false
    }
  }

  /// Whether other rows can become more visible if such a row is lost.
  var protects: Bool { [.profile, .block, .unfollow, .delete, .accountDeleted].contains(self) }

  var isImported: Bool { publishes || hasTarget || [.unlike, .unshare, .delete, .accountDeleted].contains(self) }

  /// Its name in options and messages.
  var rowName: String { self == .profile ? "user" : rawValue }
}
