/// How a broker's work in the cluster's bucket goes. It travels beside the reports of mirrors.
package struct BucketReport: WireStruct {
  /// The size of the records that the broker's partitions have in the bucket, and the offsets that it lacks.
  package var storedBytes: Int64 = 0
  package var pendingRecords: Int64 = 0
  /// The partitions of which the bucket may still have deleted records.
  package var pendingDeletions: Int32 = 0
  /// Milliseconds since the moment up to which the backup is complete, and what they may be. −1 without a backup.
  package var backupLag: Int64 = -1
  package var backupInterval: Int64 = -1
  /// The first few things that keep failing, and the number of all.
  package var problems: [String] = []
  package var problemCount: Int32 = 0
  private var laterFields = UnknownTags()

  package init() {}

  package var store: StoreReport? {
    get { (laterFields[0] as [StoreReport]).first }
    set { laterFields[0] = newValue.map { [$0] } ?? [StoreReport]() }
  }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&storedBytes)
    try c.int64(&pendingRecords)
    try c.int32(&pendingDeletions)
    try c.int64(&backupLag)
    try c.int64(&backupInterval)
    try c.strings(&problems)
    try c.int32(&problemCount)
    try c.tags(&laterFields)
  }

  /// Nil unless the bucket belongs to another history of the cluster.
  package var fork: BucketFork? {
    get { (laterFields[10] as [BucketFork]).first }
    set { laterFields[10] = newValue.map { [$0] } ?? [BucketFork]() }
  }
}

extension DescribeLogDirsResponse {
  /// Nil unless the request was `forMirrors`, and the broker has a bucket.
  package var bucket: BucketReport? {
    get { (unknownTags[10_001] as [BucketReport]).first }
    set { unknownTags[10_001] = newValue.map { [$0] } ?? [BucketReport]() }
  }
}
