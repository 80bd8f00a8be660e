import CommitLog
import Machine
import Metadata
import Primitives
import Records
import Settings
import Tiering
import Wire

/// The second half of a restore: the logs of one node. Each replica of a partition gets the same bytes.
struct RestoredLogs {
  private let bucket: BucketTool
  private let directory: LogDirectory
  private let image: MetadataImage
  private let now: Int64
  private let ends: [TopicPartition: Offset]
  private let configuration: BrokerConfiguration

  init(
    _ bucket: BucketTool, _ directory: LogDirectory, _ image: MetadataImage, _ findings: RestoreFindings,
    _ configuration: BrokerConfiguration
  ) {
    (self.bucket, self.directory, self.image, self.configuration) = (bucket, directory, image, configuration)
    now = findings.restoredAt
    ends = Dictionary(findings.partitions.map { ($0.name, $0.offsets.upperBound) }) { first, _ in first }
  }

  /// Leaves the directory as a clean shutdown would.
  func fill() throws {
    var offsets: [TopicPartition: Range<Offset>] = [:]
    for topic in image.sortedTopics {
      let own = topic.partitions.enumerated().filter { $0.element.replicas.contains(configuration.nodeID) }
      if !own.isEmpty { bucket.bench.tell("Restoring \(topic.name) on node \(configuration.nodeID)") }
      for (number, registration) in own {
        let id = TopicIDPartition(topic.id, PartitionID(Int32(clamping: number)))
        let name = TopicPartition(topic.name, id.partition)
        guard let manifest = try bucket.manifest(of: id), manifest.writer == registration.leaderEpoch else {
          throw ConfigurationError(
            "the restored cluster already runs. Empty \(directory.path), and just start this node")
        }
        let log = try restore(name, from: manifest)
        try log.close(clean: true)
        offsets[name] = log.logStartOffset..<log.logEndOffset
      }
    }
    try directory.write(.logStart, offsets.mapValues(\.lowerBound))
    for kind in [LogDirectory.Checkpoint.recoveryPoint, .replication] {
      try directory.write(kind, offsets.mapValues(\.upperBound))
    }
    try directory.markCleanShutdown(brokerEpoch: .none)
  }

  private func restore(_ name: TopicPartition, from manifest: Manifest) throws -> PartitionLog {
    var config = LogConfig(configuration.sources)
    config.set { image.setting($0, ofTopic: name.topic) }
    try directory.createFolder(of: name, topicID: manifest.id.topic, durable: false)
    let log = try PartitionLog.create(
      directory: directory.folder(of: name), config: config, fileSystem: bucket.bench.files, now: now)
    if manifest.start > .zero { try log.truncateFully(startingAt: manifest.start, now: now) }
    guard let last = manifest.pieces.last else { return log }
    let key = bucket.layout.key(of: last, in: manifest.id)
    let index = try PieceIndex(bucket.perform(.get(key, range: last.indexRange)).bytes, of: last)
    var commits = CommitsBeyondEnds(ends)
    if config.isTiered, !config.compacts {
      let draft = log.draft(
        start: manifest.start, upTo: manifest.end, manifest.epochs, producers: index.producers(after: last),
        in: directory)
      if let error = draft.write() { throw error }
      _ = try log.commit(draft)
    } else {
      try bucket.download(manifest, upTo: manifest.end, into: log) { batches, index in
        if name.topic == InternalTopics.offsets { commits.read(batches, aborted: index.aborted) }
      }
    }
    // A copy of another cluster gets its markers from there.
    let endsTransactions =
      image.mark(ofTopic: name.topic)?.role != .following && !flaw("a restore leaves transactions open")
    let markers = endsTransactions ? index.markers(for: log.producers, after: last, now: now) : []
    for var batch in markers + (flaw("a restore keeps offsets beyond the logs") ? [] : commits.corrections(now: now)) {
      _ = try batch.withUnsafeMutableBytes { try log.append($0, leaderEpoch: manifest.writer, now: now) }
    }
    return log
  }
}

/// Finds the committed offsets that are beyond the end of a restored log. Their groups would skip new records.
private struct CommitsBeyondEnds {
  private let ends: [TopicPartition: Offset]
  private var corrected: [[UInt8]: OffsetCommitValue] = [:]

  init(_ ends: [TopicPartition: Offset]) { self.ends = ends }

  mutating func read(_ bytes: UnsafeRawBufferPointer, aborted: [AbortedTransaction]) {
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try? batches.next() {
      let isAborted =
        header.isTransactional
        && aborted.contains {
          $0.producerID == header.producerID && $0.firstOffset <= header.baseOffset
            && header.baseOffset <= $0.lastOffset
        }
      guard !header.isControl, !isAborted, var records = try? RecordIterator(batch: batch) else { continue }
      while let record = try? records.next() {
        if let key = record.key.map(Array.init) { corrected[key] = correction(of: key, record.value.map(Array.init)) }
      }
    }
  }

  private func correction(of key: [UInt8], _ value: [UInt8]?) -> OffsetCommitValue? {
    guard key.starts(with: [0, 0]) || key.starts(with: [0, 1]), let value,
      let place = try? OffsetCommitKey.decode(Array(key[2...]), version: 0),
      var commit = try? OffsetCommitValue.decodeWithVersionPrefix(value)
    else { return nil }
    let end = ends[TopicPartition(place.topic, PartitionID(place.partition))] ?? .zero
    guard Offset(commit.offset) > end else { return nil }
    (commit.offset, commit.leaderEpoch, commit.expireTimestamp) = (end.rawValue, -1, -1)
    return commit
  }

  /// One batch for each.
  func corrections(now: Int64) -> [[UInt8]] {
    corrected.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { key, commit in
      var batch = RecordBatchBuilder()
      batch.append(key: key, value: commit.encodedWithPrefix(4, version: 4), timestamp: now)
      return try? batch.build()
    }
  }
}
