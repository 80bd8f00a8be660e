import Social

/// Decides whether a file is older than the one from which a post, a user or a follow has its state.
///
/// Copying renews a file's modification time. So that decides only if the files are no copy of an earlier import, and
/// the times in their rows do not contradict it.
final class ExportAge {
  static let advice: String = "If this is the newest export, add --allow-outdated"
  /// Without the ledger of earlier imports, only a file that is younger than this passes for the newest export.
  private static let freshMilliseconds: Int64 = 3_600_000

  private let ledger: Ledger
  private var store: LedgerFile { ledger.file }
  private let options: ImportOptions
  private let lacksHistory: Bool
  /// When an import has last unsuspended each user.
  private let reactivations: [UserID: Int64]
  /// Whether all files were imported before.
  private let isCopy: Bool
  private var verdicts: [ObjectIdentifier: [Int64: Bool]] = [:]
  private let compareRows: () throws -> RowRecency
  /// Most imports change nothing, and never need it.
  private lazy var recency: Result<RowRecency, any Error> = Result(catching: compareRows)

  init(_ files: [ImportFile], _ ledger: Ledger, _ options: ImportOptions) throws {
    compareRows = { try RowRecency(of: files, ledger, now: options.now) }
    self.ledger = ledger
    self.options = options
    lacksHistory = try ledger.knows("inherited")
    var times: [UserID: Int64] = [:]
    options.platform.eachRuling { event in
      if event.type == .unsuspend { times[event.user] = max(times[event.user] ?? 0, event.id.milliseconds) }
    }
    reactivations = times
    let sql: StaticString = "SELECT exported FROM export_file WHERE hash = ? AND types = ? ORDER BY exported DESC"
    let originals: [Int64] = try files.compactMap { file in
      try ledger.file.run(sql, String(file.digest.hash), Self.types(of: file)).flatMap { Int64($0) }
    }
    // One table may return to an earlier state, but hardly all of them.
    isCopy = originals.count == files.count && !options.allowsOutdated
    if isCopy {
      for (file, time) in zip(files, originals) { file.firstExported = time }
    } else {
      try files.forEach(remember)
    }
  }

  private func remember(_ file: ImportFile) throws {
    let insert = try store.statement("INSERT OR REPLACE INTO export_file VALUES (?, ?, ?, nullif(?, 0))")
    insert.bind(1, String(file.digest.hash))
    insert.bind(2, Self.types(of: file))
    insert.bind(3, file.exported)
    insert.bind(4, file.lastChange ?? 0)
    try insert.run()
  }

  private static func types(of file: ImportFile) -> String {
    file.types.map(\.rawValue).sorted().joined(separator: ",")
  }

  /// `other` is the `firstExported` of an imported file.
  func isOlder(_ file: ImportFile, than other: Int64) throws -> Bool {
    guard !options.allowsOutdated else { return false }
    if other > file.exported, !isCopy {
      // Its modification time may be wrong, so `touch` must be able to correct it.
      try store.run(
        "DELETE FROM export_file WHERE hash = ? AND exported = ?", String(file.digest.hash), number: file.exported)
    }
    return try other > file.firstExported || hasOlderRows(file, than: other)
  }

  func hasOlderRows(_ file: ImportFile, than other: Int64) throws -> Bool {
    if let known = verdicts[ObjectIdentifier(file)]?[other] { return known }
    let verdict = try !options.allowsOutdated && endsEarlier(file, than: other)
    verdicts[ObjectIdentifier(file), default: [:]][other] = verdict
    return verdict
  }

  private func endsEarlier(_ file: ImportFile, than other: Int64) throws -> Bool {
    let rows = try recency.get()
    let changed: StaticString = "SELECT changed FROM export_file WHERE types = ? AND exported = ? ORDER BY changed DESC"
    if let own = file.lastChange,
      let theirs = try store.run(changed, Self.types(of: file), number: other).flatMap({ Int64($0) }), own != theirs
    {
      return rows.newest < theirs && (file.types == [.follow] ? !options.allowsPartial : rows.isSnapshot)
    }
    guard rows.endsEarlier else { return false }
    // Later rows from a third file say nothing: it may be another part of the export, or have another source.
    let later: StaticString = """
      SELECT 1 FROM content WHERE substr(id, -36) >= ?1 AND exported = ?2
      UNION ALL SELECT 1 FROM profile_content WHERE substr(row, instr(row, char(9)) + 1, 36) >= ?1 AND exported = ?2
      """
    return try file.types == [.follow] || store.has(later, RowRecency.firstID(after: rows.newest), number: other)
  }

  func mayBeOutdated(_ file: ImportFile, hiding post: PostID, isShare: Bool, by mark: Mark) throws -> Bool {
    let deleted: StaticString = "SELECT 1 WHERE ?1 IN deleted OR ?1 IN gone_post"
    guard !options.allowsOutdated, try !store.has(deleted, post.description) else { return false }
    // Most imports never need this index.
    try store.run("CREATE INDEX IF NOT EXISTS content_id ON content(id)")
    let published = try store.run("SELECT exported FROM content WHERE id = ?", post.description).flatMap { Int64($0) }
    if let published { return try isOlder(file, than: published) }
    // The ledger has no content of shares. Of other posts it lacks it if it is new, or an old copy.
    return try !isShare && (!isFresh(file) || mark.isPending) || recency.get().endsEarlier
  }

  func mayBeOutdated(_ file: ImportFile, deleting user: UserID) throws -> Bool {
    guard !options.allowsOutdated, try !store.has("SELECT 1 FROM gone WHERE id = ?", user.description) else {
      return false
    }
    let sql: StaticString = """
      SELECT exported FROM profile_content WHERE row > ?1 || char(9) AND row < ?1 || char(10) ORDER BY exported DESC
      """
    let listed = try store.run(sql, user.description).flatMap { Int64($0) }
    if let listed { return try isOlder(file, than: listed) }
    if reactivations[user, default: .min] > file.firstExported || lacksHistory && !isFresh(file) { return true }
    return try recency.get().endsEarlier
  }

  /// Whether a file with later rows has kept the post out.
  func isOutdated(_ file: ImportFile, publishing appID: String, _ kind: Ledger.Kind) throws -> Bool {
    try ledger.markTime(excluding: appID, kind).map { try hasOlderRows(file, than: $0) } ?? false
  }

  /// The times of the imported users files that have later rows than this export. Call it before the conversion.
  func timesOfNewerUsers(than files: [ImportFile]) throws -> [Int64] {
    let list = try store.run("SELECT group_concat(DISTINCT exported) FROM profile_content") ?? ""
    return try list.split(separator: ",").compactMap { Int64($0) }.filter { time in
      try files.contains { try $0.types.contains(.profile) && hasOlderRows($0, than: time) }
    }
  }

  private func isFresh(_ file: ImportFile) -> Bool { file.firstExported > options.now - Self.freshMilliseconds }
}
