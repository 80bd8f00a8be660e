import Checker
import CheckerInput
import KafkaClient
import Sinks
import Social

/// Takes one partition's log, and compares each sink's tables when it reaches their offset.
final class PartitionCheck {
  struct Result: Sendable {
    var findings: [ResultsCheck.Finding] = []
    /// What the partition adds to the counts that it shares with the others.
    var counts: [Sink: [String: Set<String>]] = [:]
  }

  private let sharesCounts: Bool
  private var result = Result()
  private var waiting: [(sink: Sink, contents: PartitionContents)] = []
  /// By the skipped offsets, because an operator may have told one consumer to skip a record that the others have used.
  private var folds: [Set<String>: Expected] = [:]
  private var lastRecord: Int64 = -1

  init(
    _ partition: PartitionName, _ counts: PartitionCounts, log: Range<Int64>, _ contents: [(Sink, PartitionContents?)],
    sharesCounts: Bool, erasedUntil: Int64? = nil
  ) {
    self.sharesCounts = sharesCounts
    for (sink, contents) in contents {
      let next = contents?.next ?? log.lowerBound
      var finding = ResultsCheck.Finding(
        sink: sink, partition: partition, next: next, missing: max(0, log.upperBound - next))
      finding.logStartIsGone = log.lowerBound > 0 && contents != nil
      finding.isOutdated = contents?.isOutdated ?? false
      result.findings.append(finding)
      guard let contents, finding.isChecked else { continue }
      waiting.append((sink, contents))
      folds[contents.skipped] = Expected(
        topic: partition.topic.name, partition: partition.partition, partitions: counts[partition.topic],
        grammar: .platform)
      folds[contents.skipped]?.erasedUntil = erasedUntil
    }
    waiting.sort { $0.contents.next < $1.contents.next }
  }

  /// False if no more records are needed.
  func read(_ record: ConsumedRecord) -> Bool {
    // The history may have given it already.
    guard record.offset > lastRecord else { return !waiting.isEmpty }
    lastRecord = record.offset
    compare(upTo: record.offset)
    if waiting.isEmpty { return false }
    let fields = record.value.flatMap { RecordFields.of($0) }
    // A loop over the dictionary's own keys would make each change copy all events.
    for skipped in Array(folds.keys) {
      folds[skipped]?.read(
        offset: record.offset, timestamp: record.timestamp, fields: skipped.contains("\(record.offset)") ? nil : fields)
    }
    return true
  }

  /// Call it at the end of the log.
  func finish() -> Result {
    compare(upTo: .max)
    // Only markers and records of open or aborted transactions follow.
    for (index, finding) in result.findings.enumerated() where finding.isChecked && finding.next > lastRecord {
      result.findings[index].missing = 0
    }
    return result
  }

  private func compare(upTo offset: Int64) {
    while let (sink, contents) = waiting.first, contents.next <= offset {
      waiting.removeFirst()
      guard let index = result.findings.firstIndex(where: { $0.sink == sink }), let fold = folds[contents.skipped]
      else { continue }
      if sharesCounts {
        let found = fold.compare(sink.rawValue, contents.tables, clock: contents.clock)
        (result.findings[index].difference, result.counts[sink]) = (found.difference, found.counts)
      } else {
        result.findings[index].difference = fold.difference(of: sink.rawValue, contents.tables, clock: contents.clock)
      }
    }
  }
}

extension PartitionContents {
  fileprivate var skipped: Set<String> { tables["skip"] ?? [] }
}
