import Primitives
import Wire

/// The cluster's bucket, as the brokers that answer see it.
public struct BucketView: Codable, Sendable, Equatable {
  /// Absent unless each partition has a leader that answers, and has read its manifest.
  public var storedBytes: Int64?
  /// Committed offsets that are not known to be uploaded.
  public var pendingRecords: Int64 = 0
  /// Partitions of which the bucket may still have deleted records.
  public var pendingDeletions = 0
  /// What a restore could lose, and `streamsocial.backup.interval.ms`. Absent without a backup.
  public var backupLagMilliseconds: Int64?
  public var backupIntervalMilliseconds: Int64?
  /// The first few things that keep failing, and the number of all.
  public var problems: [String] = []
  public var problemCount = 0
  /// True if the store keeps deleted objects as old versions. Absent if no broker has seen that.
  public var keepsVersions: Bool?

  /// What is wrong, as a part of a sentence. Nil if all is well.
  var problem: String? {
    if let first = problems.first {
      let others = problemCount > 1 ? " (and \(Phrase.count(problemCount - 1, "more problem")))" : ""
      return "work in the bucket fails: \(Phrase.clean(first))\(others)"
    }
    guard let lag = backupLagMilliseconds, lag / 2 > max(15_000, backupIntervalMilliseconds ?? 0) else { return nil }
    return "the backup in the bucket is \(Phrase.time(Double(lag))) behind"
  }

  /// The line in `status`.
  var line: String {
    let size = storedBytes.map { "\(Phrase.bytes(Double($0))) of records" } ?? "the size is unknown"
    // A new leader needs its manifest to find the pending records, and has only their timestamps for their age.
    let least = storedBytes == nil || pendingRecords > 0 ? "at least " : ""
    let isPending = storedBytes != nil && pendingRecords > 0
    let pending = isPending ? ", and lacks \(Phrase.count(Int(clamping: pendingRecords), "offset"))" : ""
    let backup = backupLagMilliseconds.map { "the backup is \(least)\(Phrase.time(Double($0))) behind\(pending)" }
    let versions = keepsVersions == true ? "; the object store keeps deleted records as old versions" : ""
    return "Bucket: \(size); \(backup ?? "there is no backup")\(versions)"
  }
}

extension BucketView {
  /// Nil if there are no reports.
  ///
  /// - Parameters:
  ///   - answers: by broker. One without a bucket has no report.
  ///   - areAll: whether every partition's leader has answered.
  init?(_ answers: [Int32: BucketReport?], areAll: Bool) {
    let reports = answers.values.compactMap(\.self)
    guard !reports.isEmpty else { return nil }
    let lag = reports.map(\.backupLag).filter { $0 >= 0 }.max()
    let mismatches = BucketMismatches(answers).sentences
    let isKnown = areAll && mismatches.isEmpty && reports.allSatisfy { $0.storedBytes >= 0 }
    self.init(
      storedBytes: isKnown ? reports.reduce(Int64(0)) { $0.adding(clamping: $1.storedBytes) } : nil,
      pendingRecords: reports.reduce(0) { $0.adding(clamping: $1.pendingRecords) },
      pendingDeletions: reports.reduce(0) { $0 + Int($1.pendingDeletions) }, backupLagMilliseconds: lag,
      backupIntervalMilliseconds: lag == nil ? nil : reports.map(\.backupInterval).max(),
      problems: mismatches + Array(reports.flatMap(\.problems).sorted().prefix(10)),
      problemCount: reports.reduce(mismatches.count) { $0 + Int($1.problemCount) })
    if reports.contains(where: { $0.store?.keepsVersions == true }) { keepsVersions = true }
  }
}

extension AlertRule {
  static func bucketFailing(_ context: Context) -> [Finding]? {
    guard context.model.verdict.word != .unknown else { return nil }
    guard let problem = context.model.bucket?.problem else { return [] }
    return [.bad(nil, problem, "fix it before the disks fill up; see docs/guides/bucket.md#when-the-bucket-fails")]
  }
}
