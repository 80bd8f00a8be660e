import Machine
import Primitives

/// A compacted segment that replaces others.
struct SegmentReplacement {
  let segment: LogSegment
  let sources: [LogSegment]
  /// Whether the new segment is in use and the old ones are gone. Its file still has the ending `.swap`.
  var isInstalled = false
}

extension PartitionLog {
  /// Begins to compact the closed segments below `upTo`: only the last value of each key stays. Offsets do not change.
  ///
  /// Tombstones stay for `delete.retention.ms` after the first pass that sees them (KIP-534). Records of aborted
  /// transactions are removed. A marker stays as long as a tombstone after its transaction's last record is gone.
  /// Small neighbouring segments are merged. See ``LogCleaner`` for the next steps.
  ///
  /// - Parameter upTo: the high watermark. Compaction also stops at the first open transaction, and at records that are
  ///   not durable: a power failure could remove them after they have replaced others.
  /// - Returns: nil if too little is new, or if the log is damaged.
  public func beginCleaning(
    _ settings: CleanerSettings, now: Int64, upTo: Offset
  ) throws(LogError) -> LogCleaner? {
    try checkUsable()
    guard damage == nil, damaged.isEmpty, replacement == nil, !hasOffloadedRecords else { return nil }
    if offloadedBelow > .zero { try afterFailureStop(removeOffloadMark) }
    // If the log was truncated below this offset, it may have new records there.
    cleanedUpTo = min(cleanedUpTo, logEndOffset)
    let limit = min(upTo, producers.firstUnstableOffset(highWatermark: upTo) ?? upTo, recoveryPoint)
    var closed = 0
    for next in segments.dropFirst() {
      guard next.baseOffset <= limit, !isHeldByJournal(below: next.baseOffset) else { break }
      closed += 1
    }
    guard
      let first = (0..<closed).first(where: { segments[$0 + 1].baseOffset > cleanedUpTo && segments[$0].size > 0 })
    else { return nil }
    if config.minCompactionLagMs > 0 {
      // Stop at the first segment with a record that is too young. This may read an index for each segment, so leave
      // the rest to a later pass.
      var old = first
      let youngest = now.subtracting(clamping: config.minCompactionLagMs)
      while old < min(closed, first + 64), try segments[old].largestTimestamp() <= youngest { old += 1 }
      closed = old
    }
    guard closed > first, try isWorthCleaning(first, closed, now: now) else { return nil }
    let sources = (0..<closed).map { index in
      LogCleaner.Source(
        baseOffset: segments[index].baseOffset, end: segments[index + 1].baseOffset, size: segments[index].size,
        created: segments[index].created, segment: segments[index])
    }
    return LogCleaner(
      self, sources: sources, dirtyFrom: max(cleanedUpTo, segments[first].baseOffset), settings: settings, now: now)
  }

  /// Whether enough is new since the last pass, or a record has waited for `max.compaction.lag.ms`.
  private func isWorthCleaning(_ first: Int, _ closed: Int, now: Int64) throws(LogError) -> Bool {
    let all = segments[..<closed].reduce(0) { $0 + $1.size }
    let dirty = segments[first..<closed].reduce(0) { $0 + $1.size }
    if Double(dirty) >= config.minCleanableDirtyRatio * Double(all) { return true }
    guard config.maxCompactionLagMs < .max else { return false }
    let oldest = try segments[first].timestampOfFirstBatch() ?? segments[first].created
    return now.subtracting(clamping: oldest) > config.maxCompactionLagMs
  }

  /// Takes the result of the cleaner's last step. Returns false if the pass has ended, because it is complete or
  /// because the log has changed.
  ///
  /// - Throws: ``LogError/damaged(segment:position:reason:)`` if a batch is damaged. Then the log is not compacted any
  ///   more (``damage``), but otherwise works as before. Other errors end only this pass, unless the log ``hasFailed``.
  public func advance(_ cleaner: LogCleaner) throws(LogError) -> Bool {
    guard cleaner.generation == truncations, !hasFailed else {
      cleaner.discard()
      return false
    }
    switch cleaner.phase {
    case .readingKeys, .writing, .published, .installed: return true
    case .written: return try publish(cleaner)
    case .durable: return try install(cleaner)
    case .settled:
      try settleReplacement(isDurable: true)
      cleaner.goOn()
      return true
    case .finished:
      cleanedUpTo = max(cleanedUpTo, cleaner.end)
      return false
    case .failed(let error):
      try settleReplacement()
      cleaner.discard()
      // Retention may have deleted a segment that the pass was reading.
      if case .file(let failure) = error, failure.kind == .notFound { return false }
      if case .damaged = error { damage = error }
      throw error
    }
  }

  /// The position of the sources in `segments`. Nil if they have changed.
  private func place(of sources: some Collection<LogCleaner.Source>) -> Range<Int>? {
    guard let first = sources.first, let start = segments.firstIndex(where: { $0 === first.segment }),
      start + sources.count < segments.count
    else { return nil }
    let place = start..<start + sources.count
    let isSame = zip(segments[place], sources).allSatisfy { $0 === $1.segment && $0.size == $1.size }
    return isSame ? place : nil
  }

  private func publish(_ cleaner: LogCleaner) throws(LogError) -> Bool {
    guard let segment = cleaner.output, place(of: cleaner.group) != nil else {
      cleaner.discard()
      return false
    }
    // The cleaner's next step makes this durable, before any segment is replaced.
    unlistSegments()
    try afterFailureStop { () throws(LogError) in try segment.renameLog(ending: ".swap") }
    replacement = SegmentReplacement(segment: segment, sources: cleaner.group.map(\.segment))
    cleaner.phase = .published
    return true
  }

  private func install(_ cleaner: LogCleaner) throws(LogError) -> Bool {
    guard let replacement, let place = place(of: cleaner.group) else {
      try settleReplacement()
      cleaner.discard()
      return false
    }
    try afterFailureStop { () throws(LogError) in
      for (index, source) in replacement.sources.enumerated() { try source.delete(keepsSnapshot: index == 0) }
      try replacement.segment.renameIndexes()
    }
    replacement.segment.file.move(to: openFiles)
    cleaner.savedBytes += cleaner.group.reduce(-replacement.segment.size) { $0 + $1.size }
    segments.replaceSubrange(place, with: [replacement.segment])
    self.replacement?.isInstalled = true
    isDirectoryDirty = true
    cleaner.phase = .installed
    return true
  }

  /// Ends a replacement that is in progress: undoes it if the old segments are still in use, otherwise completes it.
  ///
  /// - Parameter isDurable: whether the removal of the old segments' files is already durable.
  func settleReplacement(isDurable: Bool = false) throws(LogError) {
    guard let replacement else { return }
    self.replacement = nil
    isDirectoryDirty = true
    try afterFailureStop { () throws(LogError) in
      guard replacement.isInstalled else {
        let path = replacement.segment.file.path
        replacement.segment.file.remove()
        return try io { () throws(FileError) in try fileSystem.unlink(path) }
      }
      let path = directory
      if !isDurable { try io { () throws(FileError) in try fileSystem.syncDirectory(path) } }
      // Retention may have deleted it already.
      if fileSystem.exists(replacement.segment.file.path) { try replacement.segment.renameLog(ending: "") }
    }
    listSegments()
  }

  /// Compacts the log at once on this thread, with as many passes as needed. Returns the number of saved bytes.
  public func compact(
    now: Int64, upTo: Offset, settings: CleanerSettings = CleanerSettings()
  ) throws(LogError) -> Int {
    if recoveryPoint < active.baseOffset { try flush() }
    let before = sizeInBytes
    while let cleaner = try beginCleaning(settings, now: now, upTo: upTo) {
      let from = cleanedUpTo
      while try advance(cleaner) { cleaner.work() }
      guard cleanedUpTo > from else { break }
    }
    return before - sizeInBytes
  }
}
