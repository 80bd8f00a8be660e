/// Something that a user begins and can end again, such as a like.
public struct Bond: Hashable, Sendable {
  /// Do not change these numbers, because they are stored in the tables.
  public enum Kind: Int64, Sendable {
    case like = 1
    case follow, mute
    case share = 5
    case block
    /// A post's attachments, which an edit with others ends. No event begins it.
    case attachments
    /// The user has hidden a reply.
    case hide
    /// The account is private. Its target is the user.
    case lock
    /// The user has accepted a follower.
    case acceptance
    /// The user has muted the thread of a post.
    case threadMute
    /// The user does not want somebody as a suggestion. No event ends it.
    case dismissal
    /// The user has saved a post.
    case bookmark
  }

  public enum Target: Hashable, Sendable {
    case post(PostID)
    case user(UserID)
  }

  /// The most accounts that one user may follow, including requests that wait for an answer.
  public static let maximumFollows = 5000

  public var user: UserID
  public var kind: Kind
  public var target: Target

  public init(_ user: UserID, _ kind: Kind, _ target: Target) {
    self.user = user
    self.kind = kind
    self.target = target
  }

  /// The bond that an event begins or ends. Nil for other events.
  public static func of(_ event: Event) -> (bond: Bond, begins: Bool)? {
    guard let (kind, begins) = event.type.traits.bond else { return nil }
    guard let other = kind == .lock && event.user != .nobody ? event.user : event.other else { return nil }
    return (Bond(event.user, kind, event.about.map(Target.post) ?? Target.user(other)), begins)
  }
}
