import Database
import Social

/// Remembers which post each of the app's ids stands for, and which user each handle, from one import to the next. It also
/// holds the rows that must wait for the end of the files. All is on disk, so the memory does not grow with the import.
final class Ledger {
  /// Posts and comments often come from two tables, whose ids overlap.
  enum Kind: Int64 { case post, comment }

  struct Waiting {
    var file: Int
    var line: Int
    var row: Row
  }

  private let connection: Connection
  private let find: Statement
  private let insert: Statement
  private let insertRejected: Statement
  private let findUser: Statement
  private let insertUser: Statement
  private let hold: Statement
  private let release: Statement

  init(path: String) throws(DatabaseError) {
    connection = try Connection(path: path, .write, patienceMilliseconds: 60_000)
    try connection.useLog()
    try connection.execute(
      """
      PRAGMA synchronous = NORMAL; PRAGMA cache_size = -16384; PRAGMA temp_store = FILE;
      CREATE TABLE IF NOT EXISTS post(app_id TEXT, kind INTEGER, id TEXT NOT NULL, PRIMARY KEY (app_id, kind)) WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS rejected(app_id TEXT, kind INTEGER, PRIMARY KEY (app_id, kind)) WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS user(handle TEXT PRIMARY KEY, id TEXT NOT NULL) WITHOUT ROWID;
      CREATE TEMP TABLE waiting(number INTEGER PRIMARY KEY, file INTEGER, line INTEGER, fields BLOB)
      """)
    find = try connection.prepare("SELECT id FROM post WHERE app_id = ? AND kind = ?")
    insert = try connection.prepare("INSERT OR IGNORE INTO post VALUES (?, ?, ?)")
    insertRejected = try connection.prepare("INSERT OR IGNORE INTO rejected VALUES (?, ?)")
    findUser = try connection.prepare("SELECT id FROM user WHERE handle = ?")
    insertUser = try connection.prepare("INSERT OR IGNORE INTO user VALUES (?, ?)")
    hold = try connection.prepare("INSERT INTO waiting VALUES (NULL, ?, ?, ?)")
    release = try connection.prepare(
      "SELECT number, file, line, fields FROM waiting WHERE number > ? AND number <= ? ORDER BY number LIMIT 5000")
  }

  func transaction(_ body: () throws(DatabaseError) -> Void) throws(DatabaseError) { try connection.transaction(body) }

  func post(_ appID: String, _ kind: Kind) throws(DatabaseError) -> PostID? {
    find.bind(1, appID)
    find.bind(2, kind.rawValue)
    defer { find.reset() }
    return try find.step() ? PostID(find.text(0)) : nil
  }

  /// False if the id already stands for another post.
  func add(_ appID: String, _ kind: Kind, as post: PostID) throws(DatabaseError) -> Bool {
    insert.bind(1, appID)
    insert.bind(2, kind.rawValue)
    insert.bind(3, post.description)
    try insert.run()
    if connection.changes > 0 { return true }
    return try self.post(appID, kind) == post
  }

  func reject(_ appID: String, _ kind: Kind) throws(DatabaseError) {
    insertRejected.bind(1, appID)
    insertRejected.bind(2, kind.rawValue)
    try insertRejected.run()
  }

  /// Whether a post and a comment have the same id, even if one was rejected. It may read all ids.
  func idsOverlap() throws(DatabaseError) -> Bool {
    let overlap = ["post", "rejected"].map {
      "EXISTS (SELECT 1 FROM \($0) a JOIN post b ON a.app_id = b.app_id AND b.kind = 1 - a.kind)"
    }
    return try connection.integer("SELECT " + overlap.joined(separator: " OR ")) == 1
  }

  /// The exact spelling comes first.
  func user(withHandle handle: String) throws(DatabaseError) -> String? {
    for name in Self.names(of: handle) {
      findUser.bind(1, name)
      defer { findUser.reset() }
      if try findUser.step() { return findUser.text(0) }
    }
    return nil
  }

  func add(handle: String, of user: UserID) throws(DatabaseError) {
    for name in Self.names(of: handle) {
      insertUser.bind(1, name)
      insertUser.bind(2, user.description)
      try insertUser.run()
    }
  }

  private static func names(of handle: String) -> [String] { [handle, "@" + handle.lowercased().trimmingPrefix("@")] }

  /// The rows that were held so far. They have the numbers from 1 to this.
  private(set) var heldCount: Int64 = 0

  func hold(_ waiting: Waiting) throws(DatabaseError) {
    hold.bind(1, Int64(waiting.file))
    hold.bind(2, Int64(waiting.line))
    waiting.row.bytes.withUnsafeBytes { hold.bind(3, $0) }
    try hold.run()
    heldCount += 1
  }

  /// The first of the held rows after one number, up to another.
  func held(after first: Int64, upTo last: Int64) throws(DatabaseError) -> [Waiting] {
    release.bind(1, first)
    release.bind(2, last)
    var rows: [Waiting] = []
    try release.eachRow {
      rows.append(
        Waiting(file: Int(release.integer(1)), line: Int(release.integer(2)), row: release.withBytes(3, Row.init)))
    }
    return rows
  }
}
