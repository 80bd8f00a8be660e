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

  /// For SQLite.
  var schema: String {
    switch self {
    case .timeline: TimelineTables.schema
    case .notifications: NotificationTables.schema
    case .searchIndex: SearchFile.schema
    case .analytics: AnalyticsTables.schema
    case .recommendations: TasteTables.schema
    }
  }

  /// Increase this when a schema or the meaning of a table changes, and extend `Migration`.
  var version: Int64 { 5 }
  /// Since this version, only the meanings have changed.
  static let firstVersionOfTables: Int64 = 4

  /// The two search indexes have no statement in common, so the store brings its own.
  func tables(_ prepare: Prepare, search: () throws(DatabaseError) -> any SearchTables) throws(DatabaseError)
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
  func expiries(now: Int64) -> [(table: String, column: String, oldest: Int64)] {
    self == .analytics ? AnalyticsTables.expiries(now: now) : []
  }

  /// Whether this event can change the sink's tables.
  func uses(_ event: Event) -> Bool {
    switch event.action {
    case .deleteAccount: true
    case .delete: self != .recommendations
    case .post, .edit: self != .recommendations && self != .analytics || reacts(to: event)
    case .comment: self != .analytics || reacts(to: event)
    case .share, .like, .follow: self == .timeline || self == .recommendations || reacts(to: event)
    case .unlike, .unfollow, .unshare: self == .timeline || self == .notifications || reacts(to: event)
    case .mute, .unmute, .block, .unblock, .profile: self == .timeline || self == .analytics && !event.isImported
    case .view, .click, .save, .react, .system: self == .analytics
    }
  }

  /// An app's past causes no notifications or trends.
  private func reacts(to event: Event) -> Bool { (self == .notifications || self == .analytics) && !event.isImported }
}

/// An event on its way into a sink's tables.
struct Change {
  var event: Event
  var offset: Int64
  /// The record's timestamp: Unix milliseconds.
  var arrival: Int64
  /// For a post or comment, the stamp of an edit that arrived before it. `event` then has the edit's content.
  var edited: Int64?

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
protocol SinkTables {
  /// Gets only events that no newer one has overruled (`Precedence`).
  func apply(_ change: Change) throws(DatabaseError)
  /// Gets every event once, also an overruled one.
  func count(_ change: Change) throws(DatabaseError)
  /// Writes what `apply` has held back, because writing many together is cheaper. Called before common code changes the
  /// tables, and before each commit.
  func flush() throws(DatabaseError)
  /// Forgets what `apply` has held back, after the transaction was rolled back.
  func discard()
}

/// A change of rows in the SQL of both stores.
struct WriteSQL {
  /// Changes one row. Triggers update the counts.
  var sqlite: String
  /// The names and types of the parameters, in their order. Each must be set before each run.
  var columns: String
  /// Changes many rows and their counts. It follows `WITH given AS (…)`, a table with these columns and a row for each run.
  var postgres: String
}

/// Compiles a statement. Within one event, statements must run in the order in which they were compiled.
typealias Prepare = (WriteSQL) throws(DatabaseError) -> any RowWrite

extension SinkTables {
  func count(_ change: Change) {}
  func flush() {}
  func discard() {}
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
  var fingerprint: Int64 {
    var hash = ContentHash()
    hash.add(UInt64(bitPattern: timestamp))
    hash.add(value)
    return Int64(bitPattern: hash.value)
  }
}
