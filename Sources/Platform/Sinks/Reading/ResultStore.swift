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
  func asides(_ kind: AsideKind, of sink: Sink, only partitions: Set<PartitionName>?, limit: Int)
    throws(DatabaseError) -> [SocialReader.Aside]
  func errors(of sink: Sink) -> SinkErrors
  func rebuild(_ sink: Sink) throws(DatabaseError) -> Int
  func skip(_ sink: Sink, _ partition: PartitionName) throws(DatabaseError) -> Int64?
  /// A number that changes with each training of the model for recommendations. Nil if there is no model.
  func modelVersion() throws(DatabaseError) -> Int64?
  func model() throws(DatabaseError) -> StoredModel
  /// Replaces both parts of the `StoredModel` in one transaction.
  func replaceModel(_ model: ItemModel, _ authors: [UserID], ranking: [UInt8]) throws(DatabaseError)
}
