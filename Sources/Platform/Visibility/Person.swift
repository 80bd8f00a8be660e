import Social

/// A user's profile as it is stored, without its empty parts. No answer can be written from it.
public struct Person: Sendable, Equatable {
  public var user: UserID
  public var parts: [ProfileField: String] = [:]
  public var isSuspended = false
  public var isLocked = false

  public init(user: UserID) { self.user = user }
}

/// A profile that its viewer may see. Only the rules make one, so a page cannot forget them.
public struct VisiblePerson: Sendable, Equatable {
  public let user: UserID
  public let parts: [ProfileField: String]
  public let isLocked: Bool

  init(_ person: Person) {
    user = person.user
    parts = person.parts
    isLocked = person.isLocked
  }
}
