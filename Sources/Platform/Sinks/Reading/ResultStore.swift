import Database
import Social

/// What `SocialReader` needs from SQLite or PostgreSQL.
package protocol ResultStore: Sendable {
  /// The directory, or the database.
  var description: String { get }

  /// The tables are empty if the sink has no results yet.
  func read<Result: Sendable>(_ sink: Sink, _ body: (any SinkRows) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  func progress(of sink: Sink, only partitions: Set<PartitionName>?) throws(DatabaseError)
    -> [PartitionName: SocialReader.Progress]
  func asides(of sink: Sink, only partitions: Set<PartitionName>?, limit: Int) throws(DatabaseError)
    -> [SocialReader.Aside]
  func errors(of sink: Sink) -> SinkErrors
  func rebuild(_ sink: Sink) throws(DatabaseError) -> Int
  func skip(_ sink: Sink, _ partition: PartitionName) throws(DatabaseError) -> Int64?
  /// All authors of the model for recommendations, and the weights of those that are `wanted`.
  func model(wanted: [UserID]) throws(DatabaseError) -> StoredModel
  func replaceModel(_ model: ItemModel, _ authors: [UserID]) throws(DatabaseError)
  /// Shuts earlier releases out, because they would ignore a lock. It does nothing to sealed results.
  func seal() throws(DatabaseError)
}

package struct StoredModel {
  package var authors: [UserID] = []
  /// For each author of the model, a `Float`.
  package var weights: [UserID: [UInt8]] = [:]

  package init(authors: [UserID] = []) { self.authors = authors }
}
