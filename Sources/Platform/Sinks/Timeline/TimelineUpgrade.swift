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
    TimelineUpgrade(
      tables: [], indexes: LockHistory.periodIndex, firstIndex: "barrier_private",
      backfill: LockHistory.markMissingPeriods),
  ]

  /// For results that release 0.5 has written since these steps, in a rolling upgrade or after a downgrade. It has not
  /// maintained `LockHistory`, so deleted threads of private accounts stay private, and kept followers become requests.
  package static let afterOldWriter: [String] =
    LockHistory.backfill.split(separator: ";").map(String.init) + [
      """
      DELETE FROM barrier WHERE user IN (SELECT b.user FROM bond b WHERE b.kind = \(bond: .lock))
        AND kind = \(barrier: .lockStart) AND until = 1
      """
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
