import CommitLog
import Machine
import NodeConfiguration
import Primitives
import Records
import Tiering

/// What `log download` has brought back to one node.
package struct Download: Sendable {
  package var partitions = 0
  package var bytes = 0

  /// Brings all records of a stopped node back from the bucket, and keeps them on its disk. Then Apache Kafka can start
  /// on its directory.
  package static func run(
    _ configuration: BrokerConfiguration, from store: any ObjectStore, _ bench: Workbench
  ) throws -> Download {
    let directory = LogDirectory(path: configuration.logDirectory, fileSystem: bench.files)
    guard let cluster = try directory.properties()?.clusterID else {
      throw ConfigurationError("\(directory.path) is not the directory of a node; check log.dirs")
    }
    let bucket = BucketTool(store: store, cluster: cluster, bench: bench)
    var total = Download()
    let folders = try directory.partitions().filter { $0.state == .live && $0.topicID != .metadataTopic }
    for folder in folders {
      let name = folder.partition
      guard let download = try LogDownload(name, in: directory) else { continue }
      let missing = download.missing
      let stored = try folder.topicID.flatMap { try bucket.manifest(of: TopicIDPartition($0, name.partition)) }
      guard missing.isEmpty || stored?.covers(below: missing.upperBound, of: download.epochs) == true else {
        throw ConfigurationError(
          "the bucket lacks \(name) below offset \(missing.upperBound). If its topic was deleted, start the node once, "
            + "so that it removes the folder")
      }
      if let stored, ChoiceFile(in: directory.path, bench.files).isOutdated(by: stored, below: missing.upperBound) {
        throw ConfigurationError(
          "the bucket may have another lineage's records of \(name). Start the cluster, and run "
            + "`streamsocial bucket claim`. If that finds no other lineage, stop the cluster and download again")
      }
      let start = min(max(missing.lowerBound, stored?.start ?? .zero), missing.upperBound)
      let bytes = stored?.pieces(in: start..<missing.upperBound).recordBytes ?? 0
      if let free = bench.files.space(at: directory.path)?.freeBytes, free < bytes {
        throw ConfigurationError(
          "\(name) needs \(bytes) bytes, but the disk of \(directory.path) has only \(free) free")
      }
      bench.reportProgress(
        "Downloading \(name): offsets \(start) to \(missing.upperBound - 1), \(bytes / 1_000_000) MB")
      let log = try download.begin(at: start, now: bench.now())
      if let stored { try bucket.download(stored, upTo: missing.upperBound, into: log) }
      total.partitions += 1
      total.bytes += log.sizeInBytes
      try download.finish(with: log)
    }
    // These come last, because a download that fails must not stop the tiering unnoticed.
    for folder in folders { try DownloadMark(in: directory.folder(of: folder.partition), bench.files).add() }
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

extension BucketTool {
  /// Appends the batches from the log's end up to `end`, after checking their objects.
  ///
  /// - Parameter visit: gets each piece's batches and index.
  func download(
    _ manifest: Manifest, upTo end: Offset, into log: PartitionLog,
    visit: (UnsafeRawBufferPointer, PieceIndex) -> Void = { _, _ in }
  ) throws {
    let pieces = manifest.pieces(in: min(log.logEndOffset, end)..<end)
    let progress = Progress(totalBytes: pieces.recordBytes, bench)
    var previous: (piece: Piece, index: PieceIndex)?
    for piece in pieces {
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
        var from = 0
        var to = 0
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
      progress.add(bytes: piece.recordBytes)
    }
  }
}
