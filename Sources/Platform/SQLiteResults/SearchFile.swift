import Database
import Language
import Sinks
import Social

/// The search index in SQLite.
final class SearchFile: SearchTables {
  /// `place` is the post's time, followed by 20 bits that count the posts of its millisecond. So the index returns the
  /// newest first, also if they arrived late. FTS5 only splits `terms` at its spaces. They are stored, because FTS5
  /// needs exactly the same ones to delete a post. `spelling` has the version that made them. `doc_id` begins with the
  /// time, so that new posts change few of its pages.
  static let schema = """
    CREATE TABLE doc(
      place INTEGER PRIMARY KEY, offset INTEGER NOT NULL, user NOT NULL, id BLOB NOT NULL, about BLOB,
      text TEXT NOT NULL, terms TEXT NOT NULL);
    CREATE UNIQUE INDEX doc_id ON doc(id, user);
    \(sampleIndex)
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

  static let placeBits: Int64 = 20

  /// An index of one text in so many measures a `SearchWindow` cheaply. It is a prime, because traffic may be periodic.
  static let sampleInterval = 4093
  static let isSampled = "offset % \(sampleInterval) = \(sampleInterval - 1)"
  static let sampleIndex = "CREATE INDEX doc_sample ON doc(place) WHERE \(isSampled);"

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

  /// Retokenizes the posts if another ICU version has indexed them. Otherwise a search could miss old posts. The caller
  /// must have an open transaction.
  static func renewTerms(_ connection: Connection) throws(DatabaseError) {
    guard try connection.prepare("SELECT version FROM spelling").all({ $0.text(0) }) != [Spelling.version] else {
      return
    }
    let rows = try connection.prepare("SELECT place, user, id, text, terms FROM doc")
    let update = try connection.prepare("UPDATE doc SET terms = ?2 WHERE place = ?1")
    try rows.eachRow { () throws(DatabaseError) in
      guard let post = rows.entry(1) else { return }
      let terms = SearchDocument(post: post, text: rows.text(3)).terms
      if terms.utf8.elementsEqual(rows.text(4).utf8) { return }
      update.bind(1, rows.integer(0))
      update.bind(2, terms)
      try update.run()
    }
    try connection.execute("UPDATE spelling SET version = '\(Spelling.version)'")
  }

  func add(_ document: SearchDocument, about: PostID?, offset: Int64) throws(DatabaseError) {
    let place = try freePlace(at: document.time)
    let terms = document.terms
    insert.bind(1, place)
    insert.bind(2, offset)
    insert.bind(3, document.post.author)
    insert.bind(4, document.post.id)
    insert.bind(5, optional: about)
    insert.bind(6, document.text)
    insert.bind(7, terms)
    try insert.run()
    if connection.changes > 0 { held.append((place, terms)) }
  }

  func replace(_ document: SearchDocument) throws(DatabaseError) {
    try flush()
    update.bind(keyOf: document.post)
    update.bind(3, document.text)
    update.bind(4, document.terms)
    try update.run()
  }

  func remove(_ post: PostID) throws(DatabaseError) {
    try flush()
    delete.bind(keyOf: post)
    try delete.run()
  }

  /// Only the index of words finds the posts of an author.
  static func removeAll(of user: UserID, _ connection: Connection) throws(DatabaseError) {
    let delete = try connection.prepare(
      "DELETE FROM doc WHERE place IN (SELECT rowid FROM search WHERE search MATCH ?)")
    delete.bind(1, "\"\(SearchDocument.term(ofAuthor: user))\"")
    try delete.run()
  }

  /// If a millisecond is full, it is in the next one.
  private func freePlace(at milliseconds: Int64) throws(DatabaseError) -> Int64 {
    var first = milliseconds << Self.placeBits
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
}
