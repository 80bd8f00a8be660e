import Database
import Language
import Sinks
import Social

/// Converts a file of release 0.2 to the present tables in its place, so that it needs no log.
///
/// The old rows become events again, and pass through the present code. They lack what only the log knows, such as
/// old mentions. So if the log still has its beginning, the consumer also rebuilds the results from it.
struct FirstSchemaConversion {
  static let digestColumn = "ALTER TABLE seen ADD COLUMN digest BLOB"

  let connection: Connection
  let sink: Sink
  let partition: PartitionName
  let folder: SinkDirectory

  /// The file's `user_version` does not show this after `rebuild`.
  static func isNeeded(_ file: MigratedFile) throws(DatabaseError) -> Bool { try !file.has("amend") }

  /// Afterwards the file's version is negative, unless a rebuild was ordered. The caller must have an open transaction.
  func run() throws(DatabaseError) {
    try convert()
    let version = try connection.integer("PRAGMA user_version") == 0 ? 0 : -sink.version
    try connection.execute("\(Self.digestColumn); PRAGMA user_version = \(version)")
  }

  private func convert() throws(DatabaseError) {
    let parts = try connection.prepare(
      """
      SELECT type, name FROM sqlite_schema WHERE type IN ('trigger', 'index') AND sql NOT NULL OR name = 'search'
      """
    ).all { "DROP \($0.text(0)) \($0.text(1))" }
    for part in parts { try connection.execute(part) }
    let old = try connection.prepare(
      "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT IN ('cursor', 'seen', 'aside', 'unknown', 'skip')"
    ).all { $0.text(0) }
    for table in old { try connection.execute("ALTER TABLE \(table) RENAME TO old_\(table)") }
    try connection.execute(sink.schema + "INSERT INTO gone SELECT user FROM old_gone")
    if sink == .timeline { try connection.execute("CREATE TABLE inherited(n int PRIMARY KEY)") }
    try copy()
    for table in old { try connection.execute("DROP TABLE old_\(table)") }
  }

  private func copy() throws(DatabaseError) {
    switch sink {
    case .timeline:
      try replay("SELECT user, id, kind, about, text FROM old_post", from: connection, Self.writing)
      try replay("SELECT user, id, kind, target FROM old_bond", from: connection) { row in
        [1: row.postID(3).map { .like($0) }, 2: .follow(row.user(3)), 3: .mute(row.user(3))][row.integer(2)] ?? nil
      }
    case .notifications:
      try connection.execute("INSERT INTO amend SELECT user, id, 0, NULL, NULL FROM old_erased")
      try replay("SELECT user, id, kind, about FROM old_told", from: connection) { row in
        guard let post = row.postID(3) else { return .follow(row.user(3)) }
        return [1: .like(post), 2: .comment(post, text: ""), 3: .share(post)][row.integer(2)]
      }
    case .searchIndex:
      try replay("SELECT user, id, 1, NULL, text FROM old_doc ORDER BY offset", from: connection, Self.writing)
      // The old index had no comments, but the timeline has them.
      guard let timeline = try timelineFile() else { return }
      try replay("SELECT user, id, kind, about, text FROM post WHERE kind = 2", from: timeline, Self.writing)
      try connection.execute("DELETE FROM doc WHERE user IN (SELECT user FROM gone)")
    case .analytics: try copyAnalytics()
    case .recommendations: try connection.execute("INSERT INTO taste SELECT * FROM old_taste")
    }
  }

  private static func writing(_ row: Statement) -> Event.Action? {
    guard let about = row.postID(3) else { return .post(text: row.text(4)) }
    return row.integer(2) == TimelineTables.PostKind.share.rawValue ? .share(about) : .comment(about, text: row.text(4))
  }

  /// The rows of `sql` begin with a user and an id.
  private func replay(_ sql: String, from source: Connection, _ action: (Statement) -> Event.Action?)
    throws(DatabaseError)
  {
    let tables = try sink.tables(connection)
    let rows = try source.prepare(sql)
    // The rows get small offsets that differ, because these order the search results of one millisecond.
    var count = sink == .searchIndex ? try connection.integer("SELECT count(*) FROM doc") ?? 0 : 0
    try rows.eachRow { () throws(DatabaseError) in
      guard let id = rows.eventID(1), let action = action(rows) else { return }
      try tables.apply(
        Change(event: Event(id: id, user: rows.user(0), action), offset: count, arrival: id.milliseconds))
      count += 1
      if count % 10_000 == 0 { try tables.flush() }
    }
    try tables.flush()
  }

  /// The file that the timeline's readers use for this partition, in any version.
  private func timelineFile() throws(DatabaseError) -> Connection? {
    let timeline = folder.sibling(.timeline)
    for generation in try timeline.generations(of: partition) {
      guard let file = try? Connection(path: timeline.file(partition, generation: generation), .read) else { continue }
      if (try? Cursor.read(file))?.isReady == true { return file }
    }
    return nil
  }
}

extension FirstSchemaConversion {
  /// The old tables had tags in lower case, and not their keys.
  private func copyAnalytics() throws(DatabaseError) {
    for table in ["amount", "active", "views"] {
      try connection.execute("INSERT INTO \(table) SELECT * FROM old_\(table)")
    }
    let uses = try connection.prepare("SELECT minute, tag, user, post FROM old_tag_use")
    let use = try connection.prepare("INSERT OR IGNORE INTO tag_use VALUES (?, ?, ?, ?, ?)")
    try uses.eachRow { () throws(DatabaseError) in
      guard let tag = Entity.tags(in: "#" + uses.text(1)).first, let post = uses.eventID(3) else { return }
      use.bind(1, uses.integer(0))
      use.bind(2, tag.key)
      use.bind(3, uses.user(2))
      use.bind(4, post)
      use.bind(5, tag.shown)
      try use.run()
    }
  }
}
