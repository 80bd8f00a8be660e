import Social

/// What a store must remove after an erasure, besides the bytes of deleted rows.
///
/// - The copies of invalid records in `aside`. The log or its history still has those of living users.
/// - The handles of deleted accounts in `former`. They become pseudonyms.
/// - The counts of tags in `tag_hour` that only erased texts had.
/// - The `Evidence` that the log no longer has.
package struct ResultCleaning {
  /// `tag_hour` has no count of an older record.
  package static let tagMemory = AnalyticsTables.memory + AnalyticsTables.day

  /// The offset below which each partition is erased or has expired. Partitions that have lost nothing are missing.
  package var horizons: [PartitionName: Int64]
  /// The last hour of `tag_hour` that an erased text can have counted in.
  package var lastHour: Int64
  /// Whether a record that is not erased has the tag with this key.
  package var isLiving: (String) -> Bool
  /// Whether the evidence of a report is erased in the log. A report is named like a post, by its user and its id.
  package var hasLostEvidence: (_ report: PostID) -> Bool = { _ in false }

  /// `time`: that of the newest cut.
  package init(horizons: [PartitionName: Int64], time: Int64, isLiving: @escaping (String) -> Bool) {
    self.horizons = horizons
    lastHour = (time + RecordCheck.clockTolerance) / AnalyticsTables.hour
    self.isLiving = isLiving
  }
}

extension Sink {
  /// The most users that one post notifies by mentions.
  package static var maximumMentions: Int { NotificationTables.maximumMentions }
}
