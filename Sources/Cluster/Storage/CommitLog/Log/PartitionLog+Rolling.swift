import Machine
import Primitives

/// Ends segments, and begins new ones.
extension PartitionLog {
  /// Begins a new segment if the active one is full or old enough, or cannot hold these offsets.
  func rollIfNeeded(
    bytes: Int, firstOffset: Offset, lastOffset: Offset, timestamp: Int64, now: Int64
  ) throws(LogError) {
    let segment = active
    guard segment.size > 0 else {
      if lastOffset - segment.baseOffset > Int64(Int32.max) { try roll(at: firstOffset, now: now) }
      return
    }
    let waited =
      if let first = segment.firstTimestamp, first >= 0, timestamp >= 0 {
        timestamp.subtracting(clamping: first)
      } else {
        now.subtracting(clamping: segment.created)
      }
    // With a tiny `segment.ms`, each batch could get files of its own. So the more segments a log has, the longer each
    // new one lasts.
    let shortest = max(0, Int64(segments.count - Self.manySegments))
    let isDue =
      waited > longestSegmentMs(segment.baseOffset)
      && !(0..<shortest).contains(now.subtracting(clamping: segment.created)) && !awaitFlush(now: now)
    if segment.size + bytes > min(config.segmentBytes, Int(Int32.max)) || isDue
      || segment.isFull(indexBytes: config.segmentIndexBytes)
      || lastOffset - segment.baseOffset > Int64(Int32.max)
    {
      try roll(at: firstOffset, now: now)
    }
  }

  /// Lets the next segment wait if the log's directory must be synced first, because a background flush will do that.
  /// Returns false if there is no need to wait, or if it has waited for too long.
  private func awaitFlush(now: Int64) -> Bool {
    guard isFlushedInBackground, isDirectoryDirty || isFlushing,
      !flaw("a segment is added before its directory is synced")
    else { return false }
    let since = awaitsFlushSince ?? now
    awaitsFlushSince = since
    return (0..<Self.longestWaitForFlush).contains(now.subtracting(clamping: since))
  }

  /// Ends a segment that has waited for a flush. The next record may never come, and compaction needs ended segments.
  func rollIfAwaited() throws(LogError) {
    guard let since = awaitsFlushSince, !isDirectoryDirty, !hasFailed, !fileSystem.isShortOfFiles else { return }
    try roll(at: logEndOffset, now: since)
  }

  /// In milliseconds.
  private static let longestWaitForFlush: Int64 = 1000
  /// A log with more segments than this begins new ones less often: for each further segment, a millisecond later.
  private static let manySegments = 1000

  /// The longest time until a segment ends: `segment.ms`, or `max.compaction.lag.ms` if that is shorter and the log is
  /// compacted. It is shortened by a jitter that is different for each segment.
  private func longestSegmentMs(_ base: Offset) -> Int64 {
    let most = config.compacts ? min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs
    let range = min(config.segmentJitterMs, most)
    guard range > 0 else { return most }
    var hash = ContentHash()
    hash.add(directory.utf8)
    hash.add(UInt64(bitPattern: base.rawValue))
    return most - Int64(hash.value % UInt64(range))
  }

  /// Ends the active segment and begins a new one at `offset`, which is at least the log's end. Writes a producer
  /// snapshot.
  func roll(at offset: Offset, now: Int64) throws(LogError) {
    let old = active
    awaitsFlushSince = nil
    guard offset > old.baseOffset || old.size > 0 else { return }
    isDirty = true
    try afterFailureStop { () throws(LogError) in
      try syncEndBeforeNextSegment()
      try old.sealIndexes()
      if old.size == 0 {
        segments.removeLast()
        try old.delete()
      }
      try syncBeforeNextSegment()
      try writeSnapshot(at: offset)
      segments.append(try makeSegment(at: offset, now: now))
      isDirectoryDirty = true
      listSegments()
    }
    recent.removeAll()
    uncommitted.removeAll()
  }

  /// After a crash, no segment may exist without its predecessor. Otherwise the log would seem to begin there.
  func syncBeforeNextSegment() throws(LogError) {
    guard isDirectoryDirty || isFlushing, !flaw("a segment is added before its directory is synced") else { return }
    let path = directory
    try io { () throws(FileError) in try fileSystem.syncDirectory(path) }
  }

  /// Call it when segments were added or removed. While a list is missing, a lost segment may go unnoticed.
  func listSegments() {
    if replacement == nil { SegmentList(directory: directory, fileSystem: fileSystem).write(segments) }
  }

  /// Call it before a closed segment becomes shorter.
  func unlistSegments() { SegmentList(directory: directory, fileSystem: fileSystem).remove() }

  func makeSegment(at offset: Offset, now: Int64) throws(LogError) -> LogSegment {
    // The rest of the earlier segment is synced soon. Counted here, it would make this segment's first part too small.
    bytesToWriteOut = 0
    return try LogSegment(
      baseOffset: offset, directory: directory, fileSystem: fileSystem, openFiles: openFiles, create: true, now: now)
  }
}
