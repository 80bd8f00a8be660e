import Primitives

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
    /// Closes all reports that the user has sent.
    case dismissReporter
  }

  /// The part of a decision that the user whom it concerns may know.
  public struct Terms: Sendable, Equatable {
    public let statement: String?
    public let until: Int64?
    public let erases: Bool
  }

  public static let maximumReasonBytes = 2000
  /// The moderator of an import's decisions.
  public static let importer = UserID("streamsocial import") ?? .nobody
  /// The moderator of the `unsuspend` that a gateway writes when a suspension's time is over.
  public static let timekeeper = UserID("streamsocial gateway") ?? .nobody

  public var kind: Kind
  public var target: Bond.Target
  public var moderator: UserID
  /// Why it was decided, for other moderators.
  public var reason: String
  /// Why it was decided, for the user whom it concerns.
  public var statement: String?
  /// When a suspension ends, in Unix milliseconds.
  public var until: Int64?
  /// Whether a takedown is final. It then also deletes the post.
  public var erases = false
  /// The stamp of the suspension that the timekeeper ends. The end takes this stamp, so it undoes no later decision.
  public var suspendedAt: Int64?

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
    case (.dismiss, _), (.dismissReporter, _): .dismiss
    }
  }

  public var terms: Terms { Terms(statement: statement, until: until, erases: erases) }

  /// Whether a program has made it, and no moderator.
  public var isAutomatic: Bool { moderator == Self.importer || moderator == Self.timekeeper }

  /// The sanctions that it imposes or lifts. A moderator can end an import's suspension, but an expiry cannot.
  public var sanctions: [Sanction] {
    if type == .dismiss { return [] }
    let ofModerators = Sanction(target, by: .moderators)
    guard target.post == nil else { return [ofModerators] }
    if flaw("an import ends a moderator's suspension") { return [ofModerators] }
    let ofImports = Sanction(target, by: .imports)
    if moderator == Self.importer { return [ofImports] }
    return kind == .impose || moderator == Self.timekeeper ? [ofModerators] : [ofModerators, ofImports]
  }
}

/// A takedown or a suspension. The newest decision about it says whether it holds.
///
/// An account has two, one of the moderators and one of imports. It is suspended while either holds.
public struct Sanction: Sendable, Hashable {
  public enum Source: Sendable { case moderators, imports }

  public var target: Bond.Target
  public var source: Source

  public init(_ target: Bond.Target, by source: Source) {
    self.target = target
    self.source = source
  }

  /// The sanctions that a post or an account can have.
  public static func all(of target: Bond.Target) -> [Sanction] {
    let ofModerators = Sanction(target, by: .moderators)
    return target.post == nil ? [ofModerators, Sanction(target, by: .imports)] : [ofModerators]
  }
}

extension Event {
  public init(id: EventID, _ ruling: Ruling) { self.init(id: id, user: ruling.target.user, .rule(ruling)) }

  public var ruling: Ruling? { if case .rule(let ruling) = action { ruling } else { nil } }

  /// The user in the field `user_id`.
  public var initiator: UserID { ruling?.moderator ?? user }

  /// The post or account on which it imposes a sanction, or from which it lifts one.
  public var sanction: (target: Bond.Target, holds: Bool)? {
    ruling.flatMap { $0.type == .dismiss ? nil : ($0.target, $0.kind == .impose) }
  }

  /// The post that a `restore` names.
  package var restored: PostID? { type == .restore ? about : nil }

  /// The deletion that a final takedown includes. Nil for all other events.
  package var includedDeletion: Event? {
    guard case .rule(let ruling) = action, ruling.erases, let post = ruling.target.post else { return nil }
    if flaw("a final takedown deletes nothing") { return nil }
    return Event(id: id, user: user, .delete(post))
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
