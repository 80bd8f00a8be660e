/// The recorded facts about one account, and what follows from them.
struct Standing: OptionSet {
  let rawValue: Int64

  // What this import's files say.
  static let hasRow = Standing(rawValue: 1 << 0)
  /// A row has a column that could hide the account.
  static let hasMarks = Standing(rawValue: 1 << 1)
  static let statesPrivacy = Standing(rawValue: 1 << 2)
  static let isPrivate = Standing(rawValue: 1 << 3)
  static let isBanned = Standing(rawValue: 1 << 4)
  static let isDeleted = Standing(rawValue: 1 << 5)
  static let hasName = Standing(rawValue: 1 << 6)
  static let hasPicture = Standing(rawValue: 1 << 7)
  static let hasBio = Standing(rawValue: 1 << 8)
  /// A column that is mapped to `hidden` leaves the user out.
  static let isFiltered = Standing(rawValue: 1 << 17)

  // What earlier imports have done.
  static let wasLocked = Standing(rawValue: 1 << 9)
  static let wasSuspended = Standing(rawValue: 1 << 10)
  /// It was suspended, and this import's files no longer mark it.
  static let isPardoned = Standing(rawValue: 1 << 11)
  /// Something of the user is published.
  static let isMember = Standing(rawValue: 1 << 12)
  /// An import has suspended it. That outlasts a pardon.
  static let hasSuspension = Standing(rawValue: 1 << 18)

  // What the platform has.
  static let hasImportedLock = Standing(rawValue: 1 << 13)
  static let isLockedByOwner = Standing(rawValue: 1 << 14)
  /// Known only for accounts that an import has locked, or would lock.
  static let isUnlockedByOwner = Standing(rawValue: 1 << 15)
  static let isGone = Standing(rawValue: 1 << 16)

  static let locked: Standing = [.isPrivate, .wasLocked]
  static let marked: Standing = [.isBanned, .isFiltered, .isDeleted]
  static let hidden: Standing = [.marked, .wasSuspended]

  var isLocked: Bool { !isDisjoint(with: .locked) }

  /// Whether the user's posts, likes and follows are left out.
  var isHidden: Bool { !isDisjoint(with: .hidden) }

  /// Whether only a filter would suspend an account that an earlier import has published.
  var isWithdrawnByFilter: Bool {
    contains([.isFiltered, .isMember]) && isDisjoint(with: [.isBanned, .isDeleted, .wasSuspended, .isGone])
  }

  /// Whether the app has hidden what the user writes, but the platform would show it.
  var isExposed: Bool { isLocked && contains(.isUnlockedByOwner) }

  /// An owner who has locked the account on the platform chooses the followers there.
  var acceptsImportedFollowers: Bool { contains(.isPrivate) && !contains(.isLockedByOwner) }

  /// Whether the import says who may see the account. If rows can hide users, a missing row may have been cut off.
  func isStated(isAllPublic: Bool, rowsCanHideUsers: Bool) -> Bool {
    contains(.statesPrivacy) || isAllPublic && (!rowsCanHideUsers || !isDisjoint(with: [.hasRow, .hasMarks]))
  }
}
