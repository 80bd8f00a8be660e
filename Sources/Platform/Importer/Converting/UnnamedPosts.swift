import Primitives
import Social

/// Gives ids to posts, comments and shares that have none in the app, and finds them again in later imports.
struct UnnamedPosts {
  let file: LedgerFile

  /// The row's post from an earlier import. `hashed` is the id that follows from its content and time.
  func find(_ hashed: EventID, _ row: Row) throws -> PostID? {
    try post(hashed.description) ?? post(Self.writtenKey(hashed, row))
  }

  /// Notes a post of which the ledger does not know the app's id.
  func add(_ post: PostID) throws {
    try file.run("INSERT OR IGNORE INTO unnamed VALUES (?, ?)", post.description, post.description)
  }

  /// Whether `add` has noted it.
  func has(_ post: PostID) throws -> Bool { try self.post(post.description) != nil }

  /// For a row that is new: a known post of the same user at the same time of day, which it may be an edit of.
  func rival(of hashed: PostID, _ row: Row) throws -> PostID? {
    guard hashed.id.milliseconds % 86_400_000 != 0, Draft.time(of: row)?.count(where: \.isNumber) ?? 0 > 8,
      let last = try post("\(hashed.id.milliseconds)"), last.author == hashed.author
    else { return nil }
    return try find(hashed.id, row) == nil ? last : nil
  }

  /// Posts with the same time get ascending ids, and so keep the order of the file.
  func findOrAdd(_ hashed: PostID, _ row: Row) throws -> PostID {
    if let known = try find(hashed.id, row) { return known }
    let time = hashed.id.milliseconds
    var new = hashed
    // If the ledger may not know an imported post, another id would double it.
    if !file.lacksUnnamedPosts, let last = try post("\(time)")?.id.bits {
      let step = 1 + hashed.id.bits.low & 0xff_ffff
      new = PostID(author: hashed.author, id: EventID(milliseconds: time, random: (last.high, last.low &+ step)))
    }
    for key in [hashed.id.description, Self.writtenKey(hashed.id, row), "\(time)"] {
      try file.run("INSERT OR REPLACE INTO unnamed VALUES (?, ?)", key, new.description)
    }
    return new
  }

  /// Lets a changed row stand for an earlier post, in place of that post's former row.
  func assign(_ hashed: EventID, _ row: Row, to post: PostID) throws {
    // Most imports never need this index.
    try file.run("CREATE INDEX IF NOT EXISTS unnamed_id ON unnamed(id)")
    try file.run("DELETE FROM unnamed WHERE id = ? AND key <> ?", post.description, "\(hashed.milliseconds)")
    for key in [hashed.description, Self.writtenKey(hashed, row)] {
      try file.run("INSERT OR REPLACE INTO unnamed VALUES (?, ?)", key, post.description)
    }
  }

  /// The time as it is written, and the content. It is the same in every time zone.
  private static func writtenKey(_ hashed: EventID, _ row: Row) -> String {
    "\(Draft.time(of: row) ?? "") \(String(hashed.bits.low, radix: 36))"
  }

  private func post(_ key: String) throws -> PostID? {
    try file.run("SELECT id FROM unnamed WHERE key = ?", key).flatMap { PostID($0) }
  }
}
