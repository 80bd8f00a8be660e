import Primitives
import Sinks
import Social

/// What the log still has after an erasure, as far as the cleaning of the results must know it.
struct Survivors {
  private let file: Scratch
  private let counts: PartitionCounts
  /// An older report that the log lacks was lost in a gap. A newer one has arrived since the log was read.
  private let lostBefore: Int64

  /// `completeSince` is the time from which on `user-actions` has no gap.
  init(counts: PartitionCounts, now: Int64, completeSince: Int64) throws {
    file = try Scratch(tables: ["report(id PRIMARY KEY, has_evidence)"])
    self.counts = counts
    lostBefore = max(completeSince, now - Evidence.lifeMilliseconds)
  }

  /// Takes the next record of a partition.
  func note(_ record: StoredRecord, of partition: PartitionName) throws {
    guard let value = record.value else { return }
    if value.starts(with: Evidence.opening),
      case .event(let report) = RecordCheck.content(of: record.forSinks, in: partition, counts)
    {
      // The results have the first copy of a report.
      let hasEvidence = report.evidence != Evidence.nothing
      try file.run("INSERT OR IGNORE INTO report VALUES (?, ?)", report.postID, hasEvidence ? 1 : 0)
    }
  }

  /// What the results must remove. Whatever cannot be looked up stays.
  func cleaning(horizons: [PartitionName: Int64]) -> ResultCleaning {
    var cleaning = ResultCleaning(horizons: horizons)
    if flaw("the results keep erased evidence") { return cleaning }
    cleaning.hasLostEvidence = { report in
      let isOld: Bool = report.id.milliseconds < lostBefore
      let query: StaticString = "SELECT has_evidence FROM report WHERE id = ?"
      return (try? file.row(query, report) { $0.integer(0) == 0 } ?? isOld) ?? false
    }
    return cleaning
  }
}
