import Database
import Language
import Primitives
import Sinks
import Social

/// What users have deleted or replaced, and what moderators have taken down for good, from the records of
/// `user-actions`. It is in a temporary file, so the memory does not grow with the log.
///
/// It knows only what every sink accepts. An invalid deletion, or one with an id that was used before, deletes nothing.
package final class Deletions {
  /// An action's place among the actions of its user. The newer stamp wins, and with equal stamps the later record.
  struct Rank: Comparable {
    var stamp: Int64
    var offset: Int64

    static func < (a: Rank, b: Rank) -> Bool { (a.stamp, a.offset) < (b.stamp, b.offset) }
  }

  /// The newest value of a field.
  struct Version {
    var rank: Rank
    var event: EventID?
    /// The keys of a text's mentions.
    var mentions: [Substring]
  }

  /// The events among which a version is the newest.
  enum Scope: Int {
    case all
    case withoutImports
  }

  private static let tables = [
    // The ids of the present partition's recent events.
    "seen(id PRIMARY KEY, type)",
    // The second copies of events.
    "repeated(user, offset, PRIMARY KEY (user, offset))",
    "deleted_account(user PRIMARY KEY, offset)",
    "deleted_post(id PRIMARY KEY)",
    // Those of the deleted posts that a moderator has taken down for good.
    "final_takedown(id PRIMARY KEY)",
    "unshared(user, post, stamp, offset, PRIMARY KEY (user, post))",
    "version(subject, field, stamp, offset, event, mentions, scope, PRIMARY KEY (subject, field, scope))",
  ]
  /// How long it remembers ids. That is longer than any sink does.
  private static let memoryMilliseconds = 2 * CommonLimits.memory

  private let file: Scratch
  private let counts: PartitionCounts
  private var clock = LogClock(milliseconds: 0)
  private var prunedAt: Int64 = 0
  // These spare the look-ups in empty tables.
  private var hasAccounts = false
  private var hasPosts = false
  private var hasVersions = false
  private var hasEvidence = false

  package init(counts: PartitionCounts) throws {
    self.counts = counts
    file = try Scratch(tables: Self.tables)
  }

  /// Whether no record can have anything to erase.
  var isEmpty: Bool { !hasAccounts && !hasPosts && !hasVersions && !hasEvidence }

  /// The record as the sinks see it.
  func check(_ record: StoredRecord, of partition: PartitionName) -> RecordCheck.Content {
    RecordCheck.content(of: record.forSinks, in: partition, counts)
  }

  // MARK: - Reading the log

  /// Call it before the first record of each partition.
  func beginPartition() throws {
    clock = LogClock(milliseconds: 0)
    prunedAt = 0
    try file.run("DELETE FROM seen")
  }

  /// Takes the next record of a partition of `user-actions`. Returns its event, if it is valid.
  @discardableResult
  package func note(_ record: StoredRecord, of partition: PartitionName) throws -> Event? {
    try forgetOldIDs(at: record.arrival)
    switch check(record, of: partition) {
    case .event(let event):
      if event.evidence != nil { hasEvidence = true }
      if try event.isImported || claimID(of: event, at: record.offset) { try noteEffects(of: event, in: record) }
      return event
    case .stub(let event):
      if let event { try claimID(of: event, at: record.offset) }
      return nil
    case .aside, .unknown:
      if flaw("an invalid deletion erases") { try? noteEffects(of: Event(json: record.value ?? []), in: record) }
      return nil
    }
  }

  private func noteEffects(of event: Event, in record: StoredRecord) throws {
    var rank = record.rank(of: event)
    if flaw("a late edit erases a newer one") { rank.stamp = record.arrival }
    switch event.removal {
    case .user(let user):
      hasAccounts = true
      try file.run("INSERT OR IGNORE INTO deleted_account VALUES (?, ?)", user, record.offset)
    case .post(let post):
      hasPosts = true
      try file.run("INSERT OR IGNORE INTO deleted_post VALUES (?)", post)
      if event.ruling != nil { try file.run("INSERT OR IGNORE INTO final_takedown VALUES (?)", post) }
    case nil: break
    }
    if case .unshare(let post) = event.action {
      hasPosts = true
      try file.run(
        "INSERT INTO unshared VALUES (?, ?, ?3, ?4) ON CONFLICT DO UPDATE SET stamp = ?3, offset = ?4 WHERE stamp <= ?3",
        event.user, post, rank.stamp, rank.offset)
    }
    if event.type == .edit || event.type == .profile { try noteVersions(in: event, rank) }
  }

  private func noteVersions(in event: Event, _ rank: Rank) throws {
    guard let subject = Revision.subject(of: event) else { return }
    let mentions = Blanking.notifyingMentions(in: event.writing?.text ?? "").map(\.key).joined(separator: "\n")
    let scopes: [Scope] = event.type == .edit && !event.isImported ? [.all, .withoutImports] : [.all]
    for field in event.replaceableFields {
      hasVersions = true
      for scope in scopes {
        try file.run(
          """
          INSERT INTO version VALUES (?, ?, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO UPDATE
          SET stamp = ?3, offset = ?4, event = ?5, mentions = ?6 WHERE stamp <= ?3
          """, subject, field.rawValue, rank.stamp, rank.offset, event.id, mentions, scope.rawValue)
      }
    }
  }

  /// Remembers an event's id. Returns false if an earlier event had it.
  @discardableResult
  private func claimID(of event: Event, at offset: Int64) throws -> Bool {
    if flaw("a repeated id erases") { return true }
    try file.run("INSERT OR IGNORE INTO seen VALUES (?, ?)", event.id, event.type.rawValue)
    if file.hasChanged { return true }
    // Each sink remembers only the ids of the types that it uses. So all of them ignore this event only if the earlier
    // one had the same type.
    let earlierType = try file.row("SELECT type FROM seen WHERE id = ?", event.id) { $0.text(0) }
    if earlierType == event.type.rawValue {
      try file.run("INSERT OR IGNORE INTO repeated VALUES (?, ?)", event.user, offset)
    }
    return false
  }

  private func forgetOldIDs(at arrival: Int64) throws {
    clock.see(arrival)
    guard clock.milliseconds > prunedAt + 3_600_000 else { return }
    prunedAt = clock.milliseconds
    try file.run("DELETE FROM seen WHERE id < ?", EventID(atLeast: prunedAt - Self.memoryMilliseconds))
  }

  // MARK: - Look-ups

  /// The offset at which a user has deleted the account. Nil if it lives.
  func deletionOffset(of user: UserID) throws -> Int64? {
    guard hasAccounts else { return nil }
    return try file.row("SELECT offset FROM deleted_account WHERE user = ?", user) { $0.integer(0) }
  }

  func isDeleted(_ post: PostID) throws -> Bool {
    try hasPosts && file.row("SELECT 1 FROM deleted_post WHERE id = ?", post) { _ in true } != nil
  }

  func hasFinalTakedown(_ post: PostID) throws -> Bool {
    try hasPosts && file.row("SELECT 1 FROM final_takedown WHERE id = ?", post) { _ in true } != nil
  }

  /// The rank of a user's newest `unshare` of a post. Nil if there is none.
  func newestUnshare(of post: PostID, by user: UserID) throws -> Rank? {
    try file.row("SELECT stamp, offset FROM unshared WHERE user = ? AND post = ?", user, post) {
      Rank(stamp: $0.integer(0), offset: $0.integer(1))
    }
  }

  /// Whether all sinks ignore a user's event, because it is a second copy.
  func isRepeated(by user: UserID, at offset: Int64) throws -> Bool {
    try file.row("SELECT 1 FROM repeated WHERE user = ? AND offset = ?", user, offset) { _ in true } != nil
  }

  /// The newest value of a field of a post or a profile. Nil if no `edit` or `profile` has set it.
  func newest(_ field: EventField, of subject: Bond.Target, in scope: Scope) throws -> Version? {
    guard hasVersions else { return nil }
    return try file.row(
      "SELECT stamp, offset, event, mentions FROM version WHERE subject = ? AND field = ? AND scope = ?",
      subject, field.rawValue, scope.rawValue
    ) { row in
      let rank = Rank(stamp: row.integer(0), offset: row.integer(1))
      return Version(rank: rank, event: row.eventID(2), mentions: row.text(3).split(separator: "\n"))
    }
  }
}

extension StoredRecord {
  /// Its timestamp, as the sinks read it.
  var arrival: Int64 { LogClock.possible(timestamp) }

  /// The rank of the event in this record.
  func rank(of event: Event) -> Deletions.Rank { Deletions.Rank(stamp: event.stamp(arrival: arrival), offset: offset) }
}

extension Event {
  /// The fields whose values a newer event replaces. Old handles stay, because old mentions are found by them.
  var replaceableFields: [EventField] {
    if case .profile(let parts) = action { return parts.keys.filter { $0 != .handle }.map(\.field) }
    guard writing != nil else { return [] }
    return attachments == nil ? [.text] : [.text, .attachments]
  }
}
