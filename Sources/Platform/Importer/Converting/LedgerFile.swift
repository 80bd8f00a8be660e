import Database
import Libc

/// The tables of `import.db`, and those that last for one import.
final class LedgerFile {
  /// Whether a release has used the file that kept no record of posts without ids.
  private(set) var lacksUnnamedPosts = false

  private let connection: Connection
  /// By the address of their text.
  private var statements: [UnsafePointer<UInt8>: Statement] = [:]

  private static let tables = [
    "post": "app_id TEXT, kind INTEGER, id TEXT NOT NULL, PRIMARY KEY (app_id, kind)",
    "rejected": "app_id TEXT, kind INTEGER, PRIMARY KEY (app_id, kind)",
    "user": "handle TEXT PRIMARY KEY, id TEXT NOT NULL",
    "reused_handle": "pseudonym TEXT PRIMARY KEY",
    "unnamed": "key TEXT PRIMARY KEY, id TEXT NOT NULL",
    "deleted": "id TEXT PRIMARY KEY",
    "member": "id TEXT PRIMARY KEY",
    "described": "row TEXT PRIMARY KEY, parts INTEGER NOT NULL",
    "profile_content": "row TEXT PRIMARY KEY, hash TEXT NOT NULL, exported INTEGER NOT NULL",
    "hidden_user": "id TEXT PRIMARY KEY, cause TEXT NOT NULL",
    "suspension": "id TEXT PRIMARY KEY, event TEXT NOT NULL",
    "private_user": "id TEXT PRIMARY KEY, lock TEXT NOT NULL",
    "marked_user": "id TEXT PRIMARY KEY, exported INTEGER NOT NULL",
    "marked_post": "key TEXT PRIMARY KEY, cause TEXT NOT NULL, exported INTEGER NOT NULL",
    "private_post": "id TEXT PRIMARY KEY, owner TEXT NOT NULL",
    "content": "app_id TEXT, id TEXT, hash INTEGER NOT NULL, exported INTEGER NOT NULL, PRIMARY KEY (app_id, id)",
    "block": "user TEXT, target TEXT, PRIMARY KEY (user, target)",
    "source_columns": "name TEXT, type TEXT, list TEXT, PRIMARY KEY (name, type, list)",
    "export_file": "hash TEXT, types TEXT, exported INTEGER, changed INTEGER, PRIMARY KEY (hash, types, exported)",
    "refused_follow": "pair TEXT, time INTEGER, exported INTEGER NOT NULL, PRIMARY KEY (pair, time)",
    "fact": "text TEXT PRIMARY KEY",
  ]

  /// With `isCopy`, all changes go to a temporary copy.
  init(path: String, isCopy: Bool) throws {
    connection = try Connection(path: isCopy ? "" : path, .write, patienceMilliseconds: 60_000)
    if !isCopy { try connection.useLog() }
    // Events go to the log after their commit here. A power loss must not leave them without it.
    try connection.execute(
      """
      PRAGMA synchronous = FULL; PRAGMA cache_size = -16384; PRAGMA temp_store = FILE;
      CREATE TEMP TABLE hidden_post(app_id TEXT, kind INTEGER, PRIMARY KEY (app_id, kind)) WITHOUT ROWID;
      CREATE TEMP TABLE gone(id TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TEMP TABLE gone_post(id TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TEMP TABLE newly_described(user TEXT PRIMARY KEY, parts INTEGER NOT NULL) WITHOUT ROWID;
      CREATE TEMP TABLE kept_hidden(id TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TEMP TABLE follow_count(user TEXT PRIMARY KEY, n INTEGER NOT NULL) WITHOUT ROWID;
      CREATE TEMP TABLE seen_post(id TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TEMP TABLE newly_hidden(id TEXT PRIMARY KEY, weight INTEGER NOT NULL) WITHOUT ROWID
      """)
    let hasOriginal = isCopy && access(path, F_OK) == 0
    if hasOriginal { try run("ATTACH ? AS original", path) }
    var present: Set<String> = []
    let names = try connection.prepare("SELECT name FROM \(hasOriginal ? "original" : "main").sqlite_master")
    try names.eachRow { present.insert(names.text(0)) }
    try connection.execute(isCopy ? "BEGIN" : "BEGIN IMMEDIATE")
    for (name, columns) in Self.tables {
      try connection.execute("CREATE TABLE IF NOT EXISTS main.\(name)(\(columns)) WITHOUT ROWID")
      if hasOriginal, present.contains(name) {
        try connection.execute("INSERT INTO main.\(name) SELECT * FROM original.\(name)")
      }
    }
    if present.contains("post"), !present.contains("fact") {
      try connection.execute(
        "INSERT OR IGNORE INTO fact VALUES ('imported'), ('lacks unnamed'); INSERT OR IGNORE INTO member SELECT id FROM user"
      )
    }
    try connection.commit()
    if hasOriginal { try connection.execute("DETACH original") }
    lacksUnnamedPosts = try has("SELECT 1 FROM fact WHERE text = 'lacks unnamed'")
  }

  var changes: Int { connection.changes }

  func removeDeletedBytes() throws { try connection.removeDeletedBytes() }

  /// Keeps the changes if `body` returns true.
  func transaction(_ body: () throws -> Bool) throws {
    try connection.execute("BEGIN IMMEDIATE")
    defer { connection.rollBack() }
    if try body() { try connection.commit() }
  }

  func statement(_ sql: StaticString) throws -> Statement {
    if let known = statements[sql.utf8Start] { return known }
    let statement = try connection.prepare(sql.description)
    statements[sql.utf8Start] = statement
    return statement
  }

  /// Returns the first value of the result. `number` is the parameter after the texts.
  @discardableResult
  func run(_ sql: StaticString, _ first: String? = nil, _ second: String? = nil, number: Int64? = nil) throws -> String?
  {
    let statement = try statement(sql)
    defer { statement.reset() }
    if let first { statement.bind(1, first) }
    if let second { statement.bind(2, second) }
    if let number { statement.bind(first == nil ? 1 : second == nil ? 2 : 3, number) }
    return try statement.step() ? statement.text(0) : nil
  }

  func has(_ sql: StaticString, _ text: String? = nil, number: Int64? = nil) throws -> Bool {
    try run(sql, text, number: number) != nil
  }
}
