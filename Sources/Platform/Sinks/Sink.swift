import Database
import Primitives
import Social

/// The five consumers of the platform. Each is a consumer group, and has a file for each partition that it reads.
public enum Sink: String, CaseIterable, Sendable {
  case timeline, notifications
  case searchIndex = "search-index"
  case analytics, recommendations

  /// The topics that it reads.
  public var topics: [SocialTopic] { self == .analytics ? SocialTopic.allCases : [.userActions] }

  var schema: String {
    switch self {
    case .timeline: TimelineTables.schema
    case .notifications: NotificationTables.schema
    case .searchIndex: SearchTables.schema
    case .analytics: AnalyticsTables.schema
    case .recommendations: TasteTables.schema
    }
  }

  /// Increase this when the schema or the meaning of a table changes. The files are then rebuilt from the log.
  var version: Int64 { self == .searchIndex || self == .recommendations ? 1 : 2 }

  func tables(_ connection: Connection) throws(DatabaseError) -> any SinkTables {
    switch self {
    case .timeline: try TimelineTables(connection)
    case .notifications: try NotificationTables(connection)
    case .searchIndex: try SearchTables(connection)
    case .analytics: try AnalyticsTables(connection)
    case .recommendations: try TasteTables(connection)
    }
  }

  /// Whether this event can change the sink's tables.
  func uses(_ action: Event.Action) -> Bool {
    switch action {
    case .deleteAccount: true
    case .post: self == .searchIndex || self == .timeline || self == .analytics
    case .delete: self != .recommendations
    case .comment, .share, .like, .follow: self != .searchIndex
    case .unlike, .unfollow: self != .searchIndex && self != .recommendations
    case .mute, .unmute: self == .timeline || self == .analytics
    case .view, .click, .save, .react, .system: self == .analytics
    }
  }
}

/// Applies events to a sink's tables. The tables must depend only on the partition's log, not on a clock or random
/// numbers.
///
/// Rows about a user's actions have a column `user`. When an account is deleted, common code deletes its rows from all
/// these tables. Triggers update the counts and indexes that depend on them.
///
/// With wrong clocks, an event can come again after its id was forgotten. An insert must not fail then, because the
/// consumer would try it again forever.
protocol SinkTables {
  func apply(_ event: Event, _ record: LogRecord) throws(DatabaseError)
  /// Deletes old rows. Called after each minute of the log's time. `now`: Unix milliseconds.
  func expire(now: Int64) throws(DatabaseError)
  /// Writes what `apply` has held back, because writing many together is cheaper. Called before common code changes the
  /// tables, and before each commit.
  func flush() throws(DatabaseError)
  /// Forgets what `apply` has held back, after the transaction was rolled back.
  func discard()
}

extension SinkTables {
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
