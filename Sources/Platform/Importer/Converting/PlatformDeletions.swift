import Social

/// The accounts and posts that were deleted on the platform. They are in temporary tables of the ledger's file.
struct PlatformDeletions {
  private let file: LedgerFile
  /// Most imports meet none, and then need no look-ups.
  private var (hasAccounts, hasPosts) = (false, false)

  /// `each` calls its argument with every deletion.
  init(_ file: LedgerFile, each: ((Bond.Target) -> Void) throws -> Void) throws {
    self.file = file
    try PlatformState.forAll(each) { target in
      switch target {
      case .user(let user): try file.run("INSERT OR IGNORE INTO gone VALUES (?)", user.description)
      case .post(let post): try file.run("INSERT OR IGNORE INTO gone_post VALUES (?)", post.description)
      }
    }
    hasAccounts = try file.has("SELECT 1 FROM gone")
    hasPosts = try file.has("SELECT 1 FROM gone_post")
  }

  func has(_ user: UserID) throws -> Bool {
    try hasAccounts && file.has("SELECT 1 FROM gone WHERE id = ?", user.description)
  }

  /// Whether the consumers would ignore the event, and erasure would have to remove it from the log again.
  func outdate(_ event: Event) throws -> Bool {
    guard event.removal == nil else { return false }
    if try has(event.user) { return true }
    guard hasPosts, let post = event.type == .share ? event.postID : event.writing?.post else { return false }
    return try file.has("SELECT 1 FROM gone_post WHERE id = ?", post.description)
  }
}
