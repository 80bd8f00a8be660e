import Social

/// Gives ids to posts, comments and shares that have none in the app, and finds them again in later imports.
struct UnnamedPosts {
  private let file: LedgerFile
  /// If the ledger may not know an imported post, any other id than the row's hash would double it.
  private let keepsHashes: Bool

  init(_ file: LedgerFile) throws {
    self.file = file
    keepsHashes = try file.has("SELECT 1 FROM fact WHERE text = 'lacks unnamed'")
  }

  /// The row's post from an earlier import. `hashed` is the id that follows from its content and time.
  func find(_ hashed: EventID, _ row: Row) throws -> PostID? {
    try post(hashed.description) ?? post(Self.writtenKey(hashed, row))
  }

  /// Posts with the same time get ascending ids, and so keep the order of the file.
  func findOrAdd(_ hashed: PostID, _ row: Row) throws -> PostID {
    if let known = try find(hashed.id, row) { return known }
    let time = hashed.id.milliseconds
    var new = hashed
    if !keepsHashes, let last = try post("\(time)")?.id.bits {
      let step = 1 + hashed.id.bits.low & 0xff_ffff
      new = PostID(author: hashed.author, id: EventID(milliseconds: time, random: (last.high, last.low &+ step)))
    }
    for key in [hashed.id.description, Self.writtenKey(hashed.id, row), "\(time)"] {
      try file.run("INSERT OR REPLACE INTO unnamed VALUES (?, ?)", key, new.description)
    }
    return new
  }

  /// The time as it is written, and the content. It is the same in every time zone.
  private static func writtenKey(_ hashed: EventID, _ row: Row) -> String {
    "\(row.writtenTime ?? "") \(String(hashed.bits.low, radix: 36))"
  }

  private func post(_ key: String) throws -> PostID? {
    try file.run("SELECT id FROM unnamed WHERE key = ?", key).flatMap { PostID($0) }
  }
}
