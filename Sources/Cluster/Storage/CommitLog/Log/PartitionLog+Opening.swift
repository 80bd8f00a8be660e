import Machine
import Primitives
import Records

extension PartitionLog {
  /// Opens a partition's folder. Creates it if it does not exist.
  ///
  /// After an unclean shutdown, it reads and checks everything from the recovery point on. It cuts off an incomplete
  /// batch at the end, and rebuilds indexes, epochs and producer states. If data that was synced is invalid, this is
  /// damage, not an incomplete write. `recovery` decides what to do with it.
  ///
  /// - Parameters:
  ///   - recoveryPoint: from `recovery-point-offset-checkpoint`. 0 if it is unknown.
  ///   - logStartOffset: from `log-start-offset-checkpoint`. Nil means the first segment's base offset.
  ///   - wasCleanShutdown: whether `.kafka_cleanshutdown` existed.
  ///   - now: the wall clock in milliseconds since 1970.
  /// - Throws: ``LogError/damaged(segment:position:reason:)`` for damage that `recovery` does not allow. Then nothing
  ///   is removed.
  public static func open(
    directory: String, config: LogConfig, fileSystem: any FileSystem, recoveryPoint: Offset, logStartOffset: Offset?,
    wasCleanShutdown: Bool, recovery: LogRecovery = LogRecovery(), now: Int64
  ) throws(LogError) -> PartitionLog {
    let isNew = !fileSystem.exists(directory)
    if isNew { try io { () throws(FileError) in try fileSystem.makeDirectory(directory) } }
    let mark = try OffloadMark.read(in: directory, fileSystem)
    try mark?.removeOlderSegments(in: directory, fileSystem)
    let opener = LogOpener(directory: directory, config: config, fileSystem: fileSystem, now: now)
    var segments = try opener.segments()
    if !wasCleanShutdown { try opener.redirtyUnflushed(segments, recoveryPoint: recoveryPoint) }
    let isComplete = wasCleanShutdown || recovery.isIntact
    try opener.removeOrphans(beside: &segments, isDamage: recovery.repairs && isComplete)
    try opener.compareWithList(&segments, recoveryPoint: recoveryPoint, isComplete: isComplete, recovery)
    if segments.isEmpty {
      segments = [try opener.makeSegment(at: logStartOffset ?? .zero)]
    }
    let bytesFound = segments.reduce(0) { $0 + $1.size }
    let unmended = try recovery.repairs ? opener.mendNoted(&segments, recoveryPoint: recoveryPoint, recovery) : []
    var epochs = try opener.epochs()
    let damagedEpochs = epochs == nil
    var start = logStartOffset
    if wasCleanShutdown, recovery.repairs, let oldest = epochs?.entries.first?.startOffset {
      // A log that was closed has no epoch before its start. So a higher start belongs to another log. It would hide
      // records, and retention would delete them.
      start = start.map { min($0, oldest) }
    }
    let found = try opener.recover(
      &segments, epochs: &epochs, recoveryPoint: recoveryPoint, logStartOffset: start ?? .zero,
      wasCleanShutdown: wasCleanShutdown, recovery)
    if damagedEpochs, let first = found.firstScanned { try opener.readEpochs(of: segments[..<first], into: &epochs) }
    let begin = max(start ?? segments[0].baseOffset, segments[0].baseOffset)
    // After a crash, the stored start may be older than the stored epochs. Then deleted records are back, and need
    // their epochs again.
    let lacksEpochs = try recovery.repairs ? opener.lacksEpochs(epochs, of: segments, from: begin) : false
    if lacksEpochs { try opener.readEpochs(of: segments[...], into: &epochs) }

    let log = PartitionLog(
      directory: directory, config: config, fileSystem: fileSystem, segments: segments,
      logStartOffset: begin, logEndOffset: found.end,
      recoveryPoint: wasCleanShutdown && found.firstScanned == nil ? found.end : min(recoveryPoint, found.end),
      epochs: epochs ?? EpochCache(), producers: ProducerStateTable())
    log.wasClosedClean =
      wasCleanShutdown && found.firstScanned == nil && log.recoveryPoint == log.logEndOffset && !isNew
    log.isDirty = !log.wasClosedClean
    // An empty log is closed without a sync, so its folder may not be durable.
    log.isDirectoryDirty = !log.wasClosedClean || log.logEndOffset == .zero
    if !log.wasClosedClean { log.noteCut(to: log.recoveryPoint) }
    log.areEpochsDirty = !log.wasClosedClean
    log.doubtfulFrom = found.gap
    log.hasLostItsEnd = segments.reduce(0) { $0 + $1.size } < bytesFound
    // This includes damage that an earlier process found but did not repair.
    if recovery.repairs { log.damaged = try opener.holes(between: segments) }
    for base in unmended where base < found.end {
      log.damagedSegments.append(base..<(segments.first { $0.baseOffset > base }?.baseOffset ?? found.end))
    }
    if log.hasDamageToMend { try log.writeDamage() }
    if let first = found.firstScanned { log.recoveredBytes = segments[first...].reduce(0) { $0 + $1.size } }
    if log.logStartOffset > log.logEndOffset {
      // All data is below the log's start, so it was deleted.
      try log.truncateFully(startingAt: log.logStartOffset, now: now)
    }
    try log.forgetDamageBelowStart()
    try log.active.prepareForAppending()
    if wasCleanShutdown, recovery.repairs, found.firstScanned == nil {
      try log.compareWithClose(recoveryPoint: recoveryPoint, opener)
    }
    if let mark { log.resume(mark, storedStart: start) }
    // In this order, a log without records keeps no epoch. The stored one may be older than its deleted records.
    let isChanged = log.epochs.advanceStart(to: log.logStartOffset)
    if log.epochs.truncate(to: log.logEndOffset) || isChanged || found.firstScanned != nil || damagedEpochs
      || lacksEpochs
    {
      log.areEpochsUnwritten = true
    }
    try log.loadProducers(
      trustedUpTo: found.firstScanned.map { segments[$0].baseOffset } ?? log.logEndOffset,
      rebuilding: found.firstScanned.map { Set(segments[$0...].map(\.baseOffset)) } ?? [])
    if recovery.repairs, log.segments.count > 1, opener.knownSegments != SegmentList.entries(of: log.segments) {
      log.listSegments()
    }
    return log
  }

  /// Looks for changes since the log was closed. Then it ended at its recovery point, and its last batch had the newest
  /// epoch. Otherwise somebody has replaced a file, or a bit has flipped in the last batch's offset or epoch, which no
  /// checksum covers. Everything that may be wrong is in doubt.
  private func compareWithClose(recoveryPoint: Offset, _ opener: LogOpener) throws(LogError) {
    if recoveryPoint > .zero, logEndOffset > recoveryPoint { doubtfulFrom = recoveryPoint }
    guard logStartOffset < logEndOffset, let last = active.lastEpoch, last >= .zero,
      epochs.epoch(at: logEndOffset - 1) != last
    else { return }
    var found: EpochCache?
    try opener.readEpochs(of: segments[...], into: &found)
    epochs = found ?? EpochCache()
    areEpochsUnwritten = true
    let newest = epochs.entries.last?.startOffset ?? logStartOffset
    doubtfulFrom = min(doubtfulFrom ?? newest, newest)
  }

  /// Creates the log of a new partition. Its folder must exist and have no log.
  ///
  /// It uses only the new files, so any thread may call it for the log's later owner.
  public static func create(
    directory: String, config: LogConfig, fileSystem: any FileSystem, now: Int64
  ) throws(LogError) -> PartitionLog {
    let segment = try LogSegment(
      baseOffset: .zero, directory: directory, fileSystem: fileSystem, openFiles: OpenFiles(limit: 1), create: true,
      now: now)
    guard segment.size == 0 else { throw .refused("\(directory) already has a log") }
    let log = PartitionLog(
      directory: directory, config: config, fileSystem: fileSystem, segments: [segment], logStartOffset: .zero,
      logEndOffset: .zero, recoveryPoint: .zero, epochs: EpochCache(), producers: ProducerStateTable())
    log.isDirectoryDirty = true
    log.areEpochsUnwritten = true
    return log
  }

  /// Rebuilds the producer table from the newest snapshot up to `trustedUpTo`, and from the batches after it.
  ///
  /// - Parameter rebuilding: segments whose transaction index is also rebuilt.
  func loadProducers(trustedUpTo: Offset, rebuilding: Set<Offset>) throws(LogError) {
    producers = ProducerStateTable()
    var from = logStartOffset
    let first = segments[0].baseOffset
    from = min(from, first)
    var snapshots = try snapshotOffsets()
    for offset in snapshots.reversed() {
      let path = directory + "/" + LogSegment.name(offset) + ".snapshot"
      if offset > trustedUpTo, !flaw("producers are read from a snapshot that is newer than the log") {
        try io { () throws(FileError) in try fileSystem.unlink(path) }
        snapshots.removeLast()
        continue
      }
      guard offset >= first else { break }
      let bytes = try io { () throws(FileError) in try fileSystem.contents(of: path, upTo: LogSegment.longestIndex) }
      if let bytes, let table = ProducerStateTable(snapshot: bytes) {
        producers = table
        from = offset
        break
      }
      try io { () throws(FileError) in try fileSystem.unlink(path) }
      snapshots.removeLast()
    }
    if snapshots.last != from { from = try loadProducersFromMark(trustedUpTo: trustedUpTo) ?? from }
    for segment in segments[segmentIndex(for: from)...] {
      let isRebuilt =
        from <= segment.baseOffset && (rebuilding.contains(segment.baseOffset) || !segment.hasTransactionIndex)
      // A power failure may leave zeros in the index, which look like markers before the segment.
      if isRebuilt { try segment.truncateTransactions(to: Offset(Int64.min)) }
      try replay(segment, from: from, isIndexed: isRebuilt)
    }
    try removeStrays(among: snapshots)
  }

  private func replay(_ segment: LogSegment, from: Offset, isIndexed: Bool) throws(LogError) {
    guard var (header, position) = try segment.find(from) else { return }
    let reader = BatchReader(segment.file, windowBytes: 64 << 10)
    while true {
      if header.hasProducerID, header.baseOffset >= from {
        if header.isControl {
          let bytes = try reader.batch(header, at: position)
          var failure: LogError?
          bytes.withUnsafeBytes { batch in
            do throws(LogError) {
              try noteProducer(header, batch: batch, segment: segment, isIndexed: isIndexed)
            } catch { failure = error }
          }
          // A damaged batch may look like a marker. Reading everything finds it later, so it must not stop the start.
          if let failure { guard case .invalidBatch = failure else { throw failure } }
        } else {
          producers.update(header)
        }
      }
      position += header.totalSize
      guard let next = try reader.header(at: position, end: segment.size) else { return }
      header = next
    }
  }

  func snapshotOffsets() throws(LogError) -> [Offset] {
    let path = directory
    return try io { () throws(FileError) in try fileSystem.list(path) }
      .compactMap { LogOpener.offset(of: $0, suffix: ".snapshot") }.sorted()
  }

  /// Removes old snapshots, except the newest one and those at the start of a segment.
  private func removeStrays(among offsets: [Offset]) throws(LogError) {
    guard offsets.count > 1 else { return }
    let bases = Set(segments.map(\.baseOffset))
    for offset in offsets.dropLast() where !bases.contains(offset) {
      let path = directory + "/" + LogSegment.name(offset) + ".snapshot"
      try io { () throws(FileError) in try fileSystem.unlink(path) }
    }
  }
}
