import CommitLog
import Machine
import NodeConfiguration
import Primitives
import Records
import Tiering

/// Reads the records of a topic that its leaders have quarantined in the bucket. It changes nothing, so the nodes may
/// run.
package struct SetAsideRecords {
  package typealias Visit = (_ batch: UnsafeRawBufferPointer, PartitionID) throws -> Void

  /// What tells a batch from another history's at the same offset.
  private struct Identity: Hashable {
    let end: Offset
    let checksum: UInt32

    init(_ header: RecordBatchHeader) {
      end = header.nextOffset
      checksum = header.crc
    }
  }

  private let bucket: BucketTool
  private let topic: TopicID

  package init(of name: String, _ node: BrokerConfiguration, _ store: any ObjectStore, _ bench: Workbench) throws {
    let directory = LogDirectory(path: node.logDirectory, fileSystem: bench.files)
    guard let cluster = try directory.properties()?.clusterID else {
      throw ConfigurationError("\(directory.path) is not the directory of a node; check log.dirs")
    }
    let bucket = BucketTool(store: store, cluster: cluster, bench: bench)
    let folder = try directory.partitions().first { $0.state == .live && $0.partition.topic == name }
    guard let topic = try folder?.topicID ?? bucket.catalog()?.image.topicID(name) else {
      throw ConfigurationError(
        "neither node \(node.nodeID) nor the backup knows the topic \(name). Name a node that has it with --config")
    }
    self.bucket = bucket
    self.topic = topic
  }

  /// Visits each committed batch once, unless the log in the bucket has it, too. Returns the keys of the objects that
  /// are missing or damaged.
  package func read(_ visit: Visit) throws -> [String] {
    let folders = try bucket.perform(.folders(bucket.layout.folder(of: topic))).entries
    return try folders.compactMap { Int32($0.name) }.sorted().flatMap { number -> [String] in
      let id = TopicIDPartition(topic, PartitionID(number))
      guard let manifest = try bucket.manifest(of: id) else { return [bucket.layout.manifest(of: id)] }
      return try read(manifest, visit)
    }
  }

  private func read(_ manifest: Manifest, _ visit: Visit) throws -> [String] {
    let pieces = Set(manifest.setAside).subtracting(manifest.pieces).sorted { $0.name < $1.name }
    let progress = Progress(totalBytes: pieces.recordBytes, bucket.bench)
    var known: Set<Identity> = []
    var compared: Set<Piece> = []
    var unreadable: [String] = []
    for piece in pieces {
      guard let aside = try download(piece, in: manifest.id) else {
        unreadable.append(bucket.layout.key(of: piece, in: manifest.id))
        continue
      }
      known = known.filter { $0.end > piece.base }
      for kept in manifest.pieces(in: piece.base..<aside.found.piece.end) where compared.insert(kept).inserted {
        try download(kept, in: manifest.id)?.eachCommittedBatch { header, _ in
          if header.nextOffset <= kept.end { known.insert(Identity(header)) }
        }
      }
      try aside.eachCommittedBatch { header, batch in
        if known.insert(Identity(header)).inserted { try visit(batch, manifest.id.partition) }
      }
      progress.add(bytes: aside.found.piece.recordBytes)
    }
    return unreadable
  }

  /// Nil unless the object is sound. Of an unexplained piece, the manifest knows only the name.
  private func download(_ piece: Piece, in id: TopicIDPartition) throws -> DownloadedPiece? {
    guard let object = try bucket.get(bucket.layout.key(of: piece, in: id)) else { return nil }
    return FoundPiece(named: piece.name, object, now: 0).map { DownloadedPiece(found: $0, bytes: object.bytes) }
  }
}

private struct DownloadedPiece {
  let found: FoundPiece
  let bytes: [UInt8]

  /// Only decided transactions are uploaded, so those that the index does not name were committed.
  func eachCommittedBatch(_ visit: (RecordBatchHeader, UnsafeRawBufferPointer) throws -> Void) throws {
    let aborted = Dictionary(grouping: try found.piece.check(bytes).aborted, by: \.producerID)
    try bytes[..<found.piece.recordBytes].withUnsafeBytes { all in
      var batches = RecordBatchSequence(all)
      while let (header, batch) = try batches.next() {
        let isAborted = aborted[header.producerID, default: []].contains {
          $0.firstOffset <= header.baseOffset && header.baseOffset <= $0.lastOffset
        }
        if !header.isControl, !isAborted { try visit(header, batch) }
      }
    }
  }
}
