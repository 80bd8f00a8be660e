import Primitives
import Social

/// The locks and suspensions of imports. An import never ends one.
///
/// The ledger keeps each one's event, and imports repeat it until the platform has it. A lock has the time 0, and a
/// suspension keeps its id. So whatever an owner or a moderator decides on the platform wins.
final class Restrictions {
  private let file: LedgerFile
  private let accounts: Accounts
  private let options: ImportOptions
  /// Whether the platform has any from an import.
  private(set) var wereImported = false

  /// Learns from the platform what the ledger has missed.
  init(_ file: LedgerFile, _ accounts: Accounts, _ options: ImportOptions) throws {
    self.file = file
    self.accounts = accounts
    self.options = options
    try file.run("CREATE TEMP TABLE stored_ruling(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try PlatformState.forAll(options.platform.eachLock) { lock in
      let isImported = lock.id.milliseconds == 0
      wereImported = wereImported || isImported
      try accounts.add(isImported ? [.wasLocked, .hasImportedLock] : .isLockedByOwner, to: lock.user)
    }
    try PlatformState.forAll(options.platform.eachRuling, catchUp)
  }

  private func catchUp(with ruling: Event) throws {
    wereImported = true
    try file.run("INSERT OR IGNORE INTO stored_ruling VALUES (?)", ruling.id.description)
    if let last = try lastRuling(about: ruling.user), last.id >= ruling.id { return }
    try remember(ruling)
    guard ruling.type == .suspend, let reason = ruling.ruling?.reason else { return try forgetSuspension(ruling.user) }
    let column = String(reason.drop { $0 != "“" }.dropFirst().prefix { $0 != "”" })
    try file.run("INSERT OR REPLACE INTO hidden_user VALUES (?, ?)", ruling.user.description, column.columnKey)
    try file.run("INSERT OR IGNORE INTO mark_column VALUES ('profile', ?, ?)", column.columnKey, column)
    try accounts.add([.wasSuspended, .hasSuspension], to: ruling.user)
  }

  // MARK: - What the files say

  /// Records what a row says about its user.
  func note(_ row: Row, of user: UserID) throws {
    let before = try accounts.standing(of: user)
    if let column = row.lockedBy, !before.contains(.isPrivate) {
      var hash = ContentHash()
      hash.add("\(user)\t\(column.name.columnKey)".utf8)
      let id = EventID(milliseconds: 0, random: (1, hash.value))
      try file.run("INSERT OR REPLACE INTO private_user VALUES (?, ?)", user.description, id.description)
    }
    if let column = row.suspendedBy, before.isDisjoint(with: .marked) {
      try suspend(user, by: column.name, isNew: !before.contains(.wasSuspended))
    }
    try accounts.add(row.account, to: user)
  }

  private func suspend(_ user: UserID, by column: String, isNew: Bool) throws {
    try file.run("INSERT OR REPLACE INTO hidden_user VALUES (?, ?)", user.description, column.columnKey)
    let last = try lastRuling(about: user)
    guard isNew || last?.type != .suspend else { return }
    var hash = ContentHash()
    hash.add(user.description.utf8)
    let id = EventID(milliseconds: max(options.now, (last?.id.milliseconds ?? 0) + 1), random: (0, hash.value))
    let reason = "An export marks this user in its column “\(column.prefix(100))”."
    var event = Event(id: id, Ruling(.impose, .user(user), by: Ruling.importer, reason: reason))
    event.isImported = true
    try remember(event)
  }

  /// Call it after the last row. Returns the number of accounts that stay restricted although the files show them as
  /// public. Their rows are imported, and the lock or the suspension hides them until it is ended through the API.
  func settle() throws -> Int {
    var kept = 0
    try accounts.forEach(withAnyOf: Standing.locked.union(.wasSuspended)) { user, standing in
      guard !standing.contains(.isGone) else { return }
      let isPardoned = standing.contains([.wasSuspended, .hasRow]) && standing.isDisjoint(with: .marked)
      let isPublicNow = standing.isLocked && !standing.contains(.isPrivate)
      let isUnlocked = try standing.isLocked && options.platform.isUnlockedByOwner(user)
      if isUnlocked { try accounts.add(.isUnlockedByOwner, to: user) }
      if isUnlocked, isPublicNow { try forgetLock(user) }
      if isPardoned { try pardon(user) }
      if isPardoned || isPublicNow && !isUnlocked && standing.contains(.statesPrivacy) { kept += 1 }
    }
    return kept
  }

  /// The user's rows are no longer left out, so the suspension must be on the platform first.
  private func pardon(_ user: UserID) throws {
    try forgetSuspension(user)
    try accounts.add(.isPardoned, to: user)
  }

  private func forgetSuspension(_ user: UserID) throws {
    try file.run("DELETE FROM hidden_user WHERE id = ?", user.description)
    try accounts.remove(.wasSuspended, from: user)
  }

  private func forgetLock(_ user: UserID) throws {
    try file.run("DELETE FROM private_user WHERE id = ?", user.description)
    try accounts.remove(.wasLocked, from: user)
  }

  // MARK: - Events

  /// The lock of this import, or one that an interrupted import has not written.
  func lock(of user: UserID) throws -> Event? {
    let standing = try accounts.standing(of: user)
    guard standing.contains(.isPrivate) || !standing.contains(.hasImportedLock) else { return nil }
    let id = try file.run("SELECT lock FROM private_user WHERE id = ?", user.description).flatMap { EventID($0) }
    return .imported(id ?? EventID(atLeast: 0), user, .lock)
  }

  /// Only an account that an import has created is deleted. A suspension hides any other.
  func removal(of user: UserID, isRepeated: Bool) throws -> Event? {
    if isRepeated, try accounts.standing(of: user).contains([.isDeleted, .isMember]) {
      var hash = ContentHash()
      hash.add(user.description.utf8)
      return .imported(EventID(milliseconds: options.now, random: (1, hash.value)), user, .deleteAccount)
    }
    guard let ruling = try lastRuling(about: user), ruling.type == .suspend else { return nil }
    return try file.has("SELECT 1 FROM stored_ruling WHERE id = ?", ruling.id.description) ? nil : ruling
  }

  private func lastRuling(about user: UserID) throws -> Event? {
    let stored = try file.run("SELECT event FROM suspension WHERE id = ?", user.description)
    return stored.flatMap { try? Event(json: Array($0.utf8)) }
  }

  private func remember(_ ruling: Event) throws {
    let text = String(decoding: ruling.json, as: UTF8.self)
    try file.run("INSERT OR REPLACE INTO suspension VALUES (?, ?)", ruling.user.description, text)
  }
}
