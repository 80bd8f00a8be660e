import Primitives
import Social

/// The users whom an export marks as private. Their accounts are locked before their posts are written, and their
/// followers are accepted.
///
/// An import's `lock` and `unlock` have the time 0. So the later import wins, and what a user chooses on the platform wins
/// over all of them. The lock's id stands for the column that asked for it, because only that column can end it.
final class PrivateUsers {
  private let file: LedgerFile
  private let platform: PlatformState
  /// Most imports meet none, and then need no look-ups.
  private(set) var isEmpty: Bool
  /// The last user whose lock was returned.
  private var position = ""
  /// Whether some private accounts were locked by a newer export, or by their owners.
  private(set) var hasOutdated = false
  private var unlockedByOwner: [UserID: Bool] = [:]

  init(_ file: LedgerFile, _ platform: PlatformState) throws {
    self.file = file
    self.platform = platform
    try file.run("CREATE TEMP TABLE stored_lock(id TEXT PRIMARY KEY, lock TEXT NOT NULL) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE newly_private(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE newly_public(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE outdated_user(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE own_lock(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE request(guest TEXT, owner TEXT, PRIMARY KEY (guest, owner)) WITHOUT ROWID")
    try PlatformState.forAll(platform.eachLock) { lock in
      guard lock.id.milliseconds == 0 else {
        try file.run("INSERT OR IGNORE INTO own_lock VALUES (?)", lock.user.description)
        return
      }
      try file.run("INSERT OR IGNORE INTO stored_lock VALUES (?, ?)", lock.user.description, lock.id.description)
    }
    isEmpty = try !file.has("SELECT 1 FROM private_user UNION ALL SELECT 1 FROM stored_lock")
  }

  /// Takes over the private users whom an import of release 0.4 has left out, and only noted in the ledger.
  func adoptLeftOut(_ names: ColumnNames) throws {
    let next: StaticString = """
      SELECT id FROM hidden_user WHERE id > ? AND id NOT IN member AND id NOT IN (SELECT id FROM suspension) ORDER BY id
      """
    var last = ""
    while let name = try file.run(next, last) {
      last = name
      guard let user = UserID(name), let column = try file.run("SELECT cause FROM hidden_user WHERE id = ?", name),
        names[column]?.column == .isPrivate
      else { continue }
      try remember(user, column)
      try file.run("DELETE FROM hidden_user WHERE id = ?", name)
    }
  }

  // MARK: - What the files say

  func lock(_ user: UserID, by column: FileColumn) throws {
    try remember(user, column.key)
    try file.run("INSERT OR IGNORE INTO newly_private VALUES (?)", user.description)
  }

  /// Whether this column has locked the account, in an earlier import.
  func wasLocked(_ user: UserID, by column: FileColumn) throws -> Bool {
    guard let lock = try lockID(of: user), lock == Self.id(user, column.key) else { return false }
    return try !file.has("SELECT 1 FROM newly_private WHERE id = ?", user.description)
  }

  /// Whether the account is locked by a column that has none of these keys.
  func isLocked(_ user: UserID, byNoneOf keys: Set<String>) throws -> Bool {
    guard let lock = try lockID(of: user) else { return false }
    return !keys.contains { Self.id(user, $0) == lock }
  }

  func unlock(_ user: UserID) throws {
    try file.run("DELETE FROM private_user WHERE id = ?", user.description)
    try file.run("DELETE FROM stored_lock WHERE id = ?", user.description)
    try file.run("INSERT OR IGNORE INTO newly_public VALUES (?)", user.description)
  }

  /// These accounts accept no followers, because the app may have removed them since the export, or because the
  /// owner has chosen the audience on the platform.
  func findOutdated(exported: Int64, newerUsersFiles: [Int64]) throws {
    let sql: StaticString = """
      INSERT INTO outdated_user SELECT id FROM marked_user WHERE exported > ?
      AND id IN (SELECT id FROM private_user) AND id IN (SELECT user FROM newly_described)
      UNION SELECT id FROM private_user WHERE id IN own_lock OR id IN kept_hidden
      """
    try file.run(sql, number: exported)
    let listed: StaticString = """
      INSERT OR IGNORE INTO outdated_user SELECT id FROM private_user JOIN profile_content
      ON row > id || char(9) AND row < id || char(10) WHERE exported = ? AND id IN (SELECT user FROM newly_described)
      """
    for time in newerUsersFiles { try file.run(listed, number: time) }
    hasOutdated = try file.has("SELECT 1 FROM outdated_user")
  }

  /// Notes a pending follow, which a later export may accept.
  func noteRequest(of guest: UserID, to owner: UserID) throws {
    try file.run("INSERT OR IGNORE INTO request VALUES (?, ?)", guest.description, owner.description)
  }

  func has(_ user: UserID) throws -> Bool { try lockID(of: user) != nil }

  private func lockID(of user: UserID) throws -> EventID? {
    guard !isEmpty else { return nil }
    let sql: StaticString =
      "SELECT lock FROM private_user WHERE id = ?1 UNION ALL SELECT lock FROM stored_lock WHERE id = ?1"
    return try file.run(sql, user.description).flatMap { EventID($0) }
  }

  private func remember(_ user: UserID, _ column: String) throws {
    isEmpty = false
    try file.run(
      "INSERT OR REPLACE INTO private_user VALUES (?, ?)", user.description, Self.id(user, column).description)
  }

  private static func id(_ user: UserID, _ column: String) -> EventID {
    var hash = ContentHash()
    hash.add("\(user)\t\(column)".utf8)
    return EventID(milliseconds: 0, random: (1, hash.value))
  }

  // MARK: - Threads

  /// Remembers a post or a reply if its thread is private.
  func noteWriting(_ event: Event) throws {
    guard !isEmpty, event.type == .post || event.type == .comment else { return }
    let owner = try event.about.map(owner(ofThreadWith:)) ?? event.user
    guard let owner, try has(owner) else { return }
    try file.run("INSERT OR IGNORE INTO private_post VALUES (?, ?)", event.postID.description, owner.description)
  }

  /// Whether the platform would show a private user's reply to everybody. A reply has the audience of its thread.
  func wouldPublish(replyBy user: UserID, to post: PostID) throws -> Bool {
    guard try has(user) else { return false }
    guard let owner = try owner(ofThreadWith: post), try has(owner) else { return true }
    return try isUnlockedByOwner(owner)
  }

  /// The user whose lock decides who sees an event's content. Nil if it has none.
  func audienceOwner(of event: Event) throws -> UserID? {
    switch event.action {
    case .post, .share: event.user
    case .comment(let post, _), .edit(let post, _): try owner(ofThreadWith: post) ?? post.author
    default: nil
    }
  }

  /// Whether the account is private in the export, but its owner has made it public on the platform.
  func isUnlockedByOwner(_ user: UserID) throws -> Bool {
    guard try has(user) else { return false }
    if let known = unlockedByOwner[user] { return known }
    let isUnlocked = try platform.isUnlockedByOwner(user)
    unlockedByOwner[user] = isUnlocked
    return isUnlocked
  }

  private func owner(ofThreadWith post: PostID) throws -> UserID? {
    try file.run("SELECT owner FROM private_post WHERE id = ?", post.description).flatMap { UserID($0) }
  }

  // MARK: - Events

  /// The locks of this import, and those that an interrupted one has not written. Call it until it returns none.
  func nextLocks() throws -> [Event] {
    let next: StaticString = """
      SELECT id FROM private_user WHERE id > ? AND id NOT IN gone
      AND (id IN newly_private OR id NOT IN (SELECT id FROM stored_lock)) ORDER BY id
      """
    var events: [Event] = []
    while events.count < 2000, let name = try file.run(next, position) {
      position = name
      if let user = UserID(name), let id = try lockID(of: user) { events.append(.imported(id, user, .lock)) }
    }
    return events
  }

  /// Call it until it returns none.
  func nextUnlocks() throws -> [Event] {
    let next: StaticString = "DELETE FROM newly_public WHERE id = (SELECT id FROM newly_public LIMIT 1) RETURNING id"
    var events: [Event] = []
    while events.count < 2000, let name = try file.run(next) {
      if let user = UserID(name), try !has(user) { events.append(.imported(Self.id(user, ""), user, .unlock)) }
    }
    return events
  }

  /// The owner's side of a follow or an unfollow of a private account. It has the same time, so a follower whom the owner
  /// has removed on the platform stays removed. A withdrawal is a millisecond later, so an older export cannot undo it.
  func consent(to event: Event, isWithdrawal: Bool) throws -> Event? {
    guard event.type == .follow || event.type == .unfollow, let owner = event.other, try has(owner) else { return nil }
    let isOutdated = try hasOutdated && file.has("SELECT 1 FROM outdated_user WHERE id = ?", owner.description)
    if isOutdated, event.type == .follow { return nil }
    let request: StaticString = "SELECT 1 FROM request WHERE guest = ? AND owner = ?"
    let isFinal = try isWithdrawal && file.run(request, event.user.description, owner.description) == nil
    let time = event.id.milliseconds + (isFinal ? 1 : 0)
    let id = EventID(milliseconds: time, random: (~event.id.bits.high, event.id.bits.low))
    return .imported(id, owner, event.type == .follow ? .acceptFollower(event.user) : .removeFollower(event.user))
  }
}

extension Event {
  static func imported(_ id: EventID, _ user: UserID, _ action: Action) -> Event {
    var event = Event(id: id, user: user, action)
    event.isImported = true
    return event
  }
}
