import Database
import Social

/// The followers of private accounts whom an earlier import has accepted, and whose row is missing or filtered out now.
final class MissingFollowers {
  private let ledger: Ledger
  private var file: LedgerFile { ledger.file }
  /// The place of the first such row that a filter hides.
  private var firstFiltered: Question?
  private(set) var isEmpty = true
  private(set) var notes: [String] = []

  init(_ ledger: Ledger) throws {
    self.ledger = ledger
    try ledger.file.run(
      """
      CREATE TEMP TABLE missing_follower(owner TEXT, guest TEXT, time INTEGER, is_filtered DEFAULT 0,
        PRIMARY KEY (owner, guest)) WITHOUT ROWID
      """)
  }

  /// Begins with all imported followers of the accounts that the files call private. Those whom the owner has accepted
  /// on the platform are in no export.
  func load(from platform: PlatformState) throws {
    guard ledger.accounts.ofAnybody.contains(.isPrivate) else { return }
    try PlatformState.forAll(platform.eachAcceptance) { acceptance in
      let owner = acceptance.user
      let time = acceptance.id.milliseconds
      guard let guest = acceptance.other, try ledger.accounts.standing(of: owner).contains(.isPrivate),
        try !ledger.accounts.standing(of: guest).contains(.isGone),
        time == 0 || Draft.id(ofFollowBy: guest, of: owner, at: time).bits.low == acceptance.id.bits.low
      else { return }
      isEmpty = false
      let sql: StaticString = "INSERT OR IGNORE INTO missing_follower(owner, guest, time) VALUES (?, ?, ?)"
      try file.run(sql, owner.description, guest.description, number: time)
    }
  }

  func note(_ row: Row, of guest: UserID, following owner: UserID, in source: ImportFile) throws {
    guard !isEmpty else { return }
    guard let column = row.hiddenBy else {
      try file.run("DELETE FROM missing_follower WHERE owner = ? AND guest = ?", owner.description, guest.description)
      return
    }
    let sql: StaticString = "UPDATE missing_follower SET is_filtered = 1 WHERE owner = ? AND guest = ?"
    try file.run(sql, owner.description, guest.description)
    if file.changes > 0, firstFiltered == nil {
      firstFiltered = Question(source.name, line: row.line, column: column.name, "")
    }
  }

  /// Call it after the last row. Without `undone`, the followers stay.
  func finish(removing undone: UndoneBonds?) throws -> [Question] {
    if let undone {
      try remove(through: undone)
      return []
    }
    let filtered = try file.integer("SELECT count(*) FROM missing_follower WHERE is_filtered") ?? 0
    if filtered > 0, var question = firstFiltered {
      question.text = "it hides accepted followers of private accounts: \(filtered)"
      question.answers = [.init("remove-missing-followers", if: "your app has removed them")]
      return [question]
    }
    if let missing = try file.integer("SELECT count(*) FROM missing_follower"), missing > 0 {
      notes.append(
        "Imported followers of private accounts whom the files no longer have: \(missing). They keep reading. "
          + "To remove them, add --remove-missing-followers")
    }
    return []
  }

  private func remove(through undone: UndoneBonds) throws {
    let missing = try file.statement("SELECT owner, guest, time FROM missing_follower")
    defer { missing.reset() }
    while try missing.step() {
      guard let owner = UserID(missing.text(0)), let guest = UserID(missing.text(1)) else { continue }
      let follow = Draft.id(ofFollowBy: guest, of: owner, at: missing.integer(2))
      try undone.add(.unfollow(owner), by: guest, undoing: follow)
    }
  }
}
