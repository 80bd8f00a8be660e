import Social

/// Events that retention, compaction or DeleteRecords has removed before the results had them. Blocks and deletions may
/// be among them, so only an operator may continue without them.
package enum LogGap {
  /// Whether results may do without the missing records before this offset.
  package typealias Consent = (PartitionName, _ end: Int64) -> Bool

  /// Whether results must already have the records before the log's start. The other topics expire by design.
  package static func isForbidden(before log: Range<Int64>, of partition: PartitionName, _ accepts: Consent) -> Bool {
    partition.topic == .userActions && log.lowerBound > 0 && !accepts(partition, log.lowerBound)
  }

  package static let refusal: String =
    "the log no longer has events that the views lack, possibly blocks and deletions. Restore newer views. To "
    + "continue without these events permanently, start the platform once with --partial-log"
}
