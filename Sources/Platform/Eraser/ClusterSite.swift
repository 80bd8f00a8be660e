import BrokerLogs
import Erasure
import KafkaClient
import Libc
import PostgresResults
import Primitives
import Records
import Results
import SQLiteResults
import Sinks
import Social
import Wire

/// A real cluster with its mirrors and results. Use it on a thread of its own.
final class ClusterSite: ErasureSite, @unchecked Sendable {
  private let options: EraserOptions
  private let counts: PartitionCounts
  private let logs: BrokerLogs
  private let cluster: ClusterView
  private let mirrors: KnownMirrors
  private let isStopped: @Sendable () -> Bool
  private let progress: (String) -> Void
  private var writers: [String: TopicWriter] = [:]

  /// The most that a segment of the platform's topics covers.
  private static let segment = "86400000"
  /// Apache Kafka keeps the files of deleted segments for this long. Its default is a minute.
  private static let deleteDelay: Int64 = 1000

  init(
    _ options: EraserOptions, counts: PartitionCounts, progress: @escaping (String) -> Void,
    isStopped: @escaping @Sendable () -> Bool
  ) {
    (self.options, self.counts, self.progress, self.isStopped) = (options, counts, progress, isStopped)
    logs = BrokerLogs(servers: options.servers, clientID: "streamsocial-erase")
    cluster = ClusterView(servers: options.servers, security: .ofThisProcess)
    mirrors = KnownMirrors(of: cluster, named: options.mirrors, security: options.mirrorSecurity)
  }

  var now: Int64 { WallClock.milliseconds }

  func newID() -> EventID {
    var random = SystemRandomNumberGenerator()
    return EventID(milliseconds: now, using: &random)
  }

  func pause(milliseconds: Int64) throws {
    let end = ContinuousClock.now + .milliseconds(milliseconds)
    while .now < end {
      try checkStop()
      usleep(50_000)
    }
  }

  private func checkStop() throws { if isStopped() { throw CancellationError() } }

  func report(_ text: String) { progress(text) }

  // MARK: - Logs

  func offset(of log: LogName, at edge: LogEdge) throws -> Int64 { try logs.offset(of: log, at: edge) }

  func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    try checkStop()
    return try logs.read(log, from: offset, upTo: end)
  }

  func append(_ records: [StoredRecord], to log: LogName) throws -> Int64 {
    if writers[log.topic] == nil { try prepare(log) }
    let records = records.map {
      TopicWriter.Record(
        partition: log.partition, key: $0.key, value: $0.value, headers: $0.headers, timestamp: $0.timestamp)
    }
    let codec: CompressionCodec = if case .history = log { .zstd } else { .none }
    return try WorkerThread.wait { [self] in
      // After a failure, its sequence numbers are in doubt.
      var writer =
        if let known = writers.removeValue(forKey: log.topic) { known } else {
          try await TopicWriter(log.topic, servers: options.servers, clientID: "streamsocial-erase", codec: codec)
        }
      let places = try await writer.write(records)
      writers[log.topic] = writer
      return places.last?.offset ?? -1
    }
  }

  /// Creates the journal or a history, with as many replicas as the events have.
  private func prepare(_ log: LogName) throws {
    var (source, partitions) = (SocialTopic.userActions, Int32(1))
    if case .events = log { return }
    if case .history(let name) = log { (source, partitions) = (name.topic, counts[name.topic]) }
    let theirs = try cluster.settings(of: source.nameInCluster)
    let largest = min(Int64(Int32.max), 2 * max(1 << 20, theirs["max.message.bytes"].flatMap { Int64($0) } ?? 0))
    let kept = try retention(of: source) ?? -1
    var settings = [
      "cleanup.policy": "delete", "retention.ms": "\(kept)", "retention.bytes": "-1",
      "segment.ms": Self.segment, "file.delete.delay.ms": "\(Self.deleteDelay)", "compression.type": "producer",
      "max.message.bytes": "\(largest)",
      // The events are deleted once it has them. So a power failure of all brokers must not take them away.
      "flush.messages": "1", "unclean.leader.election.enable": "false",
    ]
    // A mirror copies the setting, and may have more replicas than this cluster.
    if theirs["min.insync.replicas"] != "1" { settings["min.insync.replicas"] = theirs["min.insync.replicas"] }
    if case .history = log, theirs["remote.storage.enable"] == "true" {
      // Otherwise the old events would come back from the bucket to the disks.
      let local = theirs["local.retention.ms"].flatMap { Int64($0) } ?? -2
      settings["remote.storage.enable"] = "true"
      settings["local.retention.ms"] = "\(local >= 0 && (kept < 0 || local <= kept) ? local : -2)"
      settings["local.retention.bytes"] = theirs["local.retention.bytes"]
    }
    try cluster.create(log.topic, partitions: partitions, like: source.nameInCluster, settings)
    try logs.require(log)
  }

  func retention(of topic: SocialTopic) throws -> Int64? {
    guard topic != .userActions else { return nil }
    return try cluster.settings(of: topic.nameInCluster)["retention.ms"].flatMap { Int64($0) }.flatMap {
      $0 > 0 ? $0 : nil
    }
  }

  func withShortSegments(_ body: () throws -> Void) throws {
    let wanted = SocialTopic.allCases.map { PartitionName($0, 0) }.flatMap { [LogName.events($0), .history($0)] }.map(
      \.topic)
    let topics = try cluster.existing(among: wanted).map(\.name)
    let copies = try mirrors.all()
    // If this process is killed meanwhile, the next erasure restores it.
    defer { for topic in topics { try? cluster.alter(topic, ["segment.ms": Self.segment]) } }
    for topic in topics {
      try cluster.alter(
        topic, ["segment.ms": "\(ErasurePass.shortSegment)", "file.delete.delay.ms": "\(Self.deleteDelay)"])
    }
    for mirror in copies {
      try wait(for: mirror) {
        try mirror.existing(among: topics).allSatisfy {
          try mirror.settings(of: $0.name)["segment.ms"] == "\(ErasurePass.shortSegment)"
        }
      }
    }
    try body()
    let ends = try cluster.ends(of: cluster.existing(among: topics))
    for mirror in copies {
      try wait(for: mirror) { try mirror.ends(of: mirror.existing(among: topics)).allSatisfy { $1 >= ends[$0] ?? 0 } }
    }
  }

  private func wait(for mirror: ClusterView, until isDone: () throws -> Bool) throws {
    let deadline = ContinuousClock.now + .seconds(30)
    while try !mirrors.asking(mirror, isDone) {
      guard .now < deadline else {
        throw ErasureError.readerBehind(.mirror(mirror.servers), .events(PartitionName(.userActions, 0)))
      }
      report("waiting for the mirror at \(mirror.servers)")
      try pause(milliseconds: 200)
    }
  }

  func deleteRecords(before offsets: [LogName: Int64]) throws {
    try checkStop()
    // The events leave a backup at once. So it must have their history first.
    if offsets.keys.contains(where: { if case .events = $0 { true } else { false } }) {
      try waitForBuckets("has the history") { report, waited in report.backupLag < waited }
    }
    try cluster.deleteRecords(before: Dictionary(uniqueKeysWithValues: offsets.map { ($0.place, $1) }))
    try waitForDeletedObjects()
  }

  private func waitForDeletedObjects() throws {
    try waitForBuckets("has deleted the old records") { report, _ in report.pendingDeletions == 0 }
  }

  /// `isDone` also gets the milliseconds between this call and the question. A new leader counts the backup's age from
  /// its election, so that starts the count again.
  private func waitForBuckets(_ goal: String, until isDone: (BucketReport, Int64) -> Bool) throws {
    let (began, names) = (now, Set(allLogs.map(\.topic)).sorted())
    for view in [cluster] + (options.isStandby ? [] : try mirrors.all()) {
      var (epochs, since) = ([Int32](), began)
      while true {
        let asked = now
        let reports = view === cluster ? try view.bucketReports() : try mirrors.asking(view, view.bucketReports)
        if reports?.isEmpty == true { break }
        let present = try view.existing(among: names).flatMap { $0.partitions.map(\.leaderEpoch) }
        if present != epochs { (epochs, since) = (present, now) }
        if reports?.allSatisfy({ isDone($0, max(0, asked - since)) }) == true { break }
        guard asked - began < options.periods.forDisks else {
          throw Eraser.Refusal(
            description: "it is not sure that the bucket \(goal). See why: streamsocial status -b \(view.servers)")
        }
        if reports != nil { report("waiting until the bucket \(goal)") }
        try pause(milliseconds: 250)
      }
    }
  }

  // MARK: - Readers

  private var allLogs: [LogName] { PartitionNumbers(counts).names.flatMap { [.events($0), .history($0)] } }

  func readers() throws -> [LogReader] {
    let all = allLogs
    let names = Set(all.map(\.topic)).sorted()
    func named(_ positions: [TopicPartition: Int64]) -> [LogName: Int64] {
      Dictionary(uniqueKeysWithValues: all.compactMap { log in positions[log.place].map { (log, $0) } })
    }
    var readers = try Sink.allCases.map { sink in
      let positions =
        switch options.results {
        case .files(let directory): try FileCleaning(directory).positions(of: sink)
        case .database(let store): try store.positions(of: sink)
        }
      return LogReader(.results(sink), Dictionary(uniqueKeysWithValues: positions.map { (.events($0), $1) }))
    }
    if options.isStandby { return readers }
    readers += try cluster.groups(except: options.ignoredGroups).map { LogReader(.group($0.name), named($0.positions)) }
    let lagging = try cluster.existing(among: names).flatMap { topic in
      topic.partitions.filter { $0.inSync.count < $0.replicas.count }.map {
        TopicPartition(topic.name, PartitionID($0.id))
      }
    }
    readers.append(LogReader(.replicas, named(Dictionary(lagging.map { ($0, 0) }) { $1 })))
    for mirror in try mirrors.all() {
      let ends = try mirrors.asking(mirror) { try mirror.ends(of: mirror.existing(among: names)) }
      // A mirror that copies a topic needs its history, too.
      let copied = PartitionNumbers(counts).names.filter { name in
        ends.keys.contains { $0.topic == name.topic.nameInCluster }
      }
      let needed = copied.flatMap { [LogName.events($0), .history($0)] }
      readers.append(
        LogReader(.mirror(mirror.servers), Dictionary(uniqueKeysWithValues: needed.map { ($0, ends[$0.place] ?? 0) })))
    }
    return readers
  }

  func sizes(of logs: [LogName]) throws -> [LogName: Int64] {
    let names = Set(logs.map(\.topic)).sorted()
    var sizes = try cluster.largestReplicas(of: cluster.existing(among: names))
    for mirror in try mirrors.all() {
      let theirs = try mirrors.asking(mirror) { try mirror.largestReplicas(of: mirror.existing(among: names)) }
      sizes.merge(theirs, uniquingKeysWith: max)
    }
    return Dictionary(uniqueKeysWithValues: logs.map { ($0, sizes[$0.place] ?? .max) })
  }

  func clean(_ cleaning: ResultCleaning) throws {
    switch options.results {
    case .files(let directory): try FileCleaning(directory).clean(cleaning)
    case .database(let store):
      try store.clean(cleaning, rewritingUpTo: options.isImmediate ? .max : 256 << 20) {
        report("waiting for the end of old transactions in the database")
        try pause(milliseconds: 250)
      }
    }
  }

  /// Apache Kafka has only renamed the files when it stops counting them.
  func waitForDeletedFiles() throws {
    try pause(milliseconds: Self.deleteDelay + 500)
    try waitForDeletedObjects()
  }
}

extension LogName {
  fileprivate var place: TopicPartition { TopicPartition(topic, PartitionID(partition)) }
}
