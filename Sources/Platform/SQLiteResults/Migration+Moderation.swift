import Database
import Sinks

extension Migration {
  /// Runs the `ModerationUpgrade`, if the file is a timeline that needs it. `connection` may be one for reading.
  static func upgradeModeration(_ connection: Connection) throws(DatabaseError) {
    let count = "SELECT count(*) FROM sqlite_schema WHERE name IN ('bond', '\(ModerationUpgrade.marker)')"
    guard try connection.integer(count) == 1 else { return }
    let writer = try Connection(path: connection.path, .update)
    try writer.transaction { () throws(DatabaseError) in
      guard try writer.integer(count) == 1 else { return }
      try writer.execute(ModerationUpgrade.definitions(\.sqliteSchema))
      try writer.execute(ModerationUpgrade.removal)
      let tables = try ModerationTables { sql throws(DatabaseError) in try writer.prepare(sql.sqlite) }
      let rows = try writer.prepare(ModerationUpgrade.suspensionsQuery)
      try rows.eachRow { () throws(DatabaseError) in
        if let change = ModerationUpgrade.change(rows) { try tables.apply(change) }
      }
    }
  }
}
