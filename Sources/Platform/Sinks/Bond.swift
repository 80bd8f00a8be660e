import Social

/// Something that a user begins and can end again, such as a like.
public struct Bond: Hashable, Sendable {
  /// Do not change these numbers, because they are stored in the tables.
  public enum Kind: Int64, Sendable {
    case like = 1
    case follow, mute
    case share = 5
    case block
  }

  public enum Target: Hashable, Sendable {
    case post(PostID)
    case user(UserID)
  }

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
    func bond(_ kind: Kind, _ target: Target, begins: Bool) -> (Bond, Bool) { (Bond(event.user, kind, target), begins) }
    return switch event.action {
    case .like(let post): bond(.like, .post(post), begins: true)
    case .unlike(let post): bond(.like, .post(post), begins: false)
    case .share(let post): bond(.share, .post(post), begins: true)
    case .unshare(let post): bond(.share, .post(post), begins: false)
    case .follow(let user): bond(.follow, .user(user), begins: true)
    case .unfollow(let user): bond(.follow, .user(user), begins: false)
    case .mute(let user): bond(.mute, .user(user), begins: true)
    case .unmute(let user): bond(.mute, .user(user), begins: false)
    case .block(let user): bond(.block, .user(user), begins: true)
    case .unblock(let user): bond(.block, .user(user), begins: false)
    default: nil
    }
  }
}
