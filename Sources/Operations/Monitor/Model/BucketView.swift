import Primitives
import Wire

/// The cluster's bucket, as the brokers that answer see it.
public struct BucketView: Codable, Sendable, Equatable {
  public var storedBytes: Int64 = 0
  /// Committed offsets that are not uploaded yet.
  public var pendingRecords: Int64 = 0
  /// Partitions of which the bucket may still have deleted records.
  public var pendingDeletions = 0
  /// What a restore could lose, and `streamsocial.backup.interval.ms`. Absent without a backup.
  public var backupLagMilliseconds: Int64?
  public var backupIntervalMilliseconds: Int64?
  /// The first few things that keep failing, and the number of all.
  public var problems: [String] = []
  public var problemCount = 0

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
    let backup = backupLagMilliseconds.map { "the backup is \(Phrase.time(Double($0))) behind" } ?? "there is no backup"
    return "Bucket: \(Phrase.bytes(Double(storedBytes))) of records; \(backup)"
  }
}

extension BucketView {
  /// Nil if there are no reports.
  init?(_ reports: [BucketReport]) {
    guard !reports.isEmpty else { return nil }
    let lag = reports.map(\.backupLag).filter { $0 >= 0 }.max()
    self.init(
      storedBytes: reports.reduce(0) { $0.adding(clamping: $1.storedBytes) },
      pendingRecords: reports.reduce(0) { $0.adding(clamping: $1.pendingRecords) },
      pendingDeletions: reports.reduce(0) { $0 + Int($1.pendingDeletions) }, backupLagMilliseconds: lag,
      backupIntervalMilliseconds: lag == nil ? nil : reports.map(\.backupInterval).max(),
      problems: Array(reports.flatMap(\.problems).sorted().prefix(10)),
      problemCount: reports.reduce(0) { $0 + Int($1.problemCount) })
  }
}

extension AlertRule {
  static func bucketFailing(_ context: Context) -> [Finding]? {
    guard context.model.verdict.word != .unknown else { return nil }
    guard let problem = context.model.bucket?.problem else { return [] }
    return [.bad(nil, problem, "mend it before the disks fill up; see docs/guides/bucket.md#when-the-bucket-fails")]
  }
}
