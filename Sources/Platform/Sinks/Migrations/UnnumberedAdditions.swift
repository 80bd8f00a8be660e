import Database
import Social

/// What both stores do in their first step. Releases up to 0.6 stored no step, so it adds whatever is missing.
package enum UnnumberedAdditions {
  /// This empty table tells `verify` that the results may lack rows that only the log could give.
  private static let inherited = "CREATE TABLE IF NOT EXISTS inherited(n int PRIMARY KEY);"

  /// Release 0.5 kept no `LockHistory`. The deleted threads of private accounts stay private.
  private static let privateThreads = """
    INSERT INTO barrier SELECT d.user, \(barrier: .privateDeletion), d.target, 0, 0 FROM bond b CROSS JOIN barrier d
    WHERE b.kind = \(bond: .lock) AND d.user = b.user AND d.kind = \(barrier: .post) ON CONFLICT DO NOTHING;
    INSERT INTO barrier SELECT r.user, \(barrier: .privateTakedown), r.target, 0, 0 FROM bond b CROSS JOIN ruling r
    WHERE b.kind = \(bond: .lock) AND r.user = b.user AND r.kind = \(target: .post) AND r.verb = 0 ON CONFLICT DO NOTHING;
    """

  /// It may have missed an `unlock`, so kept followers become requests.
  private static let keptFollowers = """
    DELETE FROM barrier WHERE user IN (SELECT b.user FROM bond b WHERE b.kind = \(bond: .lock))
      AND kind = \(barrier: .lockStart) AND until = 1;
    """

  /// - Parameter hadOldWriter: whether release 0.5 has written last, which it may also have done after a downgrade.
  package static func apply(to tables: any MigratedTables, hadOldWriter: Bool) throws(DatabaseError) {
    switch tables.sink {
    case .timeline:
      try addRelease04(to: tables)
      try addRelease05(to: tables)
      try addRelease06(to: tables)
      if hadOldWriter { try tables.define(privateThreads + keptFollowers) }
    case .notifications: try tables.add([NotificationRetention.table], "")
    case .recommendations: try tables.add(index: "taste_newest", HistoryReader.tasteIndex)
    case .analytics: try tables.add(index: "tag_use_tag", AnalyticsTables.tagIndex)
    case .searchIndex: break
    }
  }

  /// The tables begin empty, except for `word`.
  private static func addRelease04(to tables: any MigratedTables) throws(DatabaseError) {
    guard try tables.add(TimelineTables.relationTables, TimelineTables.relationIndexes + inherited) else { return }
    let insert = try tables.prepare(
      WriteSQL(given: "user bytea, key text", "INSERT INTO word SELECT * FROM given WHERE TRUE ON CONFLICT DO NOTHING"))
    try tables.eachRow(of: "SELECT user, value FROM profile WHERE part = 'name'") { row throws(DatabaseError) in
      for word in PersonTables.words(of: row.text(1)) {
        insert.bind(1, row.user(0))
        insert.bind(2, word)
        try insert.run()
      }
    }
  }

  private static func addRelease05(to tables: any MigratedTables) throws(DatabaseError) {
    try tables.add([LookTable.table], "")
    if try tables.add(TimelineTables.caseTables, TimelineTables.caseIndexes + inherited) {
      try separateSuspensions(in: tables)
    }
    try tables.add([AudienceTables.limits], AudienceTables.indexes)
    try tables.add(index: "post_recent", TimelineView.recentIndexes)
    try tables.add(index: "bond_bookmark", TimelineView.bookmarkIndex)
  }

  private static func addRelease06(to tables: any MigratedTables) throws(DatabaseError) {
    try tables.add(index: "bond_newest", HistoryReader.followIndex)
    try tables.add(index: "post_reactor", TimelineView.reactorIndex)
    try tables.add(ArrivalTables.all, ArrivalTables.indexes + privateThreads + inherited)
  }

  /// Release 0.4 kept an import's suspension and a moderator's in one row. So the rows of all suspensions are made
  /// again from the stored decisions.
  private static func separateSuspensions(in tables: any MigratedTables) throws(DatabaseError) {
    try tables.define("DELETE FROM sanction WHERE kind = \(target: .user)")
    let moderation = try ModerationTables { sql throws(DatabaseError) in try tables.prepare(sql) }
    let query: String = "SELECT \(Decision.columns) FROM ruling WHERE kind = \(target: .user) ORDER BY arrival, id"
    try tables.eachRow(of: query) { row throws(DatabaseError) in
      guard let decision = Decision(row) else { return }
      let event = Event(id: decision.id, decision.ruling)
      tables.begin(event)
      try moderation.apply(Change(event: event, offset: 0, arrival: decision.arrival))
    }
  }
}
