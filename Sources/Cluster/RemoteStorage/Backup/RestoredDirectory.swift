import CommitLog
import LogStore
import Machine
import Metadata
import NodeConfiguration
import Primitives
import Quorum
import Redundancy
import Tiering
import Wire

/// The directory of one node while a restore fills it. Each replica of a partition gets the same bytes.
///
/// A mark keeps the node from starting meanwhile. It lists the finished logs, so that a repeated restore skips them.
struct RestoredDirectory {
  private let plan: RestorePlan
  private let configuration: BrokerConfiguration
  private let directory: LogDirectory
  /// The offsets of the finished logs.
  private var finished: [TopicPartition: Range<Offset>] = [:]
  private var markedAt: Int64 = 0

  private var bench: Workbench { plan.bucket.bench }
  private var markPath: String { BrokerConfiguration.restoreMark(in: directory.path) }
  private var diskID: UUID128 { plan.findings.disk(of: configuration.nodeID) }

  /// The directory must be empty, or have the mark. It keeps only the logs that were finished for this plan.
  init(for plan: RestorePlan, _ configuration: BrokerConfiguration) throws {
    self.plan = plan
    self.configuration = configuration
    directory = LogDirectory(path: configuration.logDirectory, fileSystem: plan.bucket.bench.files)
    let folders = try directory.partitions()
    invariant(folders.isEmpty || bench.files.exists(markPath), "a restore would delete the logs in \(directory.path)")
    let present = Set(folders.map(\.partition))
    finished = markedLogs().filter { present.contains($0.key) }
    try writeMark()
    for folder in folders where finished[folder.partition] == nil { try directory.removeFolder(named: folder.name) }
    if finished.isEmpty { try directory.removeBucketGuard() }
    // An earlier plan has given the directory another id.
    for name in try bench.files.list(directory.path) where name.hasPrefix("meta.properties") {
      try bench.files.unlink("\(directory.path)/\(name)")
    }
    _ = try directory.open(clusterID: plan.bucket.cluster, nodeID: configuration.nodeID, newDirectoryID: diskID)
  }

  func lacks(_ partition: CatalogPartition) -> Bool {
    partition.registration.replicas.contains(configuration.nodeID) && finished[partition.name] == nil
  }

  mutating func add(_ partition: CatalogPartition, from manifest: Manifest) throws {
    let name = partition.name
    var config = LogConfig(configuration.sources)
    config.set { plan.stored.image.setting($0, ofTopic: name.topic) }
    if bench.files.exists(directory.folder(of: name)) { try directory.removeFolder(named: name.description) }
    try directory.createFolder(of: name, topicID: partition.id.topic)
    let log = try PartitionLog.create(
      directory: directory.folder(of: name), config: config, fileSystem: bench.files, now: plan.findings.restoredAt)
    try fill(log, of: partition, from: manifest)
    try log.close(clean: true)
    finished[name] = log.logStartOffset..<log.logEndOffset
    if bench.now().subtracting(clamping: markedAt) >= 5000 { try writeMark() }
  }

  private func fill(_ log: PartitionLog, of partition: CatalogPartition, from manifest: Manifest) throws {
    let bucket = plan.bucket
    let now = plan.findings.restoredAt
    if manifest.start > .zero { try log.truncateFully(startingAt: manifest.start, now: now) }
    guard let last = manifest.pieces.last else { return }
    let key = bucket.layout.key(of: last, in: manifest.id)
    let index = try PieceIndex(bucket.perform(.get(key, range: last.indexRange)).bytes, of: last)
    var commits = partition.name.topic == InternalTopics.offsets ? GroupCommits(plan.findings) : nil
    var shares =
      partition.name.topic == InternalTopics.shareStates ? ShareProgress(plan.findings, plan.stored.image) : nil
    if partition.staysInBucket {
      let draft = log.draft(
        start: manifest.start, upTo: manifest.end, manifest.epochs, producers: index.producers(after: last),
        in: directory)
      if let error = draft.write() { throw error }
      _ = try log.commit(draft)
    } else {
      try bucket.download(manifest, upTo: manifest.end, into: log) { bytes, index in
        commits?.read(bytes, aborted: index.aborted)
        shares?.read(bytes, from: manifest.start)
      }
    }
    // A mirror's copy gets its markers from its source.
    var endsTransactions = plan.stored.image.mark(ofTopic: partition.name.topic)?.role != .following
    if flaw("a restore leaves transactions open") { endsTransactions = false }
    let markers = endsTransactions ? index.markers(for: log.producers, after: last, now: now) : []
    let corrections = commits?.corrections(now: now) ?? shares?.corrections(now: now) ?? []
    for var batch in markers + corrections {
      _ = try batch.withUnsafeMutableBytes { try log.append($0, leaderEpoch: manifest.writer, now: now) }
    }
  }

  /// Leaves the directory as a clean shutdown would.
  func finish() throws {
    try directory.write(.logStart, finished.mapValues(\.lowerBound))
    try directory.write(.recoveryPoint, finished.mapValues(\.upperBound))
    try directory.write(.replication, finished.mapValues(\.upperBound))
    if configuration.nodeID == plan.findings.nodes.brokers.first {
      let ledger = LossLedger(
        in: directory.path, bench.files, broker: configuration.nodeID, origin: plan.findings.restoredAt)
      let unrestored = plan.findings.partitions.flatMap { partition in
        partition.lost.map { DataLoss(.corrupt, partition.name, $0, at: plan.findings.restoredAt) }
      }
      // An interrupted restore may have written them.
      if !ledger.hasHistory { for loss in plan.findings.dataLoss + unrestored { ledger.recordSoon(loss) } }
      try ledger.flush()
    }
    try directory.markCleanShutdown(brokerEpoch: .none)
    let name = TopicPartition(QuorumWire.topic, PartitionID(0))
    let catalog = plan.stored.catalog
    try directory.createFolder(of: name, topicID: .metadataTopic)
    try MetadataLog.found(
      in: directory.folder(of: name), snapshot: catalog.snapshot, end: catalog.end, files: bench.files)
    try configuration.declareMetadataComplete(of: plan.bucket.cluster, files: bench.files, random: bench.random)
    try plan.noteRestored(configuration.nodeID)
    try bench.files.unlink(markPath)
    try bench.files.syncDirectory(directory.path)
  }

  // MARK: the mark

  mutating func writeMark() throws {
    let rows = finished.map { "\($0.key.topic) \($0.key.partition) \($0.value.lowerBound) \($0.value.upperBound)" }
    let text = ([diskID.description] + rows.sorted()).joined(separator: "\n")
    try bench.files.replace(markPath, with: Array(text.utf8), durable: true)
    markedAt = bench.now()
  }

  private func markedLogs() -> [TopicPartition: Range<Offset>] {
    let lines = String(decoding: (try? bench.files.contents(of: markPath)) ?? [], as: UTF8.self).split(separator: "\n")
    guard lines.first == diskID.description[...] else { return [:] }
    var logs: [TopicPartition: Range<Offset>] = [:]
    for words in lines.map({ $0.split(separator: " ") }) where words.count == 4 {
      guard let number = Int32(words[1]), let start = Int64(words[2]), let end = Int64(words[3]), start <= end else {
        continue
      }
      logs[TopicPartition(String(words[0]), PartitionID(number))] = Offset(start)..<Offset(end)
    }
    return logs
  }
}
