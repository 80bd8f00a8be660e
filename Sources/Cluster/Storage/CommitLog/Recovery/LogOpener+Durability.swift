import Machine
import Primitives

extension LogOpener {
  /// Ensures that the next flush writes everything that the last process did not fsync successfully. Call it before the
  /// segments are scanned.
  func redirtyUnflushed(_ segments: [LogSegment], recoveryPoint: Offset) throws(LogError) {
    if flaw("recovery trusts the page cache") { return }
    var hasUnflushed = false
    for segment in segments.dropFirst(segments.lastIndex { $0.baseOffset <= recoveryPoint } ?? 0) {
      let start = try flushedBytes(of: segment, recoveryPoint: recoveryPoint)
      guard start < segment.size else { continue }
      hasUnflushed = true
      try redirty(segment.file.path, from: start)
      if start == 0 { try redirty(segment.snapshotPath) }
    }
    if hasUnflushed { try redirty(directory + "/partition.metadata") }
    try syncRepairs(of: segments)
  }

  /// A repair writes below the recovery point, where no flush reaches.
  private func syncRepairs(of segments: [LogSegment]) throws(LogError) {
    let holes = damage.read()
    for (segment, next) in zip(segments, segments.dropFirst())
    where holes.contains(where: { $0.overlaps(segment.baseOffset..<next.baseOffset) }) {
      try redirty(segment.file.path)
      try io { () throws(FileError) in try segment.file.sync() }
    }
  }

  /// Does not use the index, which may be stale after a crash.
  private func flushedBytes(of segment: LogSegment, recoveryPoint: Offset) throws(LogError) -> Int {
    let reader = BatchReader(segment.file, windowBytes: 64 << 10)
    var position = 0
    while let header = try reader.header(at: position, end: segment.size), header.nextOffset <= recoveryPoint {
      position += header.totalSize
    }
    return position
  }

  private func redirty(_ path: String, from start: Int = 0) throws(LogError) {
    guard fileSystem.isFile(path) else { return }
    try io { () throws(FileError) in try fileSystem.redirty(path, from: start) }
  }
}
