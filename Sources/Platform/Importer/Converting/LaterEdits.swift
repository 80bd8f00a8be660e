import Primitives
import Social

/// Finds the posts and comments that have another text or other attachments than in an earlier import.
///
/// It compares with the platform, because the ledger may be old, and with a hash in the ledger, because the platform may
/// be behind. An edit has its post's time. So an edit on the platform wins over all imports.
final class LaterEdits {
  private struct Candidate {
    var post: Event
    /// Whether the row's file has attachments at all. Otherwise those on the platform stay.
    var statesAttachments: Bool
    var differsFromLedger: Bool
  }

  private let file: LedgerFile
  private let platform: PlatformState
  private let isRepeated: Bool
  private var candidates: [Candidate] = []

  init(_ ledger: Ledger, _ platform: PlatformState) throws {
    self.platform = platform
    file = ledger.file
    isRepeated = ledger.isRepeated
    try file.run("CREATE TEMP TABLE seen_post(id TEXT PRIMARY KEY) WITHOUT ROWID")
  }

  /// Call it for each post and comment that is written.
  func note(_ post: Event, from source: ImportFile) throws {
    let name = Self.name(of: post)
    let id = post.postID.description
    let hash = Int64(bitPattern: Self.hash(of: post))
    try file.run("INSERT OR IGNORE INTO content VALUES (?, ?, ?)", name, id, number: hash)
    guard isRepeated else { return }
    try file.run("INSERT OR IGNORE INTO seen_post VALUES (?)", id)
    // Of two rows with one id, the first counts.
    guard file.changes > 0 else { return }
    try file.run("UPDATE content SET hash = ?3 WHERE app_id = ?1 AND id = ?2 AND hash <> ?3", name, id, number: hash)
    candidates.append(
      Candidate(post: post, statesAttachments: source.statesAttachments, differsFromLedger: file.changes > 0))
  }

  /// Whether the platform has the event's post, and would keep its content.
  func changesNothing(_ event: Event, from source: ImportFile) throws -> Bool {
    let post = event.writing?.post ?? event.postID
    guard let stored = try platform.contents([post])[post] else { return false }
    let candidate = Candidate(post: event, statesAttachments: source.statesAttachments, differsFromLedger: false)
    return Self.edit(for: candidate, stored: stored) == nil
  }

  /// The app's id. A post without one is filed under its parent, after a space, with which no id begins.
  private static func name(of post: Event) -> String { post.appID ?? " \(post.about?.description ?? "")" }

  /// For a post without an id: an earlier one with the same author, time and parent that has had no row in this import.
  func predecessor(of post: Event) throws -> PostID? {
    guard isRepeated else { return nil }
    // Only the author and the time stand before the last 23 characters of an id.
    let start = String(post.postID.description.dropLast(23))
    let sql: StaticString = """
      SELECT id FROM content WHERE app_id = ?1 AND id BETWEEN ?2 AND ?2 || '~' AND id NOT IN seen_post
        AND id NOT IN deleted AND id NOT IN gone_post
      """
    return try file.run(sql, Self.name(of: post), start).flatMap { PostID($0) }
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
}
