import Social

/// What an import knows beside the row at hand: from earlier imports, from the platform, and from its other rows. All
/// is on disk, so the memory does not grow with the import.
final class Ledger {
  struct LastImport {
    /// The time of its export, or else its own. Unix milliseconds.
    let asOf: Int64
    /// A hash of its files and options.
    let digest: String
    /// False if it was interrupted.
    let isStored: Bool
  }

  let file: LedgerFile
  let accounts: Accounts
  let restrictions: Restrictions
  let handles: Handles
  let posts: KnownPosts
  let last: LastImport?
  /// Whether the platform has an import that the file does not know.
  let isLost: Bool

  init(_ file: LedgerFile, _ options: ImportOptions) throws {
    let platform = options.platform
    let last = try file.run("SELECT digest FROM last_import").map { digest in
      LastImport(
        asOf: try file.integer("SELECT as_of FROM last_import") ?? 0, digest: digest,
        isStored: try file.has("SELECT 1 FROM last_import WHERE is_stored"))
    }
    let accounts = try Accounts(file)
    let posts = try KnownPosts(file)
    var hasImportedPosts = false
    if last == nil {
      try PlatformState.forAll(platform.eachImportedPost) { post in
        hasImportedPosts = true
        try accounts.noteMember(post.author)
      }
    }
    try PlatformState.forAll(platform.eachDeletion) { target in
      switch target {
      case .user(let user): try accounts.add(.isGone, to: user)
      case .post(let post): try posts.noteGone(post)
      }
    }
    let restrictions = try Restrictions(file, accounts, options)
    self.file = file
    self.last = last
    self.accounts = accounts
    self.posts = posts
    self.restrictions = restrictions
    handles = try Handles(file, accounts)
    isLost = last == nil && (hasImportedPosts || restrictions.wereImported)
  }

  var isRepeated: Bool { last != nil || isLost }

  func begin(asOf: Int64, digest: String) throws {
    try file.run("DELETE FROM last_import")
    try file.run("INSERT INTO last_import(digest, as_of, is_stored) VALUES (?, ?, 0)", digest, number: asOf)
  }

  /// Whether the event's account or post was deleted on the platform. The consumers would ignore it, and erasure would
  /// have to remove it from the log again.
  func isOutdated(_ event: Event) throws -> Bool {
    if accounts.ofAnybody.contains(.isGone), try accounts.standing(of: event.user).contains(.isGone) { return true }
    let post = event.type == .share ? event.postID : event.writing?.post ?? event.removal?.post
    return try post.map(posts.isGone) ?? false
  }
}
