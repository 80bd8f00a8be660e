import Primitives
import Social

/// Finds the posts and comments that have another text or other attachments than in an earlier import.
///
/// It compares with the platform, because the ledger may be old, and with a hash in the ledger, because the platform may
/// be behind. An edit has its post's time. So an edit on the platform wins over all imports. Among these, the newer file
/// wins.
final class LaterEdits {
  private struct Candidate {
    var post: Event
    /// Whether the row's file has attachments at all. Otherwise those on the platform stay.
    var statesAttachments: Bool
    var differsFromLedger: Bool
  }

  private let file: LedgerFile
  private let platform: PlatformState
  private let age: ExportAge
  private let isRepeated: Bool
  private var candidates: [Candidate] = []

  init(_ ledger: Ledger, _ age: ExportAge, _ platform: PlatformState) throws {
    self.age = age
    self.platform = platform
    file = ledger.file
    isRepeated = try ledger.knows("imported")
  }

  /// Call it for each post and comment that is written.
  func note(_ post: Event, from source: ImportFile) throws {
    if isRepeated { try file.run("INSERT OR IGNORE INTO seen_post VALUES (?)", post.postID.description) }
    // Of two rows with one id, the first counts.
    guard post.writing != nil, !isRepeated || file.changes > 0 else { return }
    try run("INSERT OR IGNORE INTO content VALUES (?1, ?2, ?3, ?4)", post, source)
    guard isRepeated else { return }
    try run("UPDATE content SET hash = ?3, exported = ?4 WHERE app_id = ?1 AND id = ?2 AND hash <> ?3", post, source)
    candidates.append(
      Candidate(post: post, statesAttachments: source.statesAttachments, differsFromLedger: file.changes > 0))
    try run("UPDATE content SET exported = ?4 WHERE app_id = ?1 AND id = ?2 AND exported < ?4", post, source)
  }

  /// Throws if a newer file has given the post other content.
  func requireCurrent(_ post: Event, from source: ImportFile) throws {
    guard isRepeated else { return }
    let sql: StaticString = "SELECT exported FROM content WHERE app_id = ? AND id = ? AND hash <> ?"
    let hash = Int64(bitPattern: Self.hash(of: post))
    guard
      let other = try file.run(sql, Self.name(of: post), post.postID.description, number: hash).flatMap({ Int64($0) }),
      try age.isOlder(source, than: other)
    else { return }
    throw Mistake("a newer file has given it another text or other attachments, which stay. " + ExportAge.advice)
  }

  /// Whether the platform has the event's post, and would keep its content.
  func changesNothing(_ event: Event, from source: ImportFile) throws -> Bool {
    let post = event.writing?.post ?? event.postID
    guard let stored = try platform.contents([post])[post] else { return false }
    let candidate = Candidate(post: event, statesAttachments: source.statesAttachments, differsFromLedger: false)
    return Self.edit(for: candidate, stored: stored) == nil
  }

  /// Runs a statement with the four columns of `content`.
  private func run(_ sql: StaticString, _ post: Event, _ source: ImportFile) throws {
    let statement = try file.statement(sql)
    defer { statement.reset() }
    statement.bind(1, Self.name(of: post))
    statement.bind(2, post.postID.description)
    statement.bind(3, Int64(bitPattern: Self.hash(of: post)))
    statement.bind(4, source.firstExported)
    _ = try statement.step()
  }

  /// The app's id. A post without one is filed under its parent, after a space, with which no id begins.
  private static func name(of post: Event) -> String { post.appID ?? " \(post.about?.description ?? "")" }

  /// For a post without an id: the first earlier one with the same author, time and parent that has had no row in this
  /// import so far. `isAlone`: no other post has these three.
  func predecessor(of post: Event) throws -> (post: PostID, isAlone: Bool)? {
    guard isRepeated else { return nil }
    // Only the author and the time stand before the last 23 characters of an id.
    let start = String(post.postID.description.dropLast(23))
    let first: StaticString = """
      SELECT id FROM content WHERE app_id = ?1 AND id BETWEEN ?2 AND ?2 || '~' AND id NOT IN seen_post
        AND id NOT IN deleted ORDER BY id LIMIT 1
      """
    let second: StaticString =
      "SELECT 1 FROM content WHERE app_id = ?1 AND id BETWEEN ?2 AND ?2 || '~' LIMIT 1 OFFSET 1"
    guard let found = try file.run(first, Self.name(of: post), start).flatMap({ PostID($0) }) else { return nil }
    return (found, try file.run(second, Self.name(of: post), start) == nil)
  }

  /// The edits for the posts that were noted since the last call.
  func take() throws -> [Event] {
    guard !candidates.isEmpty else { return [] }
    defer { candidates = [] }
    let stored = try platform.contents(candidates.map(\.post.postID))
    return candidates.compactMap { Self.edit(for: $0, stored: stored[$0.post.postID]) }
  }

  private static func edit(for candidate: Candidate, stored: PlatformState.Content?) -> Event? {
    let post = candidate.post
    guard let text = post.writing?.text, stored?.edited ?? 0 <= post.id.milliseconds else { return nil }
    let attachments = post.attachments ?? Array("null".utf8)
    var differs = candidate.differsFromLedger
    // PostgreSQL cannot store a zero byte, so such a text never comes back as it was.
    if let stored, stored.text != text, !text.utf8.contains(0) { differs = true }
    if let stored, candidate.statesAttachments, Array((stored.attachments ?? "null").utf8) != attachments {
      differs = true
    }
    guard differs else { return nil }
    let id = EventID(milliseconds: post.id.milliseconds, random: (0, hash(of: post) ^ post.id.bits.low))
    var edit = Event.imported(id, post.user, .edit(post.postID, text: text))
    if candidate.statesAttachments { edit.attachments = attachments }
    return edit
  }

  private static func hash(of post: Event) -> UInt64 {
    var hash = ContentHash()
    hash.add((post.writing?.text ?? "").utf8)
    hash.add(0xff)
    hash.add(post.attachments ?? [])
    return hash.value
  }

  /// Whether a post of an earlier import has had no row in this one so far.
  func lacksRow(_ post: PostID) throws -> Bool {
    try isRepeated && !file.has("SELECT 1 FROM seen_post WHERE id = ?", post.description)
  }

  /// Reports the posts that an export with posts no longer has. Call it after the last row.
  func noteOnMissingRows() throws -> String? {
    guard try file.has("SELECT 1 FROM seen_post") else { return nil }
    // A post's id is its author, a dash and 36 characters.
    let sql: StaticString = """
      SELECT count(DISTINCT id) || ', such as “' || min(app_id) || '”' FROM post
      WHERE id NOT IN seen_post AND id NOT IN deleted AND id NOT IN gone_post AND substr(id, 1, length(id) - 37) NOT IN gone
        AND NOT EXISTS (SELECT 1 FROM rejected r WHERE r.app_id = post.app_id AND r.kind = post.kind)
      """
    guard let missing = try file.run(sql), !missing.isEmpty else { return nil }
    return "Imported posts and comments that these files do not have: \(missing). They stay. "
      + "To delete them, import their rows with a column “deleted”"
  }
}
