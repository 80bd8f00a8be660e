import Social

/// What a column can mean.
enum Field: Int, CaseIterable {
  case type, id, user, userHandle, target, targetHandle, post, comment, parent, path, shared
  case title, text, attachments, time, timeOfDay, name, handle, picture, bio
  case isPrivate, banned, hidden, deleted, deletedAt, userIsPrivate, userBanned

  /// The number of fields that are no marks. They come first.
  static let valueCount = Field.isPrivate.rawValue

  private static let byKey = Dictionary(
    uniqueKeysWithValues: allCases.flatMap { field in field.names.map { ($0.columnKey, field) } })

  /// Nil unless the manual documents the name.
  init?(documented name: String) {
    guard let field = Self.byKey[name.columnKey] else { return nil }
    self = field
  }

  var title: String { names[0] }

  private var names: [String] {
    switch self {
    case .type: ["type"]
    case .id: ["id"]
    case .user: ["user_id", "author_id", "follower_id"]
    case .userHandle: ["user_handle"]
    case .target: ["target_id", "followee_id"]
    case .targetHandle: ["target_handle"]
    case .post: ["post_id"]
    case .comment: ["comment_id"]
    case .parent: ["parent_id"]
    case .path: ["parent_path"]
    case .shared: ["shared_id"]
    case .title: ["title"]
    case .text: ["text", "content", "body"]
    case .attachments: ["attachments"]
    case .time: ["created_at", "date"]
    case .timeOfDay: ["time_of_day"]
    case .name: ["name", "display_name"]
    case .handle: ["handle", "username"]
    case .picture: ["picture"]
    case .bio: ["bio"]
    case .isPrivate: ["is_private"]
    case .banned: ["banned"]
    case .hidden: ["hidden"]
    case .deleted: ["deleted"]
    case .deletedAt: ["deleted_at"]
    case .userIsPrivate: ["user_is_private"]
    case .userBanned: ["user_banned"]
    }
  }

  /// Whether it says who may see a row or an account.
  var isMark: Bool { rawValue >= Self.valueCount }

  var deletes: Bool { self == .deleted || self == .deletedAt }

  /// Whether people write its values, so that `NULL` may be a word.
  var isWords: Bool { self == .text || self == .title || self == .name || self == .handle || self == .bio }

  /// Whether it names a user, a post or a comment.
  var isReference: Bool { (Field.id.rawValue...Field.shared.rawValue).contains(rawValue) }

  func belongs(to type: EventType) -> Bool {
    let isAboutPost = !type.hasTarget && type != .profile && type != .accountDeleted
    return switch self {
    case .type, .id, .user, .time, .timeOfDay, .hidden, .deleted, .deletedAt: true
    case .userHandle, .userIsPrivate, .userBanned: type != .profile
    case .target, .targetHandle: type.hasTarget
    case .post: isAboutPost
    case .comment: isAboutPost && type != .post
    case .parent: type == .post || type == .comment
    case .path: type == .comment
    case .shared: type == .post || type == .share
    case .title, .text, .attachments: type == .post || type == .comment || type == .edit
    case .name, .handle, .picture, .bio, .banned: type == .profile
    case .isPrivate: type == .profile || type == .post || type == .comment
    }
  }
}

extension EventType {
  /// Nil unless rows can have this type. A plural means the same.
  package init?(rowName: String) {
    let name = rowName.lowercased()
    let singular = name.hasSuffix("s") ? String(name.dropLast()) : name
    guard let type = singular == "user" ? .profile : EventType(rawValue: singular),
      type.publishes || type.hasTarget || [.unlike, .unshare, .delete, .accountDeleted].contains(type)
    else { return nil }
    self = type
  }

  /// Its name in files, options and messages.
  var rowName: String { self == .profile ? "user" : rawValue }

  var hasTarget: Bool {
    switch self {
    case .follow, .unfollow, .mute, .unmute, .block, .unblock: true
    default: false
    }
  }

  /// Whether such a row shows something to others. The other rows protect a user, or take something back.
  var publishes: Bool {
    switch self {
    case .post, .comment, .edit, .share, .like, .follow, .profile: true
    default: false
    }
  }

  /// Whether other rows can become more visible if such a row is lost.
  var protects: Bool {
    switch self {
    case .profile, .block, .unfollow, .delete, .accountDeleted: true
    default: false
    }
  }
}
