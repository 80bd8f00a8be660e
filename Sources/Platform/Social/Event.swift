/// An event whose fields have all been checked. `Event(json:)` creates one from a record's value.
public struct Event: Sendable, Equatable {
  public var id: EventID
  /// The acting user, or 0 in system events.
  public var user: Int64
  public var action: Action

  public enum Action: Sendable, Equatable {
    case post(text: String)
    case comment(PostID, text: String)
    case share(PostID)
    case like(PostID)
    case unlike(PostID)
    /// Deletes the user's own post, comment or share.
    case delete(PostID)
    case follow(Int64)
    case unfollow(Int64)
    case mute(Int64)
    case unmute(Int64)
    case deleteAccount
    case view(PostID, milliseconds: Int64)
    case click(PostID)
    case save(PostID)
    case react(PostID, String)
    case system(EventType, host: String, detail: String)
  }

  /// The largest value in bytes.
  public static let maximumBytes = 65_536

  public init(id: EventID, user: Int64, _ action: Action) {
    self.id = id
    self.user = user
    self.action = action
  }

  /// The id of the post, comment or share that this event creates.
  public var postID: PostID { PostID(author: user, id: id) }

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
    case .deleteAccount: .accountDeleted
    case .view: .view
    case .click: .click
    case .save: .save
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

  public var description: String {
    switch self {
    case .invalid("", let problem): problem
    case .invalid(let field, let problem): "\(field): \(problem)"
    case .unknownType(let name): "type: \(name) is not in the event catalogue"
    }
  }
}
