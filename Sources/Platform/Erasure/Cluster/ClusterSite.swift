import ClusterQueries
import Primitives
import Settings
import Sinks
import Social
import Wire

/// The `ErasureSite` that is shipped: a cluster with its mirrors and buckets, which it knows only by asking them.
package final class ClusterSite: ErasureSite {
  package struct Options: Sendable {
    /// The addresses of mirrors that have left no note.
    package var mirrors: [String] = []
    package var ignoredGroups: [String] = []
    package var bucketTimeoutMilliseconds: Int64

    package init(bucketTimeoutMilliseconds: Int64) { self.bucketTimeoutMilliseconds = bucketTimeoutMilliseconds }
  }

  /// Whether the logs are read-only. Then only the results can be cleaned.
  package let isStandby: Bool
  private let cluster: ErasedCluster
  private let host: any EraserHost
  private let options: Options
  private let mirrors: KnownMirrors
  private let topics: ErasureTopics

  package init(_ cluster: ErasedCluster, on host: any EraserHost, counts: PartitionCounts, _ options: Options) throws {
    self.cluster = cluster
    self.host = host
    self.options = options
    mirrors = KnownMirrors(of: cluster, named: options.mirrors, on: host)
    topics = ErasureTopics(in: cluster, counts: counts)
    let mark = try cluster.settings(of: SocialTopic.userActions.nameInCluster)[MirrorMark.setting.name]
    isStandby = ["following", "fenced"].contains { mark?.hasPrefix($0) == true }
  }

  package var now: Int64 { host.now }
  package func newID() -> EventID { host.newID() }
  package func pause(milliseconds: Int64) throws { try host.pause(milliseconds: milliseconds) }
  package func report(_ progress: String) { host.report(progress) }
  package func clean(_ cleaning: ResultCleaning) throws { try host.clean(cleaning) }

  /// The mirrors that an erasure here must reach. Throws if one does not answer.
  package func mirrorClusters() throws -> [ErasedCluster] { isStandby ? [] : try mirrors.all() }

  // MARK: - Logs

  package func offset(of log: LogName, at edge: LogEdge) throws -> Int64 { try host.offset(of: log, at: edge) }

  package func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    try host.checkStop()
    return try host.read(log, from: offset, upTo: end)
  }

  package func append(_ records: [StoredRecord], to log: LogName) throws -> Int64 {
    try topics.prepare(log)
    return try host.append(records, to: log)
  }

  package func retention(of topic: SocialTopic) throws -> Int64? { try topics.retention(of: topic) }

  package func withShortSegments(_ body: () throws -> Void) throws {
    let names = try cluster.metadata(of: topics.names).topics.keys.sorted()
    let copies = try mirrors.all()
    // If this process is killed meanwhile, the next erasure restores the setting.
    defer { for name in names { try? topics.restoreSegments(of: name) } }
    for name in names { try topics.shortenSegments(of: name) }
    for mirror in copies {
      try wait(for: mirror) {
        try mirror.metadata(of: names).topics.keys.sorted().allSatisfy {
          try mirror.settings(of: $0)["segment.ms"] == "\(ErasurePass.shortSegment)"
        }
      }
    }
    try body()
    let ends = try cluster.highWatermarks(of: names)
    for mirror in copies {
      try wait(for: mirror) { try mirror.highWatermarks(of: names).allSatisfy { $1 >= ends[$0] ?? 0 } }
    }
  }

  private func wait(for mirror: ErasedCluster, until isDone: () throws -> Bool) throws {
    let deadline = now + 30_000
    while try !isDone() {
      guard now < deadline else {
        throw ErasureError.readerBehind(.mirror(mirror.servers), .events(PartitionName(.userActions, 0)))
      }
      report("waiting for the mirror at \(mirror.servers)")
      try pause(milliseconds: 200)
    }
  }

  // MARK: - Readers

  package func readers() throws -> [LogReader] {
    let results = try host.resultReaders()
    if isStandby { return results }
    let search = ReaderSearch(topics: topics)
    let groups = try search.groups(in: cluster, except: options.ignoredGroups)
    return try results + groups + [search.laggingReplicas(in: cluster)] + mirrors.all().map(search.mirror)
  }

  /// Throws an `ErasureRefusal` while dead letters get or have copies of the platform's records.
  package func checkDeadLetters() throws {
    try DeadLetterSearch(topics: topics).check(cluster, ignored: options.ignoredGroups)
  }

  // MARK: - Deleting

  package func deleteRecords(before offsets: [LogName: Int64]) throws {
    invariant(!isStandby, "an eraser deletes records in a standby")
    invariant(offsets.values.allSatisfy { $0 >= 0 }, "a negative offset would delete a whole partition: \(offsets)")
    try host.checkStop()
    // The events leave a backup at once. So it must have their history first.
    var needsBackup = offsets.keys.contains { if case .events = $0 { true } else { false } }
    if flaw("events are deleted before the backup has their history") { needsBackup = false }
    if needsBackup { try waitForBuckets(until: .backedUp) }
    let starts = Dictionary(uniqueKeysWithValues: offsets.map { ($0.place, $1) })
    try cluster.ask(about: .topics(topics.names)) { try $0.orders.deleteRecords(before: starts) }
    try waitForDeletedObjects()
  }

  package func sizes(of logs: [LogName]) throws -> [LogName: Int64] {
    let names = Set(logs.map(\.topic)).sorted()
    var largest: [TopicPartition: Int64] = [:]
    for holder in try [cluster] + mirrors.all() {
      let (metadata, sizes) = try holder.ask(about: .topics(names)) { ($0.metadata, $0.reports.replicaSizes()) }
      for place in metadata.allPartitions {
        for broker in metadata[place]?.replicaNodes ?? [] {
          if flaw("a silent replica counts as erased"), sizes[place]?[broker] == nil { continue }
          // A replica whose broker does not answer may have any size.
          let size = sizes[place]?[broker] ?? .max
          largest[place] = max(size, largest[place] ?? 0)
        }
      }
    }
    try checkNothingIsSetAside()
    return Dictionary(uniqueKeysWithValues: logs.map { ($0, largest[$0.place] ?? .max) })
  }

  /// Waits for the last copies: Apache Kafka has only renamed its files when it stops counting them. Returns the last
  /// reports of the brokers that have a bucket.
  package func waitForDeletedFiles() throws -> [BucketReport] {
    try pause(milliseconds: ErasureTopics.deleteDelayMilliseconds + 500)
    let reports = try waitForDeletedObjects()
    try checkNothingIsSetAside()
    return reports
  }

  /// The former buckets of this cluster and of each mirror.
  package func formerBuckets() throws -> [(servers: String, buckets: FormerBuckets)] {
    try ([cluster] + mirrorClusters()).map { holder in
      (holder.servers, try holder.ask { try FormerBuckets(of: $0) })
    }
  }

  /// Throws `CopiesSetAside`. It waits a little, because the folder of a replica that has just moved goes by itself.
  private func checkNothingIsSetAside() throws {
    for holder in try [cluster] + mirrorClusters() {
      let deadline = now + 3000
      while true {
        let places = try holder.ask { try $0.reports.placesSetAside(of: topics.names) }
        if places.isEmpty { break }
        guard now < deadline else { throw CopiesSetAside(servers: holder.servers, places: places) }
        try pause(milliseconds: 500)
      }
    }
  }

  @discardableResult
  private func waitForDeletedObjects() throws -> [BucketReport] {
    if flaw("an erasure does not wait for the bucket") { return [] }
    return try waitForBuckets(until: .deleted)
  }

  @discardableResult
  private func waitForBuckets(until goal: BucketWait.Goal) throws -> [BucketReport] {
    let wait = BucketWait(goal, topics: topics.names, on: host, timeout: options.bucketTimeoutMilliseconds)
    return try ([cluster] + mirrorClusters()).flatMap(wait.run)
  }
}

extension LogName {
  package var place: TopicPartition { TopicPartition(topic, PartitionID(partition)) }
}
