import Checker
import CheckerInput
import Database
import KafkaClient
import Sinks
import Social

/// Compares each sink's tables with one partition's log up to their offset. Both wait in temporary files and are
/// compared one shard at a time, so the memory does not grow with the log.
final class PartitionCheck {
  private static let recordsPerShard = 20_000
  /// Tables that every shard needs.
  private static let metadata: Set = ["skip", "inherited", "retention"]

  private let partition: PartitionName
  private let log: Range<Int64>
  private let shards: [Shard]
  private let records: RecordSpool
  private let rows: RowSpool
  private let counts: CountCheck
  private let sharesCounts: Bool
  /// It has read no record.
  private var emptyFold: Expected
  private var findings: [Sink: ResultsCheck.Finding] = [:]
  /// In the order of their offsets.
  private var checked: [(sink: Sink, contents: PartitionContents)] = []
  private var lastRecord: Int64 = -1
  private var failure: DatabaseError?

  /// `sharedCounts` is nil if each partition stores its own counts.
  init(_ partition: PartitionName, _ partitions: PartitionCounts, log: Range<Int64>, sharedCounts: CountCheck?) throws {
    self.partition = partition
    self.log = log
    shards = Shard.all(for: log.count, size: Self.recordsPerShard)
    records = try RecordSpool()
    rows = try RowSpool()
    counts = try sharedCounts ?? CountCheck()
    sharesCounts = sharedCounts != nil
    emptyFold = Expected(
      topic: partition.topic.name, partition: partition.partition, partitions: partitions[partition.topic],
      grammar: .platform)
  }

  /// Receives the rows of the contents for `add`.
  func spill(of sink: Sink) -> PartitionContents.Spill {
    { [rows, counts] table, row throws(DatabaseError) in
      if Self.metadata.contains(table) { return false }
      try (SharedCounts.tables.contains(table) ? counts.stored : rows).add(row, to: table, of: sink)
      return true
    }
  }

  /// Call it for each sink before the first record.
  func add(_ contents: PartitionContents?, of sink: Sink) {
    let next = contents?.next ?? log.lowerBound
    var finding = ResultsCheck.Finding(
      sink: sink, partition: partition, next: next, missing: max(0, log.upperBound - next))
    finding.logStartIsGone = log.lowerBound > 0 && contents != nil
    finding.isOutdated = contents?.isOutdated ?? false
    findings[sink] = finding
    guard let contents, finding.isChecked else { return }
    checked.append((sink, contents))
    checked.sort { $0.contents.next < $1.contents.next }
  }

  /// False if no more records are needed.
  func read(_ record: ConsumedRecord) -> Bool {
    // The history may have given it already.
    let isNew = record.offset > lastRecord
    lastRecord = max(lastRecord, record.offset)
    guard failure == nil, let end = checked.last?.contents.next, lastRecord < end else { return false }
    guard isNew else { return true }
    let value = record.value ?? []
    let routing =
      shards.count == 1
      ? Expected.Routing() : emptyFold.routing(timestamp: record.timestamp, fields: RecordFields.of(value))
    do throws(DatabaseError) {
      try records.add(LogRecord(offset: record.offset, timestamp: record.timestamp, value: value), routing)
    } catch { failure = error }
    return failure == nil
  }

  /// Call it at the end of the log.
  func finish(within limit: RunLimit?) throws -> [ResultsCheck.Finding] {
    if let failure { throw failure }
    try records.sort(skipped: checked.flatMap(\.contents.skipped).compactMap { Int64($0) })
    for shard in shards {
      try limit?.check()
      try check(shard)
    }
    for (sink, contents) in checked where !sharesCounts && findings[sink]?.difference == nil {
      let tables = contents.tables.filter { SharedCounts.tables.contains($0.key) || $0.key == "retention" }
      findings[sink]?.difference = try counts.difference(of: sink, unspilled: tables, clock: contents.clock)
    }
    // Only markers and records of open or aborted transactions follow.
    for (sink, finding) in findings where finding.isChecked && finding.next > lastRecord { findings[sink]?.missing = 0 }
    return Array(findings.values)
  }

  private func check(_ shard: Shard) throws {
    var fold = emptyFold
    fold.shard = shards.count == 1 ? nil : shard
    // An operator may have told one consumer to skip a record that the others have used.
    let skipLists = Set(checked.map(\.contents.skipped))
    var folds = Dictionary(uniqueKeysWithValues: skipLists.map { ($0, fold) })
    var waiting = checked[...]
    func compareSinks(upTo offset: Int64) throws {
      while let (sink, contents) = waiting.first, contents.next <= offset {
        waiting.removeFirst()
        if let expected = folds[contents.skipped] { try compare(contents, of: sink, with: expected, in: shard) }
      }
    }
    try records.each(in: shard) { record in
      try compareSinks(upTo: record.offset)
      let fields = RecordFields.of(record.value)
      for skipped in skipLists {
        let isSkipped = skipped.contains("\(record.offset)")
        folds[skipped]?.read(offset: record.offset, timestamp: record.timestamp, fields: isSkipped ? nil : fields)
      }
    }
    try compareSinks(upTo: .max)
  }

  private func compare(_ contents: PartitionContents, of sink: Sink, with expected: Expected, in shard: Shard) throws {
    var tables = contents.tables.filter { !SharedCounts.tables.contains($0.key) }
    try rows.each(of: sink, in: shard) { tables[$0]?.insert($1) }
    let found = expected.compare(sink.rawValue, tables, clock: contents.clock)
    if findings[sink]?.difference == nil { findings[sink]?.difference = found.difference }
    try counts.expect(found.counts, of: sink)
  }
}

extension PartitionContents {
  fileprivate var skipped: Set<String> { tables["skip"] ?? [] }
}
