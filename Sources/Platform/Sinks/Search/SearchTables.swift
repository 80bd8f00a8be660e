import Database
import Language
import Social

/// An index of all posts and comments that were not deleted, by words, tags and author.
final class SearchTables: SinkTables {
  /// `place` is the post's time, followed by 20 bits that count the posts of its millisecond. So the index returns the
  /// newest first, also if they arrived late. FTS5 only splits `terms` at its spaces. They are stored, because FTS5
  /// needs exactly the same ones to delete a post. `spelling` has the version that made them.
  static let schema = """
    CREATE TABLE doc(
      place INTEGER PRIMARY KEY, offset INTEGER NOT NULL, user NOT NULL, id BLOB NOT NULL, about BLOB,
      text TEXT NOT NULL, terms TEXT NOT NULL);
    CREATE UNIQUE INDEX doc_id ON doc(user, id);
    CREATE VIRTUAL TABLE search USING fts5(
      terms, content='doc', content_rowid='place', prefix='2 3', columnsize=0,
      tokenize="ascii tokenchars '\(Terms.signs)@'");
    INSERT INTO search(search, rank) VALUES ('automerge', 8), ('hashsize', 8000000);
    CREATE TABLE spelling(version TEXT NOT NULL);
    INSERT INTO spelling VALUES ('\(Spelling.version)');
    CREATE TRIGGER doc_delete AFTER DELETE ON doc BEGIN
      INSERT INTO search(search, rowid, terms) VALUES ('delete', old.place, old.terms);
    END;
    CREATE TRIGGER doc_update AFTER UPDATE ON doc BEGIN
      INSERT INTO search(search, rowid, terms) VALUES ('delete', old.place, old.terms);
      INSERT INTO search(rowid, terms) VALUES (new.place, new.terms);
    END;
    """

  private static let placeBits: Int64 = 20

  private let connection: Connection
  private let findLast: Statement
  private let insert: Statement
  private let index: Statement
  private let update: Statement
  private let delete: Statement
  /// FTS5 writes a segment of its index whenever a row is older than the one before. So new posts wait here.
  private var held: [(place: Int64, terms: String)] = []

  init(_ connection: Connection) throws(DatabaseError) {
    self.connection = connection
    findLast = try connection.prepare("SELECT place FROM doc WHERE place <= ? ORDER BY place DESC LIMIT 1")
    insert = try connection.prepare("INSERT OR IGNORE INTO doc VALUES (?, ?, ?, ?, ?, ?, ?)")
    index = try connection.prepare("INSERT INTO search(rowid, terms) VALUES (?, ?)")
    update = try connection.prepare("UPDATE doc SET text = ?3, terms = ?4 WHERE user = ?1 AND id = ?2")
    delete = try connection.prepare("DELETE FROM doc WHERE user = ? AND id = ?")
  }

  /// The term that finds a user's posts. Names are case-sensitive and may have any character, unlike terms.
  static func term(ofAuthor user: UserID) -> String {
    if user.isNumber { return "@\(user)" }
    let digits = user.name.utf8.flatMap { [UInt8(ascii: "a") + $0 >> 4, UInt8(ascii: "a") + $0 & 15] }
    return "@" + String(decoding: digits, as: UTF8.self)
  }

  private static func terms(_ text: String, by user: UserID) -> String { Terms.ofPost(text) + " " + term(ofAuthor: user) }

  /// Makes the terms again if another version of ICU has made them. Otherwise a search could miss old posts. The caller
  /// must have an open transaction.
  static func renewTerms(_ connection: Connection) throws(DatabaseError) {
    guard try connection.prepare("SELECT version FROM spelling").all({ $0.text(0) }) != [Spelling.version] else { return }
    let rows = try connection.prepare("SELECT place, user, text, terms FROM doc")
    let update = try connection.prepare("UPDATE doc SET terms = ?2 WHERE place = ?1")
    try rows.eachRow { () throws(DatabaseError) in
      let terms = terms(rows.text(2), by: rows.user(1))
      if terms.utf8.elementsEqual(rows.text(3).utf8) { return }
      update.bind(1, rows.integer(0))
      update.bind(2, terms)
      try update.run()
    }
    try connection.execute("UPDATE spelling SET version = '\(Spelling.version)'")
  }

  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .post(let text), .comment(_, let text): try add(change, text)
    case .edit(let post, let text):
      try flush()
      update.bind(keyOf: post)
      update.bind(3, text)
      update.bind(4, Self.terms(text, by: post.author))
      try update.run()
    case .delete(let post):
      try flush()
      delete.bind(keyOf: post)
      try delete.run()
    default: break
    }
  }

  private func add(_ change: Change, _ text: String) throws(DatabaseError) {
    let place = try freePlace(at: change.event.id.milliseconds)
    let terms = Self.terms(text, by: change.event.user)
    insert.bind(1, place)
    insert.bind(2, change.offset)
    insert.bind(3, change.event.user)
    insert.bind(4, change.event.id)
    insert.bind(5, optional: change.event.about)
    insert.bind(6, text)
    insert.bind(7, terms)
    try insert.run()
    if connection.changes > 0 { held.append((place, terms)) }
  }

  /// If a millisecond is full, it is in the next one.
  private func freePlace(at milliseconds: Int64) throws(DatabaseError) -> Int64 {
    var first = min(milliseconds, 1 << 42) << Self.placeBits
    while true {
      let end = first + 1 << Self.placeBits
      findLast.bind(1, end - 1)
      defer { findLast.reset() }
      let place = try findLast.step() ? max(first, findLast.integer(0) + 1) : first
      if place < end { return place }
      first = end
    }
  }

  func flush() throws(DatabaseError) {
    held.sort { $0.place < $1.place }
    for (place, terms) in held {
      index.bind(1, place)
      index.bind(2, terms)
      try index.run()
    }
    discard()
  }

  func discard() { held.removeAll(keepingCapacity: true) }

  func expire(now: Int64) {}
}
