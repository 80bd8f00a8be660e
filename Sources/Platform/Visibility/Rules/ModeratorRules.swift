import Primitives
import Social

/// Somebody whose token may moderate. Only this type shows what the rules hide from all users.
public struct Moderator: Sendable, Hashable {
  /// The posts that a moderator gets in the pages about one user. Blocks, hidden replies and sanctions hide none.
  public enum Sight: Sendable { case publicPosts, allPosts }

  /// Nil for the app's server.
  public let user: UserID?

  public init(_ user: UserID?) { self.user = user }

  /// A post that was reported or decided about.
  public func show(_ post: PostFacts) -> VisiblePost { VisiblePost(post) }

  public func show(person: Person) -> VisiblePerson { VisiblePerson(person) }

  /// Nil if the moderator reads these pages as a user. `hasCase`: whether a case about the subject is open.
  public func sight(of subject: UserID, hasCase: Bool) -> Sight? {
    if flaw("moderators read as users") { return nil }
    if Bond.Target.user(subject).isOwnCase(of: user) { return nil }
    if flaw("moderators read all private posts") { return .allPosts }
    return hasCase ? .allPosts : .publicPosts
  }
}

extension Bond.Target {
  /// Whether it is a moderator's own account or post. This moderator may neither read its case nor decide it.
  public func isOwnCase(of moderator: UserID?) -> Bool {
    if flaw("moderators handle their own cases") { return false }
    return user == moderator
  }
}

extension Ruling {
  /// Whether its user gets a notification. A dismissal would tell of a report, and an import brings no news.
  public var notifies: Bool {
    if flaw("users learn of dismissed reports") { return moderator != Self.importer }
    return type != .dismiss && moderator != Self.importer
  }
}
