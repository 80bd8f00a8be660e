import Database
import Social

public enum WriteOutcome: Sendable, Equatable {
  case applied
  /// Continue to read at the partition's position, because offsets were missing or the results are being rebuilt.
  case readAgain
  /// Another process has claimed the partition. Claim it again if it is still assigned.
  case fenced
}

/// Writes one sink's results for the partitions that it has claimed. Results and offsets change in one transaction, so
/// every record counts once. Use it from one thread only.
public protocol ResultWriter: AnyObject {
  /// In these topics, a missing record is no sign of another log, and no reason to rebuild the results.
  var compactedTopics: Set<SocialTopic> { get set }

  /// Claims partitions, each with the present offsets of its log. Their previous owners can no longer write. Returns
  /// those that could not be claimed.
  func claim(_ logs: [PartitionName: Range<Int64>]) -> [PartitionName: SinkError]
  func release(_ partition: PartitionName)
  /// The offset to read next, and that of the first record that is not in the results. Nil without a claim.
  func offsets(of partition: PartitionName) -> (position: Int64, next: Int64)?
  /// Adds records in the order of the log. After a failure, release the partition and claim it again.
  func apply(_ records: [PartitionName: [LogRecord]]) -> [PartitionName: Result<WriteOutcome, DatabaseError>]
  /// The claims that no longer hold. Without new records, no write would notice this.
  func lost() -> [PartitionName]
}
