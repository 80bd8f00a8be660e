import Machine
import Primitives
import Records

extension PartitionLog {
  /// An empty file. Without it, every append has continued at the log's end.
  private var gapMarker: String { directory + "/offset-gaps" }
  package var hasGapMarker: Bool { fileSystem.exists(gapMarker) }

  /// Call it before a batch that follows a gap is appended.
  func createGapMarker() throws(LogError) {
    guard !hasGapMarker else { return }
    try checkUsable()
    try io { () throws(FileError) in _ = try fileSystem.open(gapMarker, create: true) }
    try afterFailureStop { () throws(LogError) in
      try io { () throws(FileError) in try fileSystem.syncDirectory(directory) }
    }
  }

  /// Corrects a base offset of the last batch that corruption has raised. No checksum covers it, and no later batch
  /// contradicts it. Compaction also leaves gaps, so the batch is moved only if it is known to have ended there,
  /// or if no append has left a gap.
  ///
  /// - Parameter appendedFrom: the offset from which only an append can have left a gap. Nil if unknown.
  /// - Parameter endedAt: whether there is proof that the batch ended at this offset.
  /// - Returns: the corrected offset, or nil if nothing has changed. After a change, the log must be recovered again.
  package func correctLastBaseOffset(
    appendedFrom: Offset?, endedAt: (RecordBatchHeader, Offset) -> Bool
  ) throws(LogError) -> Offset? {
    guard active.size > 0, let (last, position) = try active.find(logEndOffset - 1) else { return nil }
    let file = active.file
    let reader = BatchReader(file)
    var expected = active.baseOffset
    var cursor = try active.indexedBoundary(before: position - 1)
    while cursor < position, let header = try reader.header(at: cursor, end: position) {
      expected = header.nextOffset
      cursor += header.totalSize
    }
    guard cursor == position, logStartOffset <= expected, expected < last.baseOffset else { return nil }
    let isContiguous = expected >= appendedFrom ?? Offset(.max) && !hasGapMarker
    guard isContiguous || endedAt(last, expected + (last.nextOffset - last.baseOffset)),
      try reader.hasValidChecksum(last, at: position)
    else { return nil }
    let bytes = withUnsafeBytes(of: expected.rawValue.bigEndian) { Array($0) }
    try io { () throws(FileError) in
      try file.write(bytes: bytes, at: position)
      try file.sync()
    }
    return expected
  }
}
