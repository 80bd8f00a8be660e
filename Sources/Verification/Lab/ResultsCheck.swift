import BrokerLogs
import Checker
import Database
import Erasure
import KafkaClient
import PostgresResults
import Results
import SQLiteResults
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
    /// Compaction has removed records, so the results cannot be checked.
    public var logIsCompacted = false
    /// The results are from an older version of the consumer, which is rebuilding them. So they cannot be checked.
    public var isOutdated = false
    /// Whether the results were compared with the log.
    public var isChecked: Bool { !logStartIsGone && !logIsCompacted && !isOutdated }
  }

  let bootstrapServers: String
  let results: ResultPlace
  let sinks: [Sink]
  /// Nil if the check may take as long as it needs.
  var limit: RunLimit?

  public init(bootstrapServers: String, results: ResultPlace, sinks: [Sink] = Sink.allCases) {
    self.bootstrapServers = bootstrapServers
    self.results = results
    self.sinks = sinks
  }

  /// Returns when the results include all present records, or after the limit. `report` gets the number of records that
  /// the slowest consumer still lacks.
  func waitUntilCurrent(_ counts: PartitionCounts, limit: Duration, report: (Int64) -> Void) async throws {
    let log = try await ranges(of: PartitionNumbers(counts).names)
    let reader = SocialReader(results)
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

  /// Checks every partition, on two threads. `report` gets the number of finished partitions.
  public func run(
    _ counts: PartitionCounts, report: @Sendable (_ done: Int, _ all: Int) -> Void = { _, _ in }
  ) async throws -> [Finding] {
    let partitions = PartitionNumbers(counts).names
    let present = try await ranges(of: partitions)
    let (logs, hasHistory) = try await withHistories(present)
    var snapshots: [Sink: PostgresSnapshot] = [:]
    let sums = try CountCheck()
    if let store = results.database {
      for sink in sinks { snapshots[sink] = try await WorkerThread.run { try Self.snapshot(of: sink, in: store, sums) } }
    }
    var findings = [Finding]()
    try await withThrowingTaskGroup(of: [[Finding]].self) { [snapshots] group in
      var rest = Self.groups(partitions, logs)[...]
      func startNext() {
        guard let some = rest.popFirst() else { return }
        group.addTask { try await WorkerThread.run { try check(some, counts, logs, snapshots, sums, hasHistory) } }
      }
      for _ in 0..<2 { startNext() }
      var done = 0
      while let results = try await group.next() {
        findings += results.joined()
        done += results.count
        report(done, partitions.count)
        startNext()
      }
    }
    findings.sort { ($0.sink.place, $0.partition) < ($1.sink.place, $1.partition) }
    for (sink, snapshot) in snapshots where findings.allSatisfy({ $0.sink != sink || $0.isChecked }) {
      guard let first = findings.firstIndex(where: { $0.sink == sink }), findings[first].difference == nil else { continue }
      let difference = try await WorkerThread.run {
        try sums.difference(of: sink, unspilled: snapshot.counts, clock: snapshot.clock)
      }
      findings[first].difference = difference.map { "the counts of all partitions, \($0)" }
    }
    if findings.contains(where: { $0.difference != nil }) {
      for (partition, log) in try await ranges(of: partitions)
      where logs[partition]?.lowerBound == 0 && log.lowerBound != present[partition]?.lowerBound {
        throw LabError("the start of \(partition) has moved during the check, as in an erasure. Check again")
      }
    }
    return findings
  }

  /// Blocks the thread.
  private static func snapshot(of sink: Sink, in store: PostgresStore, _ sums: CountCheck) throws -> PostgresSnapshot? {
    try PostgresSnapshot(sink, in: store) { table, row throws(DatabaseError) in
      try sums.stored.add(row, to: table, of: sink)
      return true
    }
  }

  /// The logs together with what erasure has moved to their histories, and whether there is any history.
  private func withHistories(_ present: [PartitionName: Range<Int64>]) async throws
    -> ([PartitionName: Range<Int64>], hasHistory: Bool)
  {
    let histories = Histories(servers: bootstrapServers)
    var (logs, hasHistory) = (present, false)
    for (partition, log) in present where log.lowerBound > 0 {
      let beginning = try await histories.beginning(of: partition)
      if beginning.isWhole { logs[partition] = 0..<log.upperBound }
      if beginning.edition != nil { hasHistory = true }
    }
    return (logs, hasHistory)
  }

  /// Small partitions are read together, because a client takes longer to start than to read one.
  private static func groups(_ partitions: [PartitionName], _ logs: [PartitionName: Range<Int64>]) -> [[PartitionName]] {
    var (groups, size) = ([[PartitionName]](), Int.max / 2)
    for partition in partitions {
      let count = (logs[partition]?.count ?? 0) + 100
      if size + count > 50_000 { (groups, size) = (groups + [[]], 0) }
      groups[groups.count - 1].append(partition)
      size += count
    }
    return groups
  }

  /// The present offsets of each partition's log.
  func ranges(of partitions: [PartitionName]) async throws(LabError) -> [PartitionName: Range<Int64>] {
    let places = partitions.map { TopicPartition($0.topic.nameInCluster, PartitionID($0.partition)) }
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

  /// Reads the log once. Blocks the thread.
  private func check(
    _ partitions: [PartitionName], _ counts: PartitionCounts, _ logs: [PartitionName: Range<Int64>],
    _ snapshots: [Sink: PostgresSnapshot], _ sums: CountCheck, _ hasHistory: Bool
  ) throws -> [[Finding]] {
    var checks: [PartitionName: PartitionCheck] = [:]
    for partition in partitions {
      let check = try PartitionCheck(
        partition, counts, log: logs[partition] ?? 0..<0, sharedCounts: results.database == nil ? nil : sums)
      for sink in sinks where sink.topics.contains(partition.topic) {
        let spill = check.spill(of: sink)
        if case .files(let directory) = results {
          check.add(try PartitionContents(sink, partition, in: directory, spill: spill), of: sink)
        } else {
          check.add(try snapshots[sink]?.contents(of: partition, spill: spill), of: sink)
        }
      }
      checks[partition] = check
    }
    let brokers = BrokerLogs(servers: bootstrapServers)
    for partition in partitions where hasHistory && logs[partition]?.lowerBound == 0 {
      var log = try EventLog(partition, in: brokers)
      try log.each(in: log.first..<log.start) {
        _ = checks[partition]?.read(
          ConsumedRecord(topic: "", partition: partition.partition, offset: $0.offset, timestamp: $0.timestamp, value: $0.value))
      }
    }
    let topics = Dictionary(uniqueKeysWithValues: SocialTopic.allCases.map { ($0.nameInCluster, $0) })
    var open = Set(partitions)
    try LogRead.each(partitions, bootstrapServers: bootstrapServers) { record in
      let partition = PartitionName(topics[record.topic] ?? .userActions, record.partition)
      if checks[partition]?.read(record) != true { open.remove(partition) }
      return !open.isEmpty && !(limit?.hasPassed ?? false)
    }
    try limit?.check()
    return try checks.values.map { try $0.finish(within: limit) }
  }
}

extension Sink {
  fileprivate var place: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}
