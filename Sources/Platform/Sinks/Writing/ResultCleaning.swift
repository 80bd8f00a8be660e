import Social

/// What a store must remove after an erasure, besides the bytes of deleted rows.
///
/// - The copies of invalid records in `aside`. The log or its history still has those of living users.
/// - The handles of deleted accounts in `former`. They become pseudonyms.
/// - The `Evidence` that the log no longer has.
package struct ResultCleaning {
  /// The offset below which each partition is erased or has expired. Partitions that have lost nothing are missing.
  package var horizons: [PartitionName: Int64]
  /// Whether the evidence of a report is erased in the log. A report is named like a post, by its user and its id.
  package var hasLostEvidence: (_ report: PostID) -> Bool = { _ in false }

  package init(horizons: [PartitionName: Int64]) { self.horizons = horizons }
}

extension Sink {
  /// The most users that one post notifies by mentions.
  package static var maximumMentions: Int { NotificationTables.maximumMentions }
}
