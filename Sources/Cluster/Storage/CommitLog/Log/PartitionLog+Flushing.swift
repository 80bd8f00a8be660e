import Machine
import Primitives

/// Makes the log durable, either at once on its own thread or in the background.
extension PartitionLog {
  /// Makes all records durable, and moves the recovery point to the log's end.
  public func flush() throws(LogError) {
    try checkUsable()
    guard hasUnsynced else { return }
    try afterFailureStop { () throws(LogError) in
      for index in unflushedSegments {
        let segment = segments[index]
        let end = index + 1 < segments.count ? segments[index + 1].baseOffset : logEndOffset
        guard end >= recoveryPoint else { continue }
        try segment.sync(isActive: index + 1 == segments.count, withIndexes: syncsIndexes)
      }
      // A background flush has marked its files as clean, but may not have synced them yet.
      if areEpochsDirty || areEpochsUnwritten || isFlushing { try writeEpochs(durable: true) }
      if isDirectoryDirty || isFlushing {
        let path = directory
        try syncTopicID()
        try io { () throws(FileError) in try fileSystem.syncDirectory(path) }
        isDirectoryDirty = false
      }
      if let parent = parentToSync {
        try io { () throws(FileError) in try fileSystem.syncDirectory(parent) }
        isFolderDurable = true
      }
    }
    recoveryPoint = logEndOffset
    unflushedCut = nil
    isDirty = false
  }

  private func syncTopicID() throws(LogError) {
    let path = directory + "/partition.metadata"
    guard fileSystem.exists(path) else { return }
    try io { () throws(FileError) in try fileSystem.open(path, create: false).sync() }
  }

  /// The directory with the log's folder, if a topic that asks for syncs could lose the folder in a power failure.
  private var parentToSync: String? {
    isFolderDurable || config.flushMessages == .max ? nil : fileSystem.parent(of: directory)
  }

  /// The segments that a flush must look at: the one with the recovery point, the one before it, and all later ones.
  /// A log may have very many others.
  private var unflushedSegments: Range<Int> { max(0, segmentIndex(for: recoveryPoint) - 1)..<segments.count }

  /// Whether a flush of ``LogFlush/Scope/endedSegments`` is due, because a segment has ended since the last one, or
  /// waits to end. False while a flush is in progress.
  public var hasEndedSegmentsToFlush: Bool {
    (recoveryPoint < active.baseOffset || isDirectoryAwaited) && !isFlushing && !hasFailed
  }

  private var isDirectoryAwaited: Bool { awaitsFlushSince != nil && isDirectoryDirty }

  /// The number of records that are not durable in the log's own files.
  public var unflushedRecords: Int64 { logEndOffset - recoveryPoint }

  /// Whether so much was appended that the disk should begin to write it. See ``LogWriteOut``.
  public var isDueForWriteOut: Bool { bytesToWriteOut >= LogWriteOut.bytes }

  /// The newest bytes of the active segment. A segment that has ended is synced anyway.
  public func beginWriteOut() -> LogWriteOut {
    // The last page is not full yet, and would be written again.
    let end = active.size / LogWriteOut.pageBytes * LogWriteOut.pageBytes
    let start = min(end, max(0, active.size - bytesToWriteOut))
    bytesToWriteOut = active.size - end
    return LogWriteOut(path: active.file.path, range: start..<end, fileSystem: fileSystem)
  }

  /// Begins a flush in the background. Nil if there is nothing to do, or if a flush is in progress.
  ///
  /// This function writes the indexes without a sync. The caller performs the flush on another thread, and then calls
  /// ``finishFlush(_:_:)``. Meanwhile the log may be appended to, read and truncated.
  public func beginFlush(_ scope: LogFlush.Scope) throws(LogError) -> LogFlush? {
    try checkUsable()
    guard !isFlushing else { return nil }
    let end = scope == .everything ? logEndOffset : active.baseOffset
    guard end > recoveryPoint || isDirectoryAwaited else { return nil }
    var paths: [String] = []
    for index in unflushedSegments {
      let segment = segments[index]
      let isActive = index + 1 == segments.count
      guard isActive ? scope == .everything : segments[index + 1].baseOffset >= recoveryPoint else { continue }
      do throws(LogError) { try segment.writeIndexes(durable: false) } catch {
        hasFailed = !error.isShortOfFiles
        throw error
      }
      paths += segment.paths
    }
    if areEpochsUnwritten { try writeEpochs(durable: false) }
    // With `flush.messages`, nearly every batch needs a flush, so it must not sync what has not changed.
    let isDirectorySynced = scope == .endedSegments || isDirectoryDirty || areEpochsDirty
    if isDirectorySynced { paths += [directory + "/leader-epoch-checkpoint", directory + "/partition.metadata"] }
    areEpochsDirty = false
    isDirectoryDirty = false
    if scope == .everything { isDirty = false }
    isFlushing = true
    return LogFlush(
      upTo: end, scope: scope, generation: truncations, paths: paths, directory: isDirectorySynced ? directory : nil,
      parent: parentToSync, fileSystem: fileSystem)
  }

  /// Ends a background flush. Unless the log was truncated meanwhile, it moves the recovery point, and ends a segment
  /// that has waited for this flush.
  ///
  /// - Throws: ``LogError/file(_:)`` if the sync or the new segment failed. Then nobody knows what is on the disk, and
  ///   the log is unusable. If the sync only lacked file descriptors, the next flush does all of it again.
  public func finishFlush(_ flush: LogFlush, _ failure: FileError?) throws(LogError) {
    invariant(isFlushing, "a flush of \(directory) ends that has not begun")
    isFlushing = false
    afterFlush?()
    afterFlush = nil
    if let failure {
      if failure.kind != .tooManyOpenFiles { hasFailed = true }
      (isDirty, isDirectoryDirty, areEpochsDirty) = (true, true, true)
      throw .file(failure)
    }
    if flush.parent != nil { isFolderDurable = true }
    guard flush.generation == truncations else {
      isDirty = true
      return
    }
    // A concurrent fsync of the same file may have consumed the error.
    try checkUsable()
    invariant(flush.upTo <= logEndOffset, "\(directory) has shrunk during a flush without a truncation")
    recoveryPoint = max(recoveryPoint, flush.upTo)
    if flush.scope == .everything || flush.upTo > segmentAfterCut { unflushedCut = nil }
    try rollIfAwaited()
  }
}
