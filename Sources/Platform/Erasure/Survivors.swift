import Language
import Primitives
import Sinks
import Social

/// What the log still has after an erasure, as far as the cleaning of the results must know it.
struct Survivors {
  private let file: Scratch
  private let counts: PartitionCounts
  /// The results count no tags of older records.
  private let oldestTag: Int64
  /// An older report that the log lacks was lost in a gap. A newer one has arrived since the log was read.
  private let lostBefore: Int64

  /// `completeSince` is the time from which on `user-actions` has no gap.
  init(counts: PartitionCounts, now: Int64, completeSince: Int64) throws {
    file = try Scratch(tables: ["tag(key PRIMARY KEY)", "report(id PRIMARY KEY, has_evidence)"])
    self.counts = counts
    oldestTag = now - ResultCleaning.tagMemory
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
    guard record.timestamp >= oldestTag, let text = (try? Event(json: value))?.writing?.text else { return }
    for tag in Entity.tags(in: text) { try file.run("INSERT OR IGNORE INTO tag VALUES (?)", tag.key) }
  }

  /// What the results must remove. Whatever cannot be looked up stays.
  func cleaning(horizons: [PartitionName: Int64], time: Int64) -> ResultCleaning {
    var cleaning = ResultCleaning(horizons: horizons, time: time) { tag in
      (try? file.row("SELECT 1 FROM tag WHERE key = ?", tag) { _ in true } ?? false) ?? true
    }
    if flaw("the results keep erased evidence") { return cleaning }
    cleaning.hasLostEvidence = { report in
      let isOld: Bool = report.id.milliseconds < lostBefore
      let query: StaticString = "SELECT has_evidence FROM report WHERE id = ?"
      return (try? file.row(query, report) { $0.integer(0) == 0 } ?? isOld) ?? false
    }
    return cleaning
  }
}
