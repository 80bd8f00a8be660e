import Social

/// Remembers the follows that an export hides, so that an older export cannot accept them.
///
/// The log cannot decide this. A first import writes no event for such a row, and a status code may mean a request,
/// which a newer export must be able to accept.
struct RefusedFollows {
  private let ledger: Ledger
  private let age: ExportAge
  /// Most imports meet none, and then need no look-ups.
  private let isEmpty: Bool
  /// Within one export, a living row for the same follow holds.
  private let ownTimes: Set<Int64>

  init(_ files: [ImportFile], _ ledger: Ledger, _ age: ExportAge) throws {
    self.ledger = ledger
    self.age = age
    isEmpty = try !ledger.file.has("SELECT 1 FROM refused_follow")
    ownTimes = Set(files.filter { $0.hasMarks && $0.types.contains(.follow) }.map(\.firstExported))
  }

  /// Call it for each row. Throws if it would give a private account a follower whom a newer export has refused.
  func examine(_ row: Row, in file: ImportFile) throws {
    guard row.type == .follow, row.mark != nil || !isEmpty, let draft = try? Draft(row, in: file),
      let owner = draft.followed
    else { return }
    let pair = "\(draft.user)\t\(owner)"
    let time: Int64? = try? file.time(of: row)
    guard row.mark == nil else {
      try ledger.file.run(
        "INSERT INTO refused_follow VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET exported = max(exported, ?3)", pair,
        String(time ?? .max), number: file.firstExported)
      return
    }
    // A follow with a later time is a new one.
    let sql: StaticString = "SELECT exported FROM refused_follow WHERE pair = ? AND time >= ? ORDER BY exported DESC"
    guard let other = try ledger.file.run(sql, pair, number: time ?? 0).flatMap({ Int64($0) }),
      !ownTimes.contains(other), try ledger.privateUsers.has(owner), try age.isOlder(file, than: other)
    else { return }
    throw Mistake("a newer file has not accepted this follower of a private account. " + ExportAge.advice)
  }
}
