import Social

/// Decides whether a file that hides a post or a user may be older than the one that has published them. Drafts get
/// published and accounts get reactivated, and a deletion cannot be undone.
final class ExportAge {
  /// Without the ledger of earlier imports, only a file that is younger than this passes for the newest export.
  private static let freshMilliseconds: Int64 = 3_600_000

  private let store: LedgerFile
  private let options: ImportOptions
  private let lacksHistory: Bool
  /// When an import has last unsuspended each user.
  private let reactivations: [UserID: Int64]
  private let compareRows: () throws -> RowRecency
  /// Most imports delete nothing, and never need it.
  private lazy var recency: Result<RowRecency, any Error> = Result(catching: compareRows)

  init(_ files: [ImportFile], _ ledger: Ledger, _ options: ImportOptions) throws {
    compareRows = { try RowRecency(of: files, ledger, now: options.now) }
    store = ledger.file
    self.options = options
    lacksHistory = try ledger.knows("inherited")
    var times: [UserID: Int64] = [:]
    options.platform.eachRuling { event in
      if event.type == .unsuspend { times[event.user] = max(times[event.user] ?? 0, event.id.milliseconds) }
    }
    reactivations = times
  }

  func mayBeOutdated(_ file: ImportFile, hiding post: PostID, isShare: Bool, by mark: Mark) throws -> Bool {
    let deleted: StaticString = "SELECT 1 WHERE ?1 IN deleted OR ?1 IN gone_post"
    guard !options.allowsDeleting, try !store.has(deleted, post.description) else { return false }
    if try rowsMayBeOlder(needsProof: mark.isPending) { return true }
    // Most imports never need this index.
    try store.run("CREATE INDEX IF NOT EXISTS content_id ON content(id)")
    let published = try store.run("SELECT exported FROM content WHERE id = ?", post.description).flatMap { Int64($0) }
    if let published { return published > file.exported }
    // The ledger has no content of shares. Of other posts it lacks it if it is new, or an old copy.
    return !isShare && (!isFresh(file) || mark.isPending)
  }

  func mayBeOutdated(_ file: ImportFile, deleting user: UserID) throws -> Bool {
    guard !options.allowsDeleting, try !store.has("SELECT 1 FROM gone WHERE id = ?", user.description) else {
      return false
    }
    if try rowsMayBeOlder(needsProof: reactivations[user] != nil) { return true }
    let sql: StaticString = """
      SELECT exported FROM profile_content WHERE row > ?1 || char(9) AND row < ?1 || char(10) ORDER BY exported DESC
      """
    if let listed = try store.run(sql, user.description).flatMap({ Int64($0) }) { return listed > file.exported }
    return reactivations[user, default: .min] > file.exported || lacksHistory && !isFresh(file)
  }

  /// `needsProof`: the row shows a state that usually comes first, such as a draft.
  private func rowsMayBeOlder(needsProof: Bool) throws -> Bool {
    try needsProof ? recency.get() != .newer : recency.get() == .older
  }

  private func isFresh(_ file: ImportFile) -> Bool { file.exported > options.now - Self.freshMilliseconds }
}
