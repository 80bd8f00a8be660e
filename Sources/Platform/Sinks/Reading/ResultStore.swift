import Database
import Social

/// Where a platform keeps its results.
public enum ResultPlace: Sendable, CustomStringConvertible {
  /// SQLite files, in the directory with the sinks' folders.
  case files(String)
  case database(PostgresStore)

  public var database: PostgresStore? { if case .database(let store) = self { store } else { nil } }

  /// For new topics. The numbers can only change by a copy, and a database has no cost for each partition.
  public var newCounts: PartitionCounts {
    database == nil ? .standard : PartitionCounts(userActions: 48, contentInteractions: 3, systemEvents: 1)
  }

  public var description: String {
    switch self {
    case .files(let directory): directory
    case .database(let store): store.description
    }
  }
}

/// What `SocialReader` needs from SQLite or PostgreSQL.
protocol ResultStore: Sendable {
  /// The tables are empty if the sink has no results yet.
  func read<Result: Sendable>(_ sink: Sink, _ body: (any SinkRows) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  func progress(of sink: Sink, only partitions: Set<PartitionName>?) throws(DatabaseError)
    -> [PartitionName: SocialReader.Progress]
  func asides(of sink: Sink, only partitions: Set<PartitionName>?, limit: Int) throws(DatabaseError)
    -> [SocialReader.Aside]
  func errors(of sink: Sink) -> SinkErrors
  /// All authors of the model for recommendations, and the weights of those that are `wanted`.
  func model(wanted: [UserID]) throws(DatabaseError) -> StoredModel
  func replaceModel(_ model: ItemModel, _ authors: [UserID]) throws(DatabaseError)
}

struct StoredModel {
  var authors: [UserID] = []
  /// For each author of the model, a `Float`.
  var weights: [UserID: [UInt8]] = [:]
}
