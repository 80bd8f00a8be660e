import Database
import Sinks
import Social

/// Brings a result file up to date without the log. The table `migration` has the number of its last step.
enum FileMigration {
  /// Only append.
  private enum Step: Int, CaseIterable {
    case addMissingTables = 1
    case dropHourlyTags = 2
    case noteMissingPrivatePeriods = 3

    func run(on file: MigratedFile) throws(DatabaseError) {
      switch self {
      case .addMissingTables: try FileMigration.addMissingTables(to: file)
      // Only gateways of release 0.5 read this table.
      case .dropHourlyTags: try file.define("DROP TABLE IF EXISTS tag_hour")
      case .noteMissingPrivatePeriods: try MissingPrivatePeriods.note(in: file)
      }
    }
  }

  /// Marks a file that has just got the present tables.
  static func markCurrent(_ connection: Connection) throws(DatabaseError) {
    try connection.execute(
      "CREATE TABLE IF NOT EXISTS migration(step INTEGER NOT NULL); DELETE FROM migration; "
        + "INSERT INTO migration VALUES (\(Step.allCases.count))")
  }

  /// Call it before any other use of a file, which it leaves alone if it is empty. `connection` may be one for reading.
  static func run(on connection: Connection, _ partition: PartitionName, _ folder: SinkDirectory) throws(DatabaseError)
  {
    let found = MigratedFile(connection: connection, sink: folder.sink)
    guard try found.has("cursor") else { return }
    let isCurrent: Bool = try lastStep(of: found) >= Step.allCases.count
    if isCurrent, try !SealRemoval.isNeeded(found), try !found.lacksLooks() { return }
    // A writer's own connection would sort large tables in memory.
    let file = MigratedFile(connection: try Connection(path: connection.path, .update), sink: folder.sink)
    try file.connection.transaction { () throws(DatabaseError) in
      try SealRemoval.apply(to: file)
      let last: Int = try lastStep(of: file)
      if last == 0, try FirstSchemaConversion.isNeeded(file) {
        try FirstSchemaConversion(connection: file.connection, sink: folder.sink, partition: partition, folder: folder)
          .run()
      } else {
        for step in Step.allCases where step.rawValue > last { try step.run(on: file) }
      }
      if last < Step.allCases.count { try markCurrent(file.connection) }
      if try file.lacksLooks() { try LookTable.renew(in: file) }
    }
  }

  /// With a negative version, a claim begins a new generation unless that would lose results.
  static func rebuildIfPrivatePeriodsAreMissing(_ connection: Connection, _ sink: Sink) throws(DatabaseError) {
    guard try MigratedFile(connection: connection, sink: sink).has("inherited"),
      try connection.integer("SELECT count(*) FROM inherited WHERE n = \(MissingPrivatePeriods.mark)") == 1,
      try connection.integer("PRAGMA user_version") == sink.version
    else { return }
    try connection.execute("PRAGMA user_version = \(-sink.version)")
  }

  private static func lastStep(of file: MigratedFile) throws(DatabaseError) -> Int {
    guard try file.has("migration") else { return 0 }
    return Int(clamping: try file.connection.integer("SELECT step FROM migration") ?? 0)
  }

  /// For the files of releases 0.3 to 0.6.
  private static func addMissingTables(to file: MigratedFile) throws(DatabaseError) {
    // Release 0.5 counted its claims in ones.
    let epoch: Int64 = try file.connection.integer("SELECT epoch FROM cursor") ?? 0
    try UnnumberedAdditions.apply(to: file, hadOldWriter: epoch % Cursor.epochStep != 0)
    if file.sink == .searchIndex { try file.add(index: "doc_sample", SearchFile.sampleIndex) }
    if try file.connection.integer("SELECT count(*) FROM pragma_table_info('seen')") == 1 {
      try file.define(FirstSchemaConversion.digestColumn)
    }
  }
}
