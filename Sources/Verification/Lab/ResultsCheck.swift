import Checker
import CheckerInput
import Database
import KafkaClient
import Sinks
import Social

/// Compares the consumers' results with the log. The checker computes the expected results, and shares no code with the
/// consumers.
///
/// It also works while they write, because a partition's results must match exactly the records below their offset.
public struct ResultsCheck: Sendable {
  /// The comparison for one partition of one sink.
  public struct Finding: Sendable, Equatable {
    public var sink: Sink
    public var partition: PartitionName
    /// All records below this offset are in the results. 0 if there are no results yet.
    public var next: Int64
    /// The number of records that were not in the results yet.
    public var missing: Int64
    /// The first difference from the log. Nil if all tables are correct.
    public var difference: String?
    /// The log no longer has its first records, so the results cannot be checked.
    public var logStartIsGone = false
    /// The results are from an older version of the consumer, which is rebuilding them. So they cannot be checked.
    public var isOutdated = false
    /// Whether the results were compared with the log.
    public var isChecked: Bool { !logStartIsGone && !isOutdated }
  }

  let bootstrapServers: String
  /// The directory with the sinks' folders.
  let directory: String
  let sinks: [Sink]
  /// Nil if the check may take as long as it needs.
  var limit: RunLimit?

  public init(bootstrapServers: String, directory: String, sinks: [Sink] = Sink.allCases) {
    self.bootstrapServers = bootstrapServers
    self.directory = directory
    self.sinks = sinks
  }

  /// Returns when the results include all present records, or after the limit. `report` gets the number of records that
  /// the slowest consumer still lacks.
  func waitUntilCurrent(_ counts: PartitionCounts, limit: Duration, report: (Int64) -> Void) async throws {
    let log = try await ranges(of: PartitionNumbers(counts).names)
    let reader = SocialReader(directory: directory)
    let deadline = ContinuousClock.now + limit
    while ContinuousClock.now < deadline {
      let left = try await WorkerThread.run { () throws(DatabaseError) in try missing(from: log, reader) }
      if left == 0 { return }
      report(left)
      try await Task.sleep(for: .milliseconds(50))
    }
  }

  private func missing(
    from log: [PartitionName: Range<Int64>], _ reader: SocialReader
  ) throws(DatabaseError) -> Int64 {
    var most: Int64 = 0
    for sink in sinks {
      let progress = try reader.progress(of: sink)
      var left: Int64 = 0
      for (partition, range) in log where sink.topics.contains(partition.topic) {
        left += max(0, range.upperBound - (progress[partition]?.next ?? range.lowerBound))
      }
      most = max(most, left)
    }
    return most
  }

  /// Checks every partition, two at a time. `report` gets the number of finished partitions.
  public func run(
    _ counts: PartitionCounts, report: @Sendable (_ done: Int, _ all: Int) -> Void = { _, _ in }
  ) async throws -> [Finding] {
    let partitions = PartitionNumbers(counts).names
    let logs = try await ranges(of: partitions)
    return try await withThrowingTaskGroup(of: [Finding].self) { group in
      var rest = partitions[...]
      func startNext() {
        guard let partition = rest.popFirst(), let log = logs[partition] else { return }
        group.addTask { try await WorkerThread.run { try check(partition, counts, log) } }
      }
      for _ in 0..<2 { startNext() }
      var findings: [Finding] = []
      var done = 0
      while let found = try await group.next() {
        findings += found
        done += 1
        report(done, partitions.count)
        startNext()
      }
      return findings.sorted { ($0.sink.place, $0.partition) < ($1.sink.place, $1.partition) }
    }
  }

  /// The present offsets of each partition's log.
  func ranges(of partitions: [PartitionName]) async throws(LabError) -> [PartitionName: Range<Int64>] {
    let places = partitions.map { TopicPartition($0.topic.name, PartitionID($0.partition)) }
    let starts: [TopicPartition: Int64]
    let ends: [TopicPartition: Int64]
    do throws(BrokerError) {
      let admin = try await Admin.connect(to: bootstrapServers)
      starts = try await admin.offsets(of: places, at: .earliest)
      ends = try await admin.offsets(of: places, at: .latest)
    } catch {
      throw LabError("\(error)")
    }
    var ranges: [PartitionName: Range<Int64>] = [:]
    for (name, place) in zip(partitions, places) {
      guard let start = starts[place], let end = ends[place], start <= end else {
        throw LabError("\(name) has no leader that answers")
      }
      ranges[name] = start..<end
    }
    return ranges
  }

  /// Reads the log once, and compares each sink's tables when it reaches their offset. Blocks the thread.
  private func check(
    _ partition: PartitionName, _ counts: PartitionCounts, _ log: Range<Int64>
  ) throws -> [Finding] {
    var findings: [Finding] = []
    var waiting: [(sink: Sink, contents: PartitionContents)] = []
    for sink in sinks where sink.topics.contains(partition.topic) {
      let contents = try PartitionContents(sink, partition, in: directory)
      let next = contents?.next ?? log.lowerBound
      var finding = Finding(sink: sink, partition: partition, next: next, missing: max(0, log.upperBound - next))
      finding.logStartIsGone = log.lowerBound > 0 && contents != nil
      finding.isOutdated = contents?.isOutdated ?? false
      findings.append(finding)
      if let contents, finding.isChecked { waiting.append((sink, contents)) }
    }
    waiting.sort { $0.contents.next < $1.contents.next }
    // An operator may have told one consumer to skip a record that the others have processed.
    var folds: [Set<String>: Expected] = [:]
    for (_, contents) in waiting {
      folds[contents.skipped] = Expected(
        topic: partition.topic.name, partition: partition.partition, partitions: counts[partition.topic],
        grammar: .platform)
    }
    // A loop over the dictionary's own keys would make each change copy all events.
    let skips = Array(folds.keys)
    func compare(upTo offset: Int64) {
      while let (sink, contents) = waiting.first, contents.next <= offset {
        waiting.removeFirst()
        guard let index = findings.firstIndex(where: { $0.sink == sink }) else { continue }
        findings[index].difference = folds[contents.skipped]?.difference(
          of: sink.rawValue, contents.tables, clock: contents.clock)
      }
    }
    var lastRecord: Int64 = -1
    try LogRead.each([partition], bootstrapServers: bootstrapServers) { record in
      lastRecord = record.offset
      compare(upTo: record.offset)
      if waiting.isEmpty || limit?.hasPassed ?? false { return false }
      let fields = record.value.flatMap { RecordFields.of($0) }
      for skipped in skips {
        folds[skipped]?.read(
          offset: record.offset, timestamp: record.timestamp,
          fields: skipped.contains("\(record.offset)") ? nil : fields)
      }
      return true
    }
    try limit?.check()
    compare(upTo: .max)
    // Only markers and records of open or aborted transactions follow.
    for index in findings.indices where findings[index].isChecked && findings[index].next > lastRecord {
      findings[index].missing = 0
    }
    return findings
  }
}

extension PartitionContents {
  fileprivate var skipped: Set<String> { tables["skip"] ?? [] }
}

extension Sink {
  fileprivate var place: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}
