import Machine
import Primitives
import Records

/// The batches of one segment that Java consumers cannot read: see `RecordBatch.hasLinkedBlocks`.
package struct LinkedBatches {
  package let directory: String
  package let baseOffset: Offset
  package private(set) var count = 0
  /// From the first record of the first such batch to the last record of the last one.
  package private(set) var offsets = Offset.zero...Offset.zero
  private let fileSystem: any FileSystem

  /// The segment's `.log` file.
  package var path: String { directory + "/" + LogSegment.name(baseOffset) + ".log" }

  package static func isSegment(_ name: String) -> Bool { LogOpener.offset(of: name, suffix: ".log") != nil }

  /// Reads the headers of a segment, which a running broker may change meanwhile. Nil if it has no such batch.
  package init?(inSegment path: String, fileSystem: any FileSystem) throws(LogError) {
    let name = path.split(separator: "/").last.map(String.init) ?? path
    guard let baseOffset = LogOpener.offset(of: name, suffix: ".log") else { return nil }
    self.directory = fileSystem.parent(of: path)
    self.baseOffset = baseOffset
    self.fileSystem = fileSystem
    let file: any StoredFile
    do throws(FileError) { file = try fileSystem.openToRead(path) } catch {
      if error.kind == .notFound { return nil }
      throw .file(error)
    }
    let size = try io { () throws(FileError) in try file.size() }
    let reader = BatchReader(file)
    var position = 0
    while let header = try reader.header(at: position, end: size) {
      if header.codec == .lz4,
        try file.bytes(at: position, count: RecordBatch.linkedBlocksPrefix)
          .withUnsafeBytes({ RecordBatch.hasLinkedBlocks($0) })
      {
        let first = count == 0 ? header.baseOffset : offsets.lowerBound
        offsets = first...max(first, header.lastOffset)
        count += 1
      }
      position += header.totalSize
    }
    if count == 0 { return nil }
  }

  /// Replaces the segment by a copy in which these batches have independent blocks. No broker may use the log.
  ///
  /// Offsets, epochs and timestamps stay the same, so the other replicas and all files but the offset index remain
  /// valid. After a crash the segment is either the old one or the new one, and the next start removes the rest.
  ///
  /// - Throws: ``LogError/damaged(segment:position:reason:)`` if the segment is damaged. It is then not changed.
  package func repair() throws(LogError) {
    try removeDrafts()
    defer { try? removeDrafts() }
    let copy = try LogSegment(
      baseOffset: baseOffset, directory: directory, fileSystem: fileSystem, openFiles: OpenFiles(limit: 1),
      create: true, now: 0, ending: Self.draft)
    try copyBatches(to: copy)
    try copy.sealIndexes()
    try copy.sync()
    // No index may ever lie beside the wrong log. A missing one is rebuilt.
    try io { () throws(FileError) in
      if fileSystem.exists(stem + ".index") { try fileSystem.unlink(stem + ".index") }
      try fileSystem.syncDirectory(directory)
      for kind in [".log", ".index"] where fileSystem.exists(stem + kind + Self.draft) {
        try fileSystem.rename(stem + kind + Self.draft, to: stem + kind)
        try fileSystem.syncDirectory(directory)
      }
    }
  }

  private static let draft = ".cleaned"
  /// Kafka's default of `index.interval.bytes`.
  private static let indexInterval = 4096
  private var stem: String { directory + "/" + LogSegment.name(baseOffset) }

  private func copyBatches(to copy: LogSegment) throws(LogError) {
    let file = try io { () throws(FileError) in try fileSystem.openToRead(path) }
    let size = try io { () throws(FileError) in try file.size() }
    let reader = BatchReader(file)
    var position = 0
    while position < size {
      guard let header = try reader.header(at: position, end: size) else {
        throw .damaged(segment: baseOffset.rawValue, position: position, reason: "No complete batch begins here")
      }
      let stored = try reader.batch(header, at: position)
      let batch = try stored.withUnsafeBytes { readable($0, header, at: position) }.get()
      guard batch.count <= Int(Int32.max) - copy.size else { throw .refused("the segment would grow beyond 2 GiB") }
      try copy.append(batch, interval: Self.indexInterval)
      position += header.totalSize
    }
  }

  private func readable(
    _ batch: UnsafeRawBufferPointer, _ header: RecordBatchHeader, at position: Int
  ) -> Result<[UInt8], LogError> {
    do throws(RecordError) {
      try RecordBatch.verifyChecksum(batch, header: header)
      return .success(RecordBatch.hasLinkedBlocks(batch) ? try RecordBatch.withIndependentBlocks(batch) : Array(batch))
    } catch {
      return .failure(.damaged(segment: baseOffset.rawValue, position: position, reason: error.message))
    }
  }

  private func removeDrafts() throws(LogError) {
    for name in [".log", ".index", ".timeindex"].map({ stem + $0 + Self.draft }) where fileSystem.exists(name) {
      try io { () throws(FileError) in try fileSystem.unlink(name) }
    }
  }
}

extension LogSegment {
  /// Appends one valid batch, and enters it into the indexes.
  fileprivate func append(_ batch: [UInt8], interval: Int) throws(LogError) {
    let position = size
    try batch.withUnsafeBytesThrowing { bytes throws(LogError) in
      guard let start = bytes.baseAddress else { return }
      try append(bytes)
      try index(.read(at: start), at: position, interval: interval)
    }
  }
}
