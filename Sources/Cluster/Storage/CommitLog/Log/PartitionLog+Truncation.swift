import Machine
import Primitives
import Records

extension PartitionLog {
  /// Removes all records from `offset` on. If a batch contains `offset`, it is removed completely, so check
  /// ``logEndOffset`` afterwards.
  ///
  /// If this moves the recovery point back, the caller must write its checkpoint before the next append. Otherwise,
  /// after an unclean shutdown, the truncated records would look like durable records that are missing.
  public func truncate(to offset: Offset) throws(LogError) {
    try checkUsable()
    // A log cannot end within a gap.
    let offset = damaged.first { $0.contains(offset) }?.lowerBound ?? offset
    guard offset < logEndOffset else {
      // An epoch that began at the log's end and has no records must be removed, too, although this removes no bytes
      // (KAFKA-10706). Otherwise the leader, which does not know this epoch, would request the truncation again for
      // ever.
      if !flaw("a truncation leaves an empty epoch"), epochs.truncate(to: logEndOffset) {
        try writeEpochs(durable: false)
      }
      return
    }
    // If the log is only truncated to the start of its first segment, it keeps the producer snapshot there.
    // If it loses records that are in a bucket, it must keep its start.
    guard offset >= max(segments[0].baseOffset, offloadedBelow) else {
      return try truncateFully(startingAt: min(offset, logStartOffset))
    }
    try settleReplacement()
    truncations += 1
    try afterFailureStop { () throws(LogError) in
      while segments.count > 1, active.baseOffset >= offset {
        try segments.removeLast().delete()
        isDirectoryDirty = true
      }
      var (end, position) = (offset, active.size)
      switch try active.place(of: offset) {
      case .batch(let header, let start): (end, position) = (min(offset, header.baseOffset), start)
      case .damage(let start, let next): (end, position) = (min(offset, next), start)
      case .end: break
      }
      let hasSnapshot = position == 0 && end == active.baseOffset
      try cutActive(at: position, end: end)
      logEndOffset = end
      if let first = doubtfulFrom, end <= first { doubtfulFrom = nil }
      try forgetDamage(from: end)
      isDirectoryDirty = true
      isDirty = true
      awaitsFlushSince = nil
      recent.removeAll()
      uncommitted.removeAll()
      logStartOffset = min(logStartOffset, end)
      recoveryPoint = min(recoveryPoint, end)
      noteCut(to: end)
      cleanedUpTo = min(cleanedUpTo, end)
      if epochs.truncate(to: end) { try writeEpochs(durable: false) }
      if !flaw("producers survive a truncation") { try loadProducers(trustedUpTo: end, rebuilding: []) }
      if !hasSnapshot { try writeSnapshot(at: end) }
      listSegments()
    }
  }

  /// Until a flush, a power failure may bring back removed records from `offset` on.
  func noteCut(to offset: Offset) {
    unflushedCut = min(unflushedCut ?? offset, offset)
    segmentAfterCut = active.baseOffset
    cutJournal(to: offset)
    invariant(durableEnd <= logEndOffset, "truncated records of \(directory) count as durable")
  }

  /// Removes everything from `position` on from the active segment, and begins a new segment at `end`.
  ///
  /// If new records overwrote the truncated ones, a power failure could mix both: each batch would be valid, but the log
  /// would never have existed like this. So the new file is there before anything is cut. The process may end in between,
  /// for example because the disk is full, and the next start appends to the last file without knowing about the
  /// truncation.
  private func cutActive(at position: Int, end: Offset) throws(LogError) {
    let old = active
    func cut() throws(LogError) {
      if position < old.size { try old.truncate(at: position, offset: end) }
      try old.truncateTransactions(to: end)
      try old.prepareForAppending()
    }
    if flaw("truncated records are overwritten in place") { return try cut() }
    try syncBeforeNextSegment()
    guard position > 0 else {
      // Nothing of the segment stays.
      try old.delete(keepsSnapshot: old.baseOffset == end)
      segments[segments.count - 1] = try makeSegment(at: end, now: old.created)
      return
    }
    try syncEndBeforeNextSegment()
    let next = try makeSegment(at: end, now: old.created)
    try cut()
    try old.sealIndexes()
    segments.append(next)
  }

  /// Removes all records and continues at `offset`. A follower does this if its leader no longer has the records that
  /// it needs.
  public func truncateFully(startingAt offset: Offset, now: Int64 = 0) throws(LogError) {
    try checkUsable()
    try settleReplacement()
    truncations += 1
    try afterFailureStop { () throws(LogError) in
      while let segment = segments.popLast() { try segment.delete() }
      for snapshot in try snapshotOffsets() {
        let path = directory + "/" + LogSegment.name(snapshot) + ".snapshot"
        try io { () throws(FileError) in try fileSystem.unlink(path) }
      }
      try removeOffloadMark()
      if offset > logEndOffset {
        // Otherwise a power failure could keep an old segment before the new one. It would have outdated producers, and
        // even an empty one would leave a range of offsets that no follower can fetch.
        let path = directory
        try io { () throws(FileError) in try fileSystem.syncDirectory(path) }
      }
      segments = [try makeSegment(at: offset, now: now)]
      isDirectoryDirty = true
      isDirty = true
      awaitsFlushSince = nil
      recent.removeAll()
      uncommitted.removeAll()
      logStartOffset = offset
      logEndOffset = offset
      recoveryPoint = min(recoveryPoint, offset)
      noteCut(to: .zero)
      cleanedUpTo = .zero
      try settleDoubt()
      epochs.removeAll()
      producers = ProducerStateTable()
      try writeEpochs(durable: false)
    }
  }

  /// Hides records below `offset`. ``deleteOldSegments(now:highWatermark:limit:)`` removes their segments.
  ///
  /// - Throws: ``LogError/offsetOutOfRange(_:start:end:)`` if `offset` is after the log's end.
  public func advanceLogStart(to offset: Offset) throws(LogError) {
    try checkUsable()
    guard offset <= logEndOffset else {
      throw .offsetOutOfRange(offset.rawValue, start: logStartOffset.rawValue, end: logEndOffset.rawValue)
    }
    guard offset > logStartOffset else { return }
    logStartOffset = offset
    try forgetDamageBelowStart()
    if epochs.advanceStart(to: offset) { areEpochsUnwritten = true }
  }

  /// Whether retention would remove a segment because it has only hidden records.
  public var hasSegmentBelowStart: Bool {
    config.deletes && !hasFailed && segments.count > 1 && segments[1].baseOffset <= logStartOffset
  }

  /// Applies retention: removes segments from the log's front if they are too old, exceed the size limit, or are below
  /// the log's start. Only removes segments below the high watermark. Returns how many it removed. If this is `limit`,
  /// there may be more.
  public func deleteOldSegments(now: Int64, highWatermark: Offset, limit: Int = .max) throws(LogError) -> Int {
    try checkUsable()
    // The records in a bucket are older, so they expire first.
    guard !hasOffloadedRecords else { return 0 }
    var removed = 0
    var size = sizeInBytes
    var syncsDirectory = true
    if flaw("retention leaves no durable segment") { syncsDirectory = false }
    while removed < limit {
      let segment = segments[0]
      let isLast = segments.count == 1
      let end = isLast ? logEndOffset : segments[1].baseOffset
      guard segment.size > 0 || !isLast, end <= highWatermark else { break }
      let isHidden = end <= logStartOffset && !isLast
      if !isHidden, try !exceedsRetention(segment, logBytes: size, now: now) { break }
      guard !isHeldByJournal(below: end) else { break }
      if offloadedBelow > .zero { try afterFailureStop(removeOffloadMark) }
      let hasSnapshot = isLast ? try beginBehindOnlySegment(now: now) : true
      invariant(
        segments.count > 1 && segments[1].baseOffset <= highWatermark,
        "retention deletes the active segment or uncommitted records of \(directory)")
      size -= segment.size
      try afterFailureStop { () throws(LogError) in
        // If a power failure left no segment at all, a replay would not know where the log continues.
        if usesJournal, segments.count == 2, syncsDirectory { try syncBeforeNextSegment() }
        segments.removeFirst()
        isDirectoryDirty = true
        isDirty = true
        try segment.delete()
      }
      if !hasSnapshot { try? writeSnapshot(at: logEndOffset) }
      removed += 1
      logStartOffset = max(logStartOffset, segments[0].baseOffset)
      // The log's start is not durable. A replay may still need the hidden records to find where later ones belong.
      recoveryPoint = max(recoveryPoint, segments[0].baseOffset)
      if flaw("hidden records count as flushed") { recoveryPoint = max(recoveryPoint, logStartOffset) }
    }
    if removed > 0, removed < limit { listSegments() }
    if removed > 0 { try forgetDamageBelowStart() }
    // The file is written later. Old entries in it do no harm, and this must free space even if the disk is full.
    if removed > 0, epochs.advanceStart(to: logStartOffset) { areEpochsUnwritten = true }
    if removed > 0, config.deletes, syncsDirectory { try syncDeletions() }
    return removed
  }

  /// An erasure takes the log's smaller size as proof, so a power failure must not bring deleted segments back.
  func syncDeletions() throws(LogError) {
    try afterFailureStop { () throws(LogError) in
      try io { () throws(FileError) in try fileSystem.syncDirectory(directory) }
    }
  }

  private func exceedsRetention(_ oldest: LogSegment, logBytes: Int, now: Int64) throws(LogError) -> Bool {
    guard config.deletes else { return false }
    if config.retentionBytes >= 0, oldest !== active, Int64(logBytes - oldest.size) >= config.retentionBytes {
      return true
    }
    guard config.retentionMs >= 0 else { return false }
    let newest = try oldest.largestTimestamp()
    return now.subtracting(clamping: newest >= 0 ? newest : oldest.created) > config.retentionMs
  }

  /// Begins a new segment because the only one will be deleted. Its indexes need not be written any more.
  ///
  /// Returns false if the disk has no space for the producers' states. Then they must be written after the deletion.
  private func beginBehindOnlySegment(now: Int64) throws(LogError) -> Bool {
    isDirty = true
    awaitsFlushSince = nil
    var hasSnapshot = true
    try afterFailureStop { () throws(LogError) in
      try syncBeforeNextSegment()
      do throws(LogError) { try writeSnapshot(at: logEndOffset) } catch {
        guard case .file(let failure) = error, failure.kind == .noSpace else { throw error }
        hasSnapshot = false
      }
      segments.append(try makeSegment(at: logEndOffset, now: now))
      isDirectoryDirty = true
    }
    recent.removeAll()
    uncommitted.removeAll()
    return hasSnapshot
  }
}
