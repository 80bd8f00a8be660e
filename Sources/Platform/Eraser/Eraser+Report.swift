import Erasure
import Sinks
import Social
import Wire

extension Eraser {
  /// What an erasure has done, and which copies it has not reached.
  package struct Report: Sendable {
    package var outcome: ErasurePass.Outcome
    /// The folder or the database with the views that were cleaned.
    package var views: String
    package var blankedRecords: Int = 0
    /// The reports that still have their `Evidence`, which may be a deleted text.
    package var reportsWithEvidence: Int = 0
    /// Only the results and `import.db` were cleaned, because the logs follow their source.
    package var isStandby: Bool = false
    /// The last reports of the brokers that have a bucket, also in mirrors. Empty unless something is erased.
    package var buckets: [BucketReport] = []
    /// The addresses of the clusters that no longer use a bucket which may still have their backup.
    package var clustersWithDetachedBucket: [String] = []
    /// The URLs of the buckets that were replaced by another one.
    package var formerBuckets: [String] = []
    /// The folders with SQLite results of a platform that now uses PostgreSQL.
    package var formerResults: [String] = []
    package var otherPlatforms = OtherPlatforms()
    /// The partitions of `user-actions` that have lost events, here or in the source of a `repartition`. Deletions among
    /// those events cannot be carried out.
    package var partitionsWithGaps: [String] = []
    /// Those whose events are in other partitions. Deletions among these events cannot be carried out either.
    package var partitionsWithMisplacedEvents: [String] = []

    /// Nothing shows whether a bucket still has a backup from before it was disabled.
    package var backupWarning: String? {
      guard !isStandby, buckets.contains(where: { $0.backupLag < 0 }) else { return nil }
      return "the S3 backup is disabled, so the bucket lacks the archive. If it has an earlier backup, that has lost "
        + "the old events. To complete it, enable streamsocial.backup.interval.ms again"
    }

    /// The addresses of the buckets in which the erased records stay as old versions.
    package var bucketsWithVersions: [String] {
      Set(buckets.compactMap(\.store).filter(\.keepsVersions).map(\.address)).sorted()
    }

    /// Nothing in the cluster shows an offline copy, so each erasure states its scope.
    package var scope: String {
      "Views cleaned: those of \(SocialTopic.userActions.nameInCluster) in \(views). "
        + "Offline backups, promoted mirrors and other copies are not covered."
    }

    /// A line about the copies that reports keep. Empty if there are none.
    package var evidenceLine: String {
      guard reportsWithEvidence > 0 else { return "" }
      return
        "Copies of reported posts and profiles, which stay for \(Evidence.lifeDays) days even if these were deleted: "
        + "\(reportsWithEvidence)\n"
    }

    /// What must follow the words "is erased". Empty if no other copy is known.
    package var exception: String {
      var places: [String] = []
      if !clustersWithDetachedBucket.isEmpty {
        places.append(
          "in the bucket that the cluster at \(clustersWithDetachedBucket.joined(separator: " and ")) no longer uses. "
            + "If that backup still exists, delete it, or configure the bucket again and repeat the erasure")
      }
      if !formerBuckets.isEmpty {
        places.append(
          "in any backup that is left at the former bucket URL \(formerBuckets.joined(separator: " and ")). "
            + "See docs/guides/erasure.md#former-buckets")
      }
      if !bucketsWithVersions.isEmpty {
        places.append(
          "in the old versions that the object store keeps at \(bucketsWithVersions.joined(separator: " and ")). "
            + "Delete them there; see docs/reference/stores.md#versions-and-archives")
      }
      if !formerResults.isEmpty {
        places.append(
          "in the SQLite files of \(formerResults.joined(separator: ", ")). "
            + "Delete these folders if the platform now uses only PostgreSQL")
      }
      if !partitionsWithGaps.isEmpty {
        places.append(
          "in the log, if the deletion was among the events that \(partitionsWithGaps.joined(separator: ", ")) lost "
            + "to retention, compaction, DeleteRecords or a failure. "
            + "Send such a deletion again, and repeat the erasure")
      }
      if !partitionsWithMisplacedEvents.isEmpty {
        places.append(
          "in the log and the views, if the deletion was among the quarantined events that belong to "
            + "\(partitionsWithMisplacedEvents.joined(separator: ", ")). "
            + "`streamsocial repartition` moves them to the right partitions")
      }
      places += otherPlatforms.exceptions
      return places.isEmpty ? "" : ", except " + places.joined(separator: ". It also remains ")
    }
  }
}
