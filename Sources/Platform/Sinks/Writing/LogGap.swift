import Social

/// Events that retention or DeleteRecords has removed before the results had them. Blocks and deletions may be among
/// them, so only an operator may continue without them.
package enum LogGap {
  /// The other sinks only count, or propose posts that the timeline then checks.
  package static func matters(to sink: Sink, in partition: PartitionName, log: Range<Int64>) -> Bool {
    (sink == .timeline || sink == .notifications) && partition.topic == .userActions && log.lowerBound > 0
  }

  package static let refusal: String =
    "the log no longer has events that the views lack, possibly blocks and deletions. Restore newer views. To "
    + "continue without these events permanently, start the platform once with --partial-log"
}
