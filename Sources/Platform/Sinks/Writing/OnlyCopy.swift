import Social

/// Results that have events which the log has dropped. Only an operator may give them up.
package enum OnlyCopy {
  /// The other topics expire by design, and their results with them.
  package static func applies(to partition: PartitionName, log: Range<Int64>, isCompacted: Bool) -> Bool {
    partition.topic == .userActions && (log.lowerBound > 0 || isCompacted)
  }

  /// Why a consumer stops at a log that has lost its end or was replaced.
  package static func refusal(of sink: Sink) -> String {
    "the results have records that the log lacks. The log was also trimmed or compacted, so new results would lack old "
      + "posts. To discard these permanently: streamsocial rebuild \(sink.rawValue) --partial-log"
  }
}
