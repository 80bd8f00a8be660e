import Machine
import Primitives
import Records

extension PartitionLog {
  /// Corrects a base offset of the last batch that corruption has raised. No checksum covers it, and no later batch
  /// contradicts it. Compaction also leaves gaps, so the batch is moved only if the log is known to have ended there.
  ///
  /// - Parameter wasLogEnd: whether a checkpoint or the journal has this offset as an end of the log.
  /// - Returns: the corrected offset, or nil if nothing has changed. After a change, the log must be recovered again.
  package func correctLastBaseOffset(wasLogEnd: (Offset) -> Bool) throws(LogError) -> Offset? {
    guard active.size > 0, !wasLogEnd(logEndOffset), let (last, position) = try active.find(logEndOffset - 1) else {
      return nil
    }
    let file = active.file
    let reader = BatchReader(file)
    var expected = active.baseOffset
    var cursor = try active.indexedBoundary(before: position - 1)
    while cursor < position, let header = try reader.header(at: cursor, end: position) {
      expected = header.nextOffset
      cursor += header.totalSize
    }
    guard cursor == position, logStartOffset <= expected, expected < last.baseOffset,
      wasLogEnd(expected + (last.nextOffset - last.baseOffset)), try reader.hasValidChecksum(last, at: position)
    else { return nil }
    let bytes = withUnsafeBytes(of: expected.rawValue.bigEndian) { Array($0) }
    try io { () throws(FileError) in
      try file.write(bytes: bytes, at: position)
      try file.sync()
    }
    return expected
  }
}
