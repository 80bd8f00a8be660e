import CommitLog
import Machine
import Metadata
import Primitives
import Records
import Tiering

/// What a command that works on a stopped node needs of its process.
package struct Workbench {
  package var files: any FileSystem
  package var random: RandomSource
  /// Milliseconds since 1970.
  package var now: () -> Int64
  package var sleep: (TimeSpan) -> Void
  /// Gets a line about the progress.
  package var tell: (String) -> Void

  package init(
    files: any FileSystem, random: RandomSource, now: @escaping () -> Int64, sleep: @escaping (TimeSpan) -> Void,
    tell: @escaping (String) -> Void
  ) {
    (self.files, self.random, self.now, self.sleep, self.tell) = (files, random, now, sleep, tell)
  }
}

/// One cluster's objects, for commands: each call blocks, and is repeated a few times if the store is unavailable.
struct BucketTool {
  let store: any ObjectStore
  let layout: BucketLayout
  let bench: Workbench

  func perform(_ request: ObjectRequest) throws(ObjectFailure) -> ObjectAnswer {
    for attempt in 0..<4 {
      do { return try store.perform(request).get() } catch { guard error.kind == .unavailable else { throw error } }
      bench.sleep(.milliseconds(100 << attempt))
    }
    return try store.perform(request).get()
  }

  /// Nil if the object is missing.
  func get(_ key: String) throws(ObjectFailure) -> ObjectAnswer? {
    do { return try perform(.get(key)) } catch {
      guard error.kind == .missing else { throw error }
      return nil
    }
  }

  /// Nil if it is missing or damaged.
  func manifest(of id: TopicIDPartition) throws(ObjectFailure) -> Manifest? {
    do { return try Manifest(perform(.get(layout.manifest(of: id))).bytes, of: id) } catch {
      guard error.isLasting else { throw error }
      return nil
    }
  }

  /// All brokers' reports as one. Damaged ones are left out.
  func report() throws(ObjectFailure) -> BackupReport {
    var all = BackupReport()
    for entry in try perform(.list(layout.reports)).entries {
      if let bytes = try get(layout.reports + entry.name)?.bytes, let one = try? BackupReport(bytes) { all.merge(one) }
    }
    return all
  }

  /// The settings in the files of the image's brokers. Missing and damaged ones are left out.
  func files(of image: MetadataImage) throws(ObjectFailure) -> [BrokerID: StoredSettings] {
    var files: [BrokerID: StoredSettings] = [:]
    for broker in image.sortedBrokers {
      guard let key = StoredSettings.key(of: broker, in: layout), let object = try get(key) else { continue }
      files[broker.id] = StoredSettings(object.bytes)
    }
    return files
  }

  /// Appends the batches from the log's end up to `end`, after checking their objects.
  ///
  /// - Parameter visit: gets each piece's batches and index.
  func download(
    _ manifest: Manifest, upTo end: Offset, into log: PartitionLog,
    visit: (UnsafeRawBufferPointer, PieceIndex) -> Void = { _, _ in }
  ) throws {
    var previous: (piece: Piece, index: PieceIndex)?
    for piece in manifest.pieces(in: min(log.logEndOffset, end)..<end) {
      if let previous, previous.piece.end < piece.base {
        // A restore has gone on without some pieces. Their markers must not be replaced by those of later transactions.
        let markers = previous.index.markers(
          for: log.producers, after: previous.piece, now: max(0, previous.piece.maxTimestamp))
        for var batch in markers where log.logEndOffset < piece.base {
          _ = try batch.withUnsafeMutableBytes {
            try log.append($0, leaderEpoch: log.latestEpoch ?? .zero, now: bench.now())
          }
        }
      }
      let object = try perform(.get(layout.key(of: piece, in: manifest.id))).bytes
      let index = try piece.check(object)
      previous = (piece, index)
      try object[..<piece.recordBytes].withUnsafeBytes { all in
        var batches = RecordBatchSequence(all)
        var (from, to) = (0, 0)
        while let (header, _) = try batches.next(), header.nextOffset <= min(end, piece.end) {
          if header.nextOffset <= log.logEndOffset { from = batches.position }
          to = batches.position
        }
        guard from < to else { return }
        let wanted = UnsafeRawBufferPointer(rebasing: all[from..<to])
        _ = try log.appendAsFollower(wanted, now: bench.now())
        log.advance(highWatermark: log.logEndOffset)
        visit(wanted, index)
      }
    }
  }
}

extension Node {
  /// Brings all records of a stopped node back from the bucket. Then Apache Kafka can start on its directory.
  ///
  /// - Returns: the number of logs that got records, and their size.
  package static func download(
    _ configuration: BrokerConfiguration, from store: any ObjectStore, _ bench: Workbench
  ) throws -> (partitions: Int, bytes: Int) {
    let directory = LogDirectory(path: configuration.logDirectory, fileSystem: bench.files)
    guard let cluster = try directory.properties()?.clusterID else {
      throw ConfigurationError("\(directory.path) is not the directory of a node; check log.dirs")
    }
    let bucket = BucketTool(store: store, layout: BucketLayout(cluster: cluster), bench: bench)
    var total = (partitions: 0, bytes: 0)
    for folder in try directory.partitions() where folder.state == .live {
      try DownloadMark(in: directory.folder(of: folder.partition), bench.files).add()
      guard let download = try LogDownload(folder.partition, in: directory) else { continue }
      let (name, missing) = (folder.partition, download.missing)
      let stored = try folder.topicID.flatMap { try bucket.manifest(of: TopicIDPartition($0, name.partition)) }
      guard missing.isEmpty || stored?.covers(below: missing.upperBound, of: download.epochs) == true else {
        throw ConfigurationError(
          "the bucket lacks \(name) below offset \(missing.upperBound). If its topic was deleted, start the node once, "
            + "so that it removes the folder")
      }
      if let stored, ChoiceFile(in: directory.path, bench.files).isOutdated(by: stored, below: missing.upperBound) {
        throw ConfigurationError(
          "the bucket may have another history's records of \(name). Start the cluster, and run `streamsocial bucket claim`"
        )
      }
      let start = min(max(missing.lowerBound, stored?.start ?? .zero), missing.upperBound)
      let bytes = stored?.pieces(in: start..<missing.upperBound).reduce(0) { $0 + $1.recordBytes } ?? 0
      if let free = bench.files.space(at: directory.path)?.freeBytes, free < bytes {
        throw ConfigurationError(
          "\(name) needs \(bytes) bytes, but the disk of \(directory.path) has only \(free) free")
      }
      bench.tell("Downloading \(name): offsets \(start) to \(missing.upperBound - 1), \(bytes / 1_000_000) MB")
      let log = try download.begin(at: start, now: bench.now())
      if let stored { try bucket.download(stored, upTo: missing.upperBound, into: log) }
      total = (total.partitions + 1, total.bytes + log.sizeInBytes)
      try download.finish(with: log)
    }
    try directory.removeBucketGuard()
    return total
  }

  /// Lets downloaded records leave the disk again. The node may run.
  package static func undoDownload(_ configuration: BrokerConfiguration, _ files: any FileSystem) throws {
    let directory = LogDirectory(path: configuration.logDirectory, fileSystem: files)
    for folder in try directory.partitions() where folder.state == .live {
      try DownloadMark(in: directory.folder(of: folder.partition), files).remove()
    }
  }
}
