import Primitives
import Social

/// The users whose rows stay out, because an export marks them as banned, deleted or otherwise hidden.
///
/// They are suspended, so the log knows them and a lost ledger publishes nothing. The ledger keeps each user's last
/// event, and imports repeat it until the platform has it. It keeps its id, so a moderator's later decision stays.
final class HiddenUsers {
  private let file: LedgerFile
  private let options: ImportOptions
  /// Most imports hide nobody, and then need no look-ups.
  private(set) var isEmpty: Bool
  /// The last user whose event was returned. Nil before the first call of `nextEvents`.
  private var position: String?

  init(_ file: LedgerFile, _ options: ImportOptions) throws {
    self.file = file
    self.options = options
    isEmpty = try !file.has("SELECT 1 FROM hidden_user")
    try file.run("CREATE TEMP TABLE certain_user(id TEXT PRIMARY KEY) WITHOUT ROWID")
    try file.run("CREATE TEMP TABLE stored_ruling(id TEXT PRIMARY KEY) WITHOUT ROWID")
  }

  /// Learns from the platform what the ledger has missed. Call it before the files are read.
  func catchUp() throws {
    try PlatformState.forAll(options.platform.eachRuling) { event in
      try file.run("INSERT OR IGNORE INTO stored_ruling VALUES (?)", event.id.description)
      if let last = try lastEvent(about: event.user), last.id >= event.id { return }
      try remember(event)
      try file.run("DELETE FROM hidden_user WHERE id = ?", event.user.description)
      guard event.type == .suspend, let reason = event.ruling?.reason else { return }
      isEmpty = false
      try file.run("INSERT INTO hidden_user VALUES (?, ?)", event.user.description, Self.column(in: reason))
    }
  }

  // MARK: - What the files say

  func hide(_ user: UserID, by mark: Mark) throws {
    isEmpty = false
    try file.run("INSERT OR REPLACE INTO hidden_user VALUES (?, ?)", user.description, mark.column.key)
    try file.run(
      "INSERT INTO newly_hidden VALUES (?1, ?2) ON CONFLICT DO UPDATE SET weight = max(weight, ?2)", user.description,
      number: mark.weight.rawValue)
    if mark.weight == .hidden { try confirm(user) }
  }

  /// Notes that the user's mark is certain enough to suspend an account that others can see already.
  func confirm(_ user: UserID) throws {
    try file.run("INSERT OR IGNORE INTO certain_user VALUES (?)", user.description)
  }

  /// The column with which an earlier import has hidden the user. Nil if this import marks the user, too.
  func earlierColumn(hiding user: UserID) throws -> String? {
    guard let column = try column(hiding: user), try weight(of: user) == nil else { return nil }
    return column
  }

  func show(_ user: UserID) throws {
    try file.run("DELETE FROM hidden_user WHERE id = ?", user.description)
  }

  func has(_ user: UserID) throws -> Bool { try column(hiding: user) != nil }

  /// The user's weightiest mark in this import.
  func weight(of user: UserID) throws -> Mark.Weight? {
    let number = try file.run("SELECT weight FROM newly_hidden WHERE id = ?", user.description)
    return number.flatMap { Int64($0) }.flatMap(Mark.Weight.init)
  }

  private func column(hiding user: UserID) throws -> String? {
    isEmpty ? nil : try file.run("SELECT cause FROM hidden_user WHERE id = ?", user.description)
  }

  // MARK: - Events

  /// Call it after the last user was confirmed, until it returns none.
  func nextEvents() throws -> [Event] {
    if position == nil { try listCandidates() }
    let next: StaticString = "SELECT id FROM suspension WHERE id > ? AND id NOT IN gone ORDER BY id LIMIT 1"
    var events: [Event] = []
    while events.count < 2000, let name = try file.run(next, position ?? "") {
      position = name
      guard let user = UserID(name), let event = try event(about: user) else { continue }
      if try !file.has("SELECT 1 FROM stored_ruling WHERE id = ?", event.id.description) { events.append(event) }
    }
    return events
  }

  private func listCandidates() throws {
    try file.run("INSERT OR IGNORE INTO suspension SELECT id, '' FROM hidden_user")
    guard file.changes > 0, file.lacksUnnamedPosts else { return }
    // Release 0.3 kept no list of authors. A post's id is its author, a dash and 36 characters.
    try file.run("INSERT OR IGNORE INTO member SELECT substr(id, 1, length(id) - 37) FROM post")
  }

  private func event(about user: UserID) throws -> Event? {
    let last = try lastEvent(about: user)
    guard let column = try column(hiding: user) else {
      return last?.type == .suspend ? try rule(.lift, user, "An export no longer marks this user.", after: last) : last
    }
    guard last?.type != .suspend, try maySuspend(user) else { return last }
    return try rule(.impose, user, "An export marks this user in its column “\(column.prefix(100))”.", after: last)
  }

  /// The column that the reason of a suspension names.
  private static func column(in reason: String) -> String {
    String(reason.drop { $0 != "“" }.dropFirst().prefix { $0 != "”" })
  }

  /// An unknown value or a mistyped option must not take away an account that is in use.
  private func maySuspend(_ user: UserID) throws -> Bool {
    if try file.has("SELECT 1 FROM certain_user WHERE id = ?", user.description) { return true }
    return try !file.has("SELECT 1 FROM member WHERE id = ?", user.description) && !options.platform.isActive(user)
  }

  private func rule(_ kind: Ruling.Kind, _ user: UserID, _ reason: String, after last: Event?) throws -> Event {
    var hash = ContentHash()
    hash.add(user.description.utf8)
    let id = EventID(milliseconds: max(options.now, (last?.id.milliseconds ?? 0) + 1), random: (0, hash.value))
    var event = Event(id: id, Ruling(kind, .user(user), by: Ruling.importer, reason: reason))
    event.isImported = true
    try remember(event)
    return event
  }

  private func lastEvent(about user: UserID) throws -> Event? {
    let stored = try file.run("SELECT event FROM suspension WHERE id = ?", user.description)
    return stored.flatMap { try? Event(json: Array($0.utf8)) }
  }

  private func remember(_ event: Event) throws {
    let text = String(decoding: event.json, as: UTF8.self)
    try file.run("INSERT OR REPLACE INTO suspension VALUES (?, ?)", event.user.description, text)
  }
}
