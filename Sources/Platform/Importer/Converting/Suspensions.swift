import Database
import Primitives
import Social

/// Suspends the imported users whom a newer export marks as private or banned, and lifts that when one no longer does.
///
/// The ledger keeps each user's last event, and every import repeats it. So an interrupted import loses none, and what a
/// moderator has decided since stays, because it is newer.
final class Suspensions {
  /// The `user_id` of these decisions.
  private static let moderator = UserID("streamsocial import") ?? .nobody

  private let ledger: Ledger
  private let now: Int64
  /// The last user whose event was returned. Nil before the first call of `next`.
  private var position: String?

  init(_ ledger: Ledger, now: Int64) throws {
    (self.ledger, self.now) = (ledger, now)
    try ledger.file.run("CREATE TEMP TABLE marked_user(id TEXT PRIMARY KEY) WITHOUT ROWID")
  }

  func note(_ user: UserID) throws {
    try ledger.file.run("INSERT OR IGNORE INTO marked_user VALUES (?)", user.description)
  }

  /// Call it after the last row was noted, until it returns none.
  func next() throws -> [Event] {
    if position == nil, try ledger.file.has("SELECT 1 FROM marked_user") {
      // Nothing has to be hidden of users who were always left out. A post's id is its author, a dash and 36 characters.
      try ledger.file.run(
        """
        INSERT OR IGNORE INTO suspension SELECT id, '' FROM (SELECT id FROM member
          UNION ALL SELECT substr(id, 1, length(id) - 37) FROM post UNION ALL SELECT substr(id, 1, length(id) - 37) FROM unnamed)
        WHERE id IN marked_user
        """)
    }
    var events: [Event] = []
    while events.count < 2000,
      let name = try ledger.file.run("SELECT id FROM suspension WHERE id > ? ORDER BY id LIMIT 1", position ?? "")
    {
      position = name
      if let user = UserID(name), let event = try event(about: user) { events.append(event) }
    }
    return events
  }

  private func event(about user: UserID) throws -> Event? {
    let stored = try ledger.file.run("SELECT event FROM suspension WHERE id = ?", user.description) ?? ""
    let last = try? Event(json: Array(stored.utf8))
    let column = try ledger.column(hiding: user)
    let isMarked = try ledger.file.has("SELECT 1 FROM marked_user WHERE id = ?", user.description)
    guard last?.type == .suspend ? column == nil : isMarked else { return last }
    let reason =
      isMarked
      ? "An export marks this user in its column “\((column ?? "").prefix(100))”."
      : "An export no longer marks this user."
    var hash = ContentHash()
    hash.add(user.description.utf8)
    let id = EventID(milliseconds: max(now, (last?.id.milliseconds ?? 0) + 1), random: (0, hash.value))
    var event = Event(id: id, Ruling(isMarked ? .impose : .lift, .user(user), by: Self.moderator, reason: reason))
    event.isImported = true
    try ledger.file.run(
      "INSERT OR REPLACE INTO suspension VALUES (?, ?)", user.description, String(decoding: event.json, as: UTF8.self))
    return event
  }
}
