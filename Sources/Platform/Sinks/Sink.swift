import Database
import Primitives
import Social

/// The five consumers of the platform. Each is a consumer group, and has tables of its own.
public enum Sink: String, CaseIterable, Sendable {
  case timeline, notifications
  case searchIndex = "search-index"
  case analytics, recommendations

  /// The topics that it reads.
  public var topics: [SocialTopic] { self == .analytics ? SocialTopic.allCases : [.userActions] }

  /// Its tables besides the common ones, and what each store adds to their definitions.
  private var layout: (tables: [ResultTable], sqlite: String, postgres: String) {
    let (retention, tagIndex) = (NotificationRetention.table, AnalyticsTables.tagIndex)
    return switch self {
    case .timeline: (TimelineTables.all, TimelineTables.sqliteIndexes, TimelineTables.postgresIndexes)
    case .notifications:
      (
        NotificationTables.all, NotificationTables.sqliteIndexes + retention.sqliteSchema,
        NotificationTables.postgresIndexes + retention.postgresSchema
      )
    case .searchIndex: ([ResultTable.documents], "", "")
    case .analytics:
      (AnalyticsTables.all, AnalyticsTables.sqliteIndexes + tagIndex, AnalyticsTables.postgresIndexes + tagIndex)
    case .recommendations: (TasteTables.all, HistoryReader.tasteIndex, HistoryReader.tasteIndex)
    }
  }

  package var allTables: [ResultTable] { ResultTable.common + layout.tables }
  /// Without the search index, which each store defines itself.
  package var sqliteTables: String { allTables.map(\.sqliteSchema).joined() + layout.sqlite }
  package var postgresTables: String { allTables.map(\.postgresSchema).joined() + layout.postgres }

  /// The tables whose rows go with their user's account.
  package var accountTables: [ResultTable] {
    let all = allTables.filter { $0.owner == .account }
    return flaw("a deleted account stays in one table") ? Array(all.dropLast()) : all
  }

  /// Increasing this rebuilds the results from the log. A change that needs no log is a step in each store's `Migrations`.
  package var version: Int64 { 5 }
  /// Since this version, only the meanings have changed.
  package static let firstVersionOfTables: Int64 = 4

  /// The two search indexes have no statement in common, so the store brings its own.
  package func tables(_ prepare: Prepare, search: () throws(DatabaseError) -> any SearchTables) throws(DatabaseError)
    -> any SinkTables
  {
    switch self {
    case .timeline: try TimelineTables(prepare)
    case .notifications: try NotificationTables(prepare)
    case .searchIndex: try search()
    case .analytics: try AnalyticsTables(prepare)
    case .recommendations: try TasteTables(prepare)
    }
  }

  /// The tables whose rows are deleted after some time. `now`: Unix milliseconds.
  package func expiries(now: Int64) -> [(table: String, column: String, oldest: Int64)] {
    self == .analytics ? AnalyticsTables.expiries(now: now) : []
  }

  /// Whether this event can change the sink's tables.
  func uses(_ event: Event) -> Bool {
    let results = (event.includedDeletion?.type ?? event.type).traits.results
    // An app's past causes no notifications or trends.
    return switch self {
    case .timeline: results.contains(.timeline)
    case .notifications: results.contains(.inbox) || results.contains(.news) && !event.isImported
    case .searchIndex: results.contains(.search)
    case .analytics: results.contains(.trends) || !event.isImported
    case .recommendations: results.contains(.tastes)
    }
  }
}

/// An event on its way into a sink's tables.
package struct Change {
  package var event: Event
  var offset: Int64
  /// The record's timestamp, or the event's `gatewayArrival`: Unix milliseconds.
  package var arrival: Int64
  /// The stamp of a newer edit that arrived before it. `event` then has the edit's content.
  var edited: Int64?


  package init(event: Event, offset: Int64, arrival: Int64) { (self.event, self.offset, self.arrival) = (event, offset, arrival) }
  var stamp: Int64 { event.stamp(arrival: arrival) }
}

/// Applies events to a sink's tables. The tables must depend only on the partition's log, not on a clock or random
/// numbers.
///
/// Rows about a user's actions have a column `user`. When an account is deleted, common code deletes its rows from all
/// these tables. The store's SQL updates the counts and indexes that depend on them.
///
/// An event can come again, because the ids of imported ones are not remembered. It must change nothing then. An event
/// that ends a like, share, follow, mute or block must remove only rows whose stamp is not newer than its own.
package protocol SinkTables {
  /// Gets only events that no newer one has overruled (`Precedence`).
  func apply(_ change: Change) throws(DatabaseError)
  /// Gets the events that come after the deletion of their user's account, also second copies.
  func applyToDeletedAccount(_ change: Change) throws(DatabaseError)
  /// Gets every event once, also an overruled one.
  func count(_ change: Change) throws(DatabaseError)
  /// Writes what `apply` has held back, because writing many together is cheaper. Called before common code changes the
  /// tables, and before each commit.
  func flush() throws(DatabaseError)
  /// Forgets what `apply` has held back, after the transaction was rolled back.
  func discard()
}

/// A change of rows in the SQL of both stores.
package struct WriteSQL: Sendable {
  /// Changes one row. Triggers update the counts.
  package var sqlite: String
  /// The names and types of the parameters, in their order. Each must be set before each run.
  package var columns: String
  /// Changes many rows and their counts. It follows `WITH given AS (…)`, a table with these columns and a row for each run.
  ///
  /// In PostgreSQL all its parts see the tables as they were before it. Citus may run them one after the other. It must
  /// give the same result in both cases.
  package var postgres: String

  /// The end of a statement that subtracts the table `lost` from the counts `n`, and deletes those that become 0.
  static func subtract(from table: String, key columns: String...) -> String {
    let key = columns.map { "c.\($0) = l.\($0)" }.joined(separator: " AND ")
    return """
      , emptied AS (DELETE FROM \(table) c USING lost l WHERE \(key) AND c.n = l.n)
      UPDATE \(table) c SET n = c.n - l.n FROM lost l WHERE \(key) AND c.n > l.n
      """
  }
}

extension WriteSQL {
  /// For a statement that both stores understand. It follows `WITH given AS (…)`, which has one row in SQLite.
  init(given columns: String, _ sql: String) {
    let names = columns.split(separator: ",").map { $0.split(separator: " ")[0] }
    let row = names.enumerated().map { "?\($0 + 1) AS \($1)" }.joined(separator: ", ")
    self.init(sqlite: "WITH given AS (SELECT \(row)) \(sql)", columns: columns, postgres: sql)
  }
}

/// Compiles a statement. Within one event, statements must run in the order in which they were compiled.
package typealias Prepare = (WriteSQL) throws(DatabaseError) -> any RowWrite

extension SinkTables {
  package func applyToDeletedAccount(_ change: Change) {}
  package func count(_ change: Change) {}
  package func flush() {}
  package func discard() {}
}

/// A record that the consumer has read.
public struct LogRecord: Sendable, Equatable {
  public var offset: Int64
  /// The record's timestamp: Unix milliseconds.
  public var timestamp: Int64
  public var value: [UInt8]

  public init(offset: Int64, timestamp: Int64, value: [UInt8]) {
    self.offset = offset
    self.timestamp = timestamp
    self.value = value
  }

  /// Distinguishes this record from another one at the same offset (FNV-1a).
  package var fingerprint: Int64 {
    var hash = ContentHash()
    hash.add(UInt64(bitPattern: timestamp))
    hash.add(value)
    return Int64(bitPattern: hash.value)
  }
}
