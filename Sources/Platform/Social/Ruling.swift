/// A moderator's decision about a post or an account.
///
/// It is written to the partition of the user whom it concerns. So all decisions about one thing have one order, and
/// stand beside the rows that they hide.
public struct Ruling: Sendable, Equatable {
  public enum Kind: Sendable {
    /// Takes a post down, or suspends an account.
    case impose
    /// Undoes that.
    case lift
    /// Closes the reports, and changes nothing else.
    case dismiss
  }

  public static let maximumReasonBytes = 2000
  /// The moderator of an import's decisions.
  public static let importer = UserID("streamsocial import") ?? .nobody

  public var kind: Kind
  public var target: Bond.Target
  public var moderator: UserID
  public var reason: String

  public init(_ kind: Kind, _ target: Bond.Target, by moderator: UserID, reason: String) {
    self.kind = kind
    self.target = target
    self.moderator = moderator
    self.reason = reason
  }

  public var type: EventType {
    switch (kind, target) {
    case (.impose, .post): .takeDown
    case (.lift, .post): .restore
    case (.impose, .user): .suspend
    case (.lift, .user): .unsuspend
    case (.dismiss, _): .dismiss
    }
  }
}

extension Event {
  public init(id: EventID, _ ruling: Ruling) { self.init(id: id, user: ruling.target.user, .rule(ruling)) }

  public var ruling: Ruling? { if case .rule(let ruling) = action { ruling } else { nil } }

  /// The user in the field `user_id`.
  public var initiator: UserID { ruling?.moderator ?? user }

  /// The post or account on which it imposes a sanction, or from which it lifts one.
  public var sanction: (target: Bond.Target, holds: Bool)? {
    ruling.flatMap { $0.kind == .dismiss ? nil : ($0.target, $0.kind == .impose) }
  }
}

extension Bond.Target {
  public var post: PostID? { if case .post(let post) = self { post } else { nil } }

  /// The user, or the post's author.
  public var user: UserID {
    switch self {
    case .post(let post): post.author
    case .user(let user): user
    }
  }
}
