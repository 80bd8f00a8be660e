import Database
import Language
import Sinks
import Social

/// Converts a file of the first release in its place, so that it needs no log.
///
/// The old rows become events again, and pass through the present code. They lack what only the log knows, such as
/// old mentions. So if the log still has its beginning, the consumer also rebuilds the results from it.
struct Migration {
  private let connection: Connection
  private let sink: Sink
  private let partition: PartitionName
  private let folder: SinkDirectory

  /// Whether the file has tables of an older version. Its `user_version` does not show this after `rebuild`.
  static func isNeeded(_ connection: Connection) throws(DatabaseError) -> Bool {
    try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name IN ('cursor', 'amend')") == 1
  }

  /// Adds the tables that results of an earlier release lack. `connection` may be one for reading.
  static func addTables(_ connection: Connection) throws(DatabaseError) {
    try addBarriers(connection)
    try addLooks(connection)
    try upgradeModeration(connection)
    for step in TimelineUpgrade.all { try add(step.marker, beside: "bond", step.script(\.sqliteSchema), connection) }
    try add("doc_sample", beside: "doc", SearchFile.sampleIndex, connection)
    for step in Sink.allCases.compactMap(\.addition) {
      try add(step.name, beside: step.beside, step.sqlite, connection)
    }
  }

  /// With a negative version, a claim begins a new generation unless that would lose results.
  static func rebuildIfPrivatePeriodsAreMissing(_ connection: Connection, _ sink: Sink) throws(DatabaseError) {
    guard try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'inherited'") == 1,
      try connection.integer("SELECT count(*) FROM inherited WHERE n = \(LockHistory.missingPeriodsMark)") == 1,
      try connection.integer("PRAGMA user_version") == sink.version
    else { return }
    try connection.execute("PRAGMA user_version = \(-sink.version)")
  }

  /// Runs the script if the file has `table`, but not `marker`.
  private static func add(_ marker: String, beside table: String, _ script: String, _ connection: Connection)
    throws(DatabaseError)
  {
    let count = "SELECT count(*) FROM sqlite_schema WHERE name IN ('\(table)', '\(marker)')"
    guard try connection.integer(count) == 1 else { return }
    let writer = try Connection(path: connection.path, .update)
    try writer.transaction { () throws(DatabaseError) in
      if try writer.integer(count) == 1 { try writer.execute(script) }
    }
  }

  /// Adds the table `look`, with the handles that users have or had. After a change of ICU, it adds them again.
  private static func addLooks(_ connection: Connection) throws(DatabaseError) {
    let count = "SELECT count(*) FROM sqlite_schema WHERE name IN ('former', '\(LookTable.marker)')"
    guard try connection.integer(count) == 1 else { return }
    let writer = try Connection(path: connection.path, .update)
    try writer.transaction { () throws(DatabaseError) in
      guard try writer.integer(count) == 1 else { return }
      if try writer.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'look'") == 0 {
        try writer.execute(LookTable.table.sqliteSchema)
      }
      try writer.execute(LookTable.markerSchema)
      let looks = try LookTable { sql throws(DatabaseError) in try writer.prepare(sql.sqlite) }
      let handles = try writer.prepare(LookTable.handlesQuery)
      try handles.eachRow { () throws(DatabaseError) in try looks.add(handles.text(1), of: handles.user(0)) }
    }
  }

  /// Adds the tables that release 0.3 did not have.
  private static func addBarriers(_ connection: Connection) throws(DatabaseError) {
    let count = "SELECT count(*) FROM sqlite_schema WHERE name IN ('bond', 'barrier')"
    guard try connection.integer(count) == 1 else { return }
    let writer = try Connection(path: connection.path, .update)
    try writer.transaction { () throws(DatabaseError) in
      guard try writer.integer(count) == 1 else { return }
      try writer.execute(TimelineTables.upgrade(\.sqliteSchema))
      let names = try writer.prepare(TimelineTables.namesQuery)
      let insert = try writer.prepare("INSERT OR IGNORE INTO word VALUES (?, ?)")
      try names.eachRow { () throws(DatabaseError) in
        for word in PersonTables.words(of: names.text(1)) {
          insert.bind(1, names.user(0))
          insert.bind(2, word)
          try insert.run()
        }
      }
    }
  }

  /// Does nothing if the file is up to date. Afterwards the file's version is negative, unless a rebuild was ordered.
  static func run(
    on connection: Connection, _ sink: Sink, _ partition: PartitionName, _ folder: SinkDirectory
  ) throws(DatabaseError) {
    guard try isNeeded(connection) else { return }
    try connection.transaction { () throws(DatabaseError) in
      guard try isNeeded(connection) else { return }
      try Migration(connection: connection, sink: sink, partition: partition, folder: folder).convert()
      let version = try connection.integer("PRAGMA user_version") == 0 ? 0 : -sink.version
      // A consumer of the old version may still own the file.
      try connection.execute("PRAGMA user_version = \(version); UPDATE cursor SET epoch = epoch + 1")
    }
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

extension Migration {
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
    let hours = try connection.prepare("SELECT hour, tag, n FROM old_tag_hour")
    let add = try connection.prepare(WriteSQL.countTag.sqlite)
    try hours.eachRow { () throws(DatabaseError) in
      add.bind(1, hours.integer(0))
      add.bind(2, Entity.key(of: hours.text(1)))
      add.bind(3, hours.integer(2))
      try add.run()
    }
  }
}
