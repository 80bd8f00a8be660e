import Database
import Sinks

/// Shuts earlier releases out of a file that has a private account, because they would show its posts to everybody.
///
/// They check no version while a file is open. So the first lock renames the columns without which they can read no
/// post and no thread, and their queries fail. This release reads those columns by their places.
enum FileSeal {
  private struct Table {
    var sink: Sink
    var name: String
    var renamed: String
    var columns: String
  }

  private static let tables = [
    Table(
      sink: .timeline, name: "post", renamed: "app_id",
      columns: "user, id, kind, about, text, stamp, edited, attachments, app_id"),
    Table(sink: .timeline, name: "stub", renamed: "about", columns: "user, id, about"),
    // An open stream asks for a post's edits before it sends the post of a user who was ever suspended or locked.
    Table(sink: .timeline, name: "amend", renamed: "attachments", columns: "user, id, stamp, text, attachments"),
    Table(sink: .searchIndex, name: "doc", renamed: "about", columns: "place, offset, user, id, about, text, terms"),
  ]

  /// Release 0.4 names this index when it loads a viewer. Under another name, it can begin no user's stream.
  private static let viewerIndex = "barrier_blocker"

  /// Call it in a transaction, at the latest in the one that stores a lock. It does nothing to a sealed file.
  static func apply(to connection: Connection, of sink: Sink) throws(DatabaseError) {
    for table in tables where table.sink == sink {
      let count = "SELECT count(*) FROM pragma_table_info('\(table.name)') WHERE name = '\(table.renamed)'"
      guard try connection.integer(count) == 1 else { continue }
      try connection.execute("ALTER TABLE \(table.name) RENAME \(table.renamed) TO sealed_\(table.renamed)")
    }
    let index = "SELECT sql FROM sqlite_schema WHERE name = '\(viewerIndex)'"
    for definition in try connection.prepare(index).all({ $0.text(0) }) {
      try connection.execute("DROP INDEX \(viewerIndex)")
      try connection.execute(definition.replacing(viewerIndex, with: "sealed_" + viewerIndex))
    }
  }

  /// Replaces names such as `post_row` by their table with its first column names, whether or not it is sealed.
  static func expanding(_ sql: String) -> String {
    sql.split(separator: " ", omittingEmptySubsequences: false).map { word -> Substring in
      guard word.hasSuffix("_row"), let table = tables.first(where: { $0.name + "_row" == word }) else { return word }
      return "(WITH named(\(table.columns)) AS (SELECT * FROM \(table.name)) SELECT * FROM named)"
    }.joined(separator: " ")
  }
}
