import Sinks
import Social

/// E5: a report's evidence stays until it has expired or its post has a final takedown. A whole erasure then takes it
/// out of the log and the results. That of an imported report has expired from the start.
struct EvidencePromise {
  /// The records as they were written, and as erasure has left them.
  let written: [PartitionName: [LogRecord]]
  let erased: [PartitionName: [LogRecord]]
  /// From the beginning of the last erasure to its end.
  let time: ClosedRange<Int64>

  /// Returns the written records without the evidence that had to go. `rows` is the table `evidence` of the results.
  func check(rows: [String]) throws -> [PartitionName: [LogRecord]] {
    let rulings = written.flatMap { partition, records in records.compactMap { Self.event($0, partition)?.ruling } }
    let removed = Set(rulings.filter(\.erases).map(\.target))
    var expected = written
    for partition in SimulatedLogs.partitions {
      for (place, (original, present)) in zip(written[partition] ?? [], erased[partition] ?? []).enumerated() {
        // A report that came after the deletion of its user's account leaves no event.
        guard Self.event(original, partition)?.evidence != nil, let report = Self.event(present, partition),
          case .report(let target, _) = report.action
        else { continue }
        let expiry = removed.contains(target) || report.isImported ? 0 : original.timestamp + Evidence.lifeMilliseconds
        guard report.evidence == Evidence.nothing else {
          if expiry <= time.lowerBound { throw Broken(promise: "E5: the log still has the evidence of \(report.id)") }
          continue
        }
        if expiry > time.upperBound { throw Broken(promise: "E5: the evidence of \(report.id) is erased too early") }
        if rows.contains(where: { $0.contains(report.id.digits) && $0.hasSuffix("|\(original.timestamp)") }) {
          throw Broken(promise: "E5: the results still have the evidence of \(report.id)")
        }
        expected[partition]?[place].value = Blank.replacing([.evidence: Evidence.nothing], in: original.value)
      }
    }
    return expected
  }

  private static func event(_ record: LogRecord, _ partition: PartitionName) -> Event? {
    if case .event(let event) = RecordCheck.content(of: record, in: partition, MemoryLog.counts) { event } else { nil }
  }
}
