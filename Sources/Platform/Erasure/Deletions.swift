import Database
import Language
import Primitives
import Sinks
import Social

/// What the users have deleted or replaced, from the records of `user-actions`. It is in a temporary file, so the memory
/// does not grow with the log.
///
/// It knows only what every sink accepts. An invalid deletion, or one with an id that was used before, deletes nothing.
package final class Deletions {
  /// The newest value of a field.
  struct Version {
    var stamp: Int64
    var offset: Int64
    var event: EventID?
    /// The keys of a text's mentions.
    var mentions: [Substring]
  }

  private let file: Scratch
  private let counts: PartitionCounts
  private var clock = LogClock(milliseconds: 0)
  private var prunedAt: Int64 = 0
  private var (hasAccounts, hasPosts, hasVersions) = (false, false, false)

  /// Sinks remember ids for less.
  private static let memory = 2 * CommonLimits.memory

  package init(counts: PartitionCounts) throws {
    self.counts = counts
    file = try Scratch(tables: [
      "seen(id PRIMARY KEY, type)", "repeated(user, offset, PRIMARY KEY (user, offset))", "account(user PRIMARY KEY, offset)",
      "post(id PRIMARY KEY)", "unshared(user, post, stamp, offset, PRIMARY KEY (user, post))",
      "version(subject, field, stamp, offset, event, mentions, live, PRIMARY KEY (subject, field, live))",
    ])
  }

  var isEmpty: Bool { !hasAccounts && !hasPosts && !hasVersions }

  /// The record as the sinks see it.
  func check(_ record: StoredRecord, of partition: PartitionName) -> RecordCheck.Content {
    RecordCheck.content(of: record.forSinks, in: partition, counts)
  }

  /// Call it before the first record of each partition.
  func beginPartition() throws {
    (clock, prunedAt) = (LogClock(milliseconds: 0), 0)
    try file.run("DELETE FROM seen")
  }

  /// Takes the next record of a partition of `user-actions`. Returns its event, if it is valid.
  @discardableResult
  package func note(_ record: StoredRecord, of partition: PartitionName) throws -> Event? {
    let arrival = LogClock.possible(record.timestamp)
    try forgetOldIDs(at: arrival)
    let content = check(record, of: partition)
    if case .stub(let event?) = content { _ = try isFirst(event, at: record.offset) }
    guard case .event(let event) = content else {
      if flaw("an invalid deletion erases"), let event = try? Event(json: record.value ?? []) {
        try note(event, at: record.offset, stamp: arrival)
      }
      return nil
    }
    if try event.isImported || isFirst(event, at: record.offset) {
      let stamp = flaw("a late edit erases a newer one") ? arrival : event.stamp(arrival: arrival)
      try note(event, at: record.offset, stamp: stamp)
    }
    return event
  }

  private func note(_ event: Event, at offset: Int64, stamp: Int64) throws {
    switch event.removal {
    case .user(let user):
      hasAccounts = true
      try file.run("INSERT OR IGNORE INTO account VALUES (?, ?)", user, offset)
    case .post(let post):
      hasPosts = true
      try file.run("INSERT OR IGNORE INTO post VALUES (?)", post)
    case nil: break
    }
    if case .unshare(let post) = event.action {
      hasPosts = true
      try file.run(
        "INSERT INTO unshared VALUES (?, ?, ?3, ?4) ON CONFLICT DO UPDATE SET stamp = ?3, offset = ?4 WHERE stamp <= ?3",
        event.user, post, stamp, offset)
    }
    guard event.type == .edit || event.type == .profile, let subject = Revision.subject(of: event) else { return }
    let mentions = Blanking.mentions(in: event.writing?.text ?? "").map(\.key).joined(separator: "\n")
    for field in event.replaceableFields {
      hasVersions = true
      for live in event.isImported || event.type == .profile ? [0] : [0, 1] {
        try file.run(
          """
          INSERT INTO version VALUES (?, ?, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO UPDATE
          SET stamp = ?3, offset = ?4, event = ?5, mentions = ?6 WHERE stamp <= ?3
          """, subject, field.rawValue, stamp, offset, event.id, mentions, live)
      }
    }
  }

  /// Each sink remembers only the ids of the types that it uses. So all of them ignore an event only if its id came
  /// with the same type before.
  private func isFirst(_ event: Event, at offset: Int64) throws -> Bool {
    try file.run("INSERT OR IGNORE INTO seen VALUES (?, ?)", event.id, event.type.rawValue)
    if file.hasChanged || flaw("a repeated id erases") { return true }
    if try file.row("SELECT type FROM seen WHERE id = ?", event.id, read: { $0.text(0) }) == event.type.rawValue {
      try file.run("INSERT OR IGNORE INTO repeated VALUES (?, ?)", event.user, offset)
    }
    return false
  }

  private func forgetOldIDs(at arrival: Int64) throws {
    clock.see(arrival)
    guard clock.milliseconds > prunedAt + 3_600_000 else { return }
    prunedAt = clock.milliseconds
    try file.run("DELETE FROM seen WHERE id < ?", EventID(atLeast: prunedAt - Self.memory))
  }

  // MARK: - Look-ups

  /// The offset of the account's deletion. Nil if it lives.
  func end(of user: UserID) throws -> Int64? {
    hasAccounts ? try file.row("SELECT offset FROM account WHERE user = ?", user) { $0.integer(0) } : nil
  }

  func isDeleted(_ post: PostID) throws -> Bool {
    try hasPosts && file.row("SELECT 1 FROM post WHERE id = ?", post) { _ in true } != nil
  }

  /// The stamp and the offset of the newest `unshare`.
  func end(ofSharing post: PostID, by user: UserID) throws -> (Int64, Int64)? {
    try file.row("SELECT stamp, offset FROM unshared WHERE user = ? AND post = ?", user, post) { ($0.integer(0), $0.integer(1)) }
  }

  /// Whether all sinks ignore the event, because it is a second copy.
  func isRepeated(by user: UserID, at offset: Int64) throws -> Bool {
    try file.row("SELECT 1 FROM repeated WHERE user = ? AND offset = ?", user, offset) { _ in true } != nil
  }

  /// Nil if no edit or profile has set the field. `isLive` leaves out imported edits.
  func newest(_ field: EventField, of subject: Bond.Target, isLive: Bool = false) throws -> Version? {
    guard hasVersions else { return nil }
    return try file.row(
      "SELECT stamp, offset, event, mentions FROM version WHERE subject = ? AND field = ? AND live = ?", subject, field.rawValue, isLive ? 1 : 0
    ) { Version(stamp: $0.integer(0), offset: $0.integer(1), event: $0.eventID(2), mentions: $0.text(3).split(separator: "\n")) }
  }
}

extension Event {
  /// Its fields whose values a newer event replaces. Old handles stay, because old mentions are found by them.
  var replaceableFields: [EventField] {
    if case .profile(let parts) = action { return parts.keys.filter { $0 != .handle }.map(\.field) }
    return writing == nil ? [] : attachments == nil ? [.text] : [.text, .attachments]
  }
}
