/// Tables and indexes that the timeline's results of an earlier release lack. Both stores add them when they open such
/// results. The tables begin empty, and the earlier release can go on using the others.
package struct TimelineUpgrade: Sendable {
  package static let all = [
    TimelineUpgrade(tables: [AudienceTables.limits], indexes: AudienceTables.indexes),
    TimelineUpgrade(tables: [], indexes: HistoryReader.followIndex, firstIndex: "bond_newest"),
    TimelineUpgrade(tables: [], indexes: TimelineView.recentIndexes, firstIndex: "post_recent"),
    TimelineUpgrade(tables: [], indexes: TimelineView.bookmarkIndex, firstIndex: "bond_bookmark"),
    TimelineUpgrade(tables: [], indexes: TimelineView.reactorIndex, firstIndex: "post_reactor"),
    TimelineUpgrade(
      tables: ArrivalTables.all, indexes: ArrivalTables.indexes,
      backfill: LockHistory.backfill + "CREATE TABLE IF NOT EXISTS inherited(n int PRIMARY KEY);"),
  ]

  let tables: [ResultTable]
  let indexes: String
  /// Needed for a step without tables.
  var firstIndex: String?
  /// Statements that only existing results need. The table `inherited` tells `verify` that rows may be missing.
  var backfill = ""

  /// The table or index whose absence shows that the step is needed.
  package var marker: String { firstIndex ?? tables[0].name }

  package func script(_ schema: (ResultTable) -> String) -> String { tables.map(schema).joined() + indexes + backfill }
}
