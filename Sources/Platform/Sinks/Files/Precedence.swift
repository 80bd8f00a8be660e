import Database
import Primitives
import Social

/// Decides which of a user's actions holds if they arrive in the wrong order. All of them are in one partition.
///
/// The newer stamp wins, and with equal stamps the later record. A deletion always wins. The sinks' own rows have the
/// stamps of what has begun, so these tables need only what has ended or changed, which is far less.
struct Precedence {
  /// `ended` has the last end of each bond. `amend` has the newest edit of each post, or no text if it was deleted.
  static let schema = """
    CREATE TABLE ended(user, kind INTEGER, target, stamp INTEGER NOT NULL, PRIMARY KEY (user, kind, target)) WITHOUT ROWID;
    CREATE TABLE amend(
      user, id BLOB, stamp INTEGER NOT NULL, text TEXT, attachments TEXT, PRIMARY KEY (user, id)
    ) WITHOUT ROWID;
    """

  private let connection: Connection
  /// Only these two sinks have rows that the end of a bond removes.
  private let keepsBonds: Bool
  private let findEnd: Statement
  private let end: Statement
  private let findAmendment: Statement
  private let edit: Statement
  private let delete: Statement

  init(_ connection: Connection, _ sink: Sink) throws(DatabaseError) {
    self.connection = connection
    keepsBonds = sink == .timeline || sink == .notifications
    findEnd = try connection.prepare("SELECT 1 FROM ended WHERE user = ? AND kind = ? AND target = ? AND stamp > ?")
    end = try connection.prepare(
      "INSERT INTO ended VALUES (?, ?, ?, ?4) ON CONFLICT DO UPDATE SET stamp = max(stamp, ?4)")
    findAmendment = try connection.prepare("SELECT stamp, text, attachments FROM amend WHERE user = ? AND id = ?")
    edit = try connection.prepare(
      """
      INSERT INTO amend VALUES (?, ?, ?3, ?4, ?5) ON CONFLICT DO UPDATE
        SET stamp = ?3, text = ?4, attachments = coalesce(?5, attachments) WHERE text NOT NULL AND stamp <= ?3
      """)
    delete = try connection.prepare("INSERT OR REPLACE INTO amend VALUES (?, ?, 0, NULL, NULL)")
  }

  /// False if a newer action has overruled the event. A post gets the content of an edit that arrived before it.
  func admit(_ change: inout Change) throws(DatabaseError) -> Bool {
    if keepsBonds, let (bond, begins) = Bond.of(change.event) {
      let statement = begins ? findEnd : end
      statement.bind(bond)
      statement.bind(4, change.stamp)
      if try statement.hasRow(), !flaw("a late event undoes a newer one") { return false }
    }
    switch change.event.action {
    case .post, .comment, .share: return try amend(&change)
    case .edit(let post, let text):
      edit.bind(keyOf: post)
      edit.bind(3, change.stamp)
      edit.bind(4, text)
      edit.bind(5, json: change.event.attachments)
      try edit.run()
      return connection.changes > 0
    case .delete(let post):
      delete.bind(keyOf: post)
      try delete.run()
      return true
    default: return true
    }
  }

  private func amend(_ change: inout Change) throws(DatabaseError) -> Bool {
    findAmendment.bind(keyOf: change.event.postID)
    defer { findAmendment.reset() }
    guard try findAmendment.step(), !flaw("a deletion that comes first is forgotten") else { return true }
    guard let text = findAmendment.optionalText(1) else { return false }
    switch change.event.action {
    case .post: change.event.action = .post(text: text)
    case .comment(let post, _): change.event.action = .comment(post, text: text)
    default: return true
    }
    change.edited = findAmendment.integer(0)
    if let attachments = findAmendment.optionalText(2) { change.event.attachments = Array(attachments.utf8) }
    return true
  }
}
