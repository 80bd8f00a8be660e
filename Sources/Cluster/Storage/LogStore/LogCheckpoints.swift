import CommitLog
import Machine
import Primitives
import Settings

/// Where a partition's newest high watermark is noted. The partition keeps this, because its high watermark advances
/// thousands of times a second, and each time it would have to be found by name.
package final class NotedHighWatermark {
  // Changes with nearly every batch. It is only read or replaced.
  @exclusivity(unchecked) fileprivate(set) var offset: Offset
  fileprivate init(_ offset: Offset) { self.offset = offset }
}

/// The checkpoint files of a node's logs. Each file has one offset for each partition.
///
/// They save work at the next start. Old values are usually lower and do no harm, so another thread writes the files
/// from time to time. But after a truncation, or for a new log with the name of an earlier one, the old value may be
/// too high. Then the file is replaced at once.
///
/// An old log start would bring deleted records back. So DeleteRecords waits for `PartitionLog.durableStart`.
package final class LogCheckpoints {
  typealias Logs = [TopicPartition: PartitionLog]
  typealias Offsets = [TopicPartition: Offset]

  /// False if a file was damaged when it was read.
  private(set) var isWhole = true
  /// The high watermarks that were in the file at the start. A replica starts with its value.
  package private(set) var highWatermarksAtStart: [TopicPartition: Offset] = [:]
  /// The logs that were marked in the file as having lost their end. A mark stays until the log is in sync again, even
  /// if the broker is restarted.
  private(set) var lostEnds: Set<TopicPartition> = []
  /// Partitions that had records at the start. Nil if unknown, because the recovery points are missing or a file is
  /// damaged.
  private var hadRecords: Set<TopicPartition>? = []
  /// Writes files on another thread. If nil, they are written on the caller's.
  var background: BackgroundCheckpoints?
  /// Logs that are not among the open ones now, because another thread syncs them.
  var beingSynced: Set<TopicPartition> = []
  /// Called for each log whose `durableStart` has advanced.
  package var startWasStored: ((TopicPartition) -> Void)?

  /// The content of the files.
  private var stored: [LogDirectory.Checkpoint: Offsets] = [:]
  private var highWatermarks: [TopicPartition: NotedHighWatermark] = [:]
  private var areHighWatermarksDirty = false
  /// The stored recovery points may be too high. If the file cannot be written, each tick tries again.
  private var mustWriteRecoveryPoints = false
  private var nextCheckpoint = Instant.zero
  private var nextHighWatermarkCheckpoint = Instant.zero
  private var nextLogStartCheckpoint = Instant.zero
  private var areStartsWanted = false
  /// After a failure, wanted starts wait until then.
  private var nextTryOfStarts = Instant.zero
  private var isClosed = false
  private let directory: LogDirectory
  private let configuration: SettingSources
  private let log: Logger

  init(_ directory: LogDirectory, _ configuration: SettingSources, _ log: Logger) {
    self.directory = directory
    self.configuration = configuration
    self.log = log
  }

  // MARK: Start

  /// Reads the files. A damaged one counts as missing.
  func read() throws(LogError) {
    for kind in [LogDirectory.Checkpoint.recoveryPoint, .logStart, .replication, .cleaner] {
      stored[kind] = try read(kind)
    }
    highWatermarksAtStart = stored[.replication] ?? [:]
    let points = (stored[.recoveryPoint] ?? [:]).filter { $0.value > .zero }
    let committed = highWatermarksAtStart.filter { $0.value > .zero }
    hadRecords = directory.has(.recoveryPoint) && isWhole ? Set(points.keys).union(committed.keys) : nil
    lostEnds = Set(try read(.lostEnds).keys)
  }

  private func read(_ kind: LogDirectory.Checkpoint) throws(LogError) -> Offsets {
    do throws(LogError) { return try directory.read(kind) } catch {
      guard case .malformedFile(let path, let reason) = error else { throw error }
      isWhole = false
      log.warn("checkpoint is damaged and not used", "file=\(path) reason=\"\(reason)\"")
      return [:]
    }
  }

  /// All offsets in a file.
  func offsets(in kind: LogDirectory.Checkpoint) -> Offsets { stored[kind] ?? [:] }

  // MARK: Changes

  /// A log was found at the start. Its stored high watermark stays in the file.
  func keepHighWatermark(of name: TopicPartition) {
    highWatermarks[name] = highWatermarksAtStart[name].map(NotedHighWatermark.init)
  }

  /// Pass the result to `noteHighWatermark(_:in:)` when the high watermark advances.
  func noteHighWatermark(_ offset: Offset, of name: TopicPartition) -> NotedHighWatermark {
    let place = highWatermarks[name] ?? NotedHighWatermark(offset)
    highWatermarks[name] = place
    noteHighWatermark(offset, in: place)
    return place
  }

  package func noteHighWatermark(_ offset: Offset, in place: NotedHighWatermark) {
    place.offset = offset
    areHighWatermarksDirty = true
  }

  /// The newest high watermark that was noted.
  func highWatermark(of name: TopicPartition) -> Offset? { highWatermarks[name]?.offset }

  /// The node no longer uses the partition's log.
  func logWasRemoved(_ name: TopicPartition) { highWatermarks[name] = nil }

  /// Call it before the `-delete` folders of these logs are removed. After a crash, an end without any folder counts as
  /// lost records of whichever topic has the name by then.
  func forgetEnds(of deleted: Set<TopicPartition>) {
    background?.logsChanged()
    for name in deleted { highWatermarksAtStart[name] = nil }
    for kind in [LogDirectory.Checkpoint.recoveryPoint, .replication] {
      let rows = offsets(in: kind)
      if deleted.contains(where: { rows[$0] != nil }) { write(kind, rows.filter { !deleted.contains($0.key) }) }
    }
  }

  /// Whether the partition may have had records at the start. If its folder is gone, its new log must count as one that
  /// has lost its end.
  func mayHaveHadRecords(_ name: TopicPartition) -> Bool { hadRecords?.contains(name) ?? true }

  /// Writes the recovery points and the lost ends at `moment`, if they are not due earlier.
  func write(by moment: Instant) { nextCheckpoint = min(nextCheckpoint, moment) }

  /// Somebody waits for a log's `durableStart`, so the next tick writes the starts.
  package func storeStartsSoon() { areStartsWanted = true }

  /// A new log is about to get this name. After a crash, rows of an earlier log must not be taken for its own.
  func forgetEarlierLog(_ name: TopicPartition, _ logs: Logs) {
    background?.logsChanged()
    highWatermarksAtStart[name] = nil
    hadRecords?.remove(name)
    if stored[.recoveryPoint]?[name] != nil { writeRecoveryPoints(logs) }
    for kind in [LogDirectory.Checkpoint.logStart, .replication, .cleaner] where stored[kind]?[name] != nil {
      write(kind, offsets(for: kind, logs))
    }
  }

  /// Call this after a truncation. If it returns true, the stored recovery point is higher than the log's. Then call
  /// ``writeAfterCut(_:)`` before anything is appended to the log.
  func logWasCut(_ name: TopicPartition, _ logs: Logs) -> Bool {
    background?.logsChanged()
    guard let log = logs[name] else { return false }
    // The stored start would hide the next records.
    if log.logStartOffset < stored[.logStart]?[name] ?? .zero { write(.logStart, offsets(for: .logStart, logs)) }
    guard !mustWriteRecoveryPoints else { return false }
    mustWriteRecoveryPoints = log.recoveryPoint < stored[.recoveryPoint]?[name] ?? .zero
    return mustWriteRecoveryPoints
  }

  /// Writes the recovery points, if the stored ones may be too high.
  func writeAfterCut(_ logs: Logs) { if mustWriteRecoveryPoints { writeRecoveryPoints(logs) } }

  // MARK: Writing

  /// Writes the files that are due.
  func tick(at now: Instant, _ logs: Logs) {
    writeAfterCut(logs)
    if now >= nextHighWatermarkCheckpoint {
      nextHighWatermarkCheckpoint = now + configuration.span(.replicaHighWatermarkCheckpointIntervalMs)
      if areHighWatermarksDirty {
        areHighWatermarksDirty = false
        writeElsewhere(.replication, logs, failed: { $0.areHighWatermarksDirty = true })
      }
    }
    if now >= nextCheckpoint {
      nextCheckpoint = now + configuration.span(.logFlushOffsetCheckpointIntervalMs)
      writeElsewhere(.recoveryPoint, logs, failed: { $0.nextCheckpoint = now })
      writeLostEnds(of: logs)
      if logs.values.contains(where: Self.isCleaned) { writeElsewhere(.cleaner, logs) }
    }
    if now >= nextLogStartCheckpoint || areStartsWanted && now >= nextTryOfStarts {
      nextLogStartCheckpoint = now + configuration.span(.logFlushStartOffsetCheckpointIntervalMs)
      storeStarts(logs, at: now)
    }
  }

  private func storeStarts(_ logs: Logs, at now: Instant) {
    let moved = logs.filter { $1.logStartOffset > $1.durableStart }.map { ($0, $1, $1.logStartOffset) }
    let wasWanted = areStartsWanted
    areStartsWanted = false
    // Two syncs are not worth it for the same content.
    if moved.isEmpty, offsets(for: .logStart, logs) == offsets(in: .logStart) { return }
    let failed = { (checkpoints: LogCheckpoints) in
      if wasWanted { (checkpoints.areStartsWanted, checkpoints.nextTryOfStarts) = (true, now + .milliseconds(500)) }
    }
    let synced = { [weak self] (result: Result<Bool, LogError>) in
      guard let self, !self.isClosed else { return }
      if case .failure(let error) = result { self.cannotWrite(.logStart, error) }
      guard case .success(true) = result else { return failed(self) }
      for (name, log, start) in moved.sorted(by: { $0.0 < $1.0 }) {
        log.durableStart = max(log.durableStart, min(start, log.logStartOffset))
        self.startWasStored?(name)
      }
    }
    writeElsewhere(.logStart, logs, failed: failed) { checkpoints in
      guard let background = checkpoints.background, !moved.isEmpty else { return synced(.success(true)) }
      background.sync(.logStart, done: synced)
    }
  }

  /// Stops all writing except by `writeAfterClose`.
  func close() {
    isClosed = true
    // A file that another thread is writing now must not replace the final one.
    background?.logsChanged()
  }

  /// Writes the final values, after the logs were closed.
  func writeAfterClose(_ logs: Logs) throws(LogError) {
    for kind in [LogDirectory.Checkpoint.recoveryPoint, .logStart, .cleaner, .replication] {
      try directory.write(kind, offsets(for: kind, logs))
    }
  }

  /// Marks the logs that have lost their end.
  func writeLostEnds(of logs: Logs) {
    writeLostEnds(lostEnds.intersection(beingSynced).union(logs.filter { $0.value.hasLostItsEnd }.keys))
  }

  func writeLostEnds(_ names: Set<TopicPartition>) {
    guard names != lostEnds else { return }
    do throws(LogError) {
      if names.isEmpty {
        try directory.remove(.lostEnds)
      } else {
        try directory.write(.lostEnds, Self.marks(names))
      }
      lostEnds = names
    } catch {
      cannotWrite(.lostEnds, error)
    }
  }

  private func writeRecoveryPoints(_ logs: Logs) {
    mustWriteRecoveryPoints = !write(.recoveryPoint, offsets(for: .recoveryPoint, logs))
  }

  /// Writes a file at once, because the one on disk is wrong. Returns false if that fails.
  @discardableResult
  private func write(_ kind: LogDirectory.Checkpoint, _ offsets: Offsets) -> Bool {
    guard !isClosed else { return false }
    background?.logsChanged()
    do throws(LogError) {
      try directory.write(kind, offsets)
      stored[kind] = offsets
      return true
    } catch {
      cannotWrite(kind, error)
      return false
    }
  }

  /// Writes a file on another thread. Calls `failed` if it was not written, also because a log changed meanwhile.
  private func writeElsewhere(
    _ kind: LogDirectory.Checkpoint, _ logs: Logs, failed: @escaping (LogCheckpoints) -> Void = { _ in },
    written: @escaping (LogCheckpoints) -> Void = { _ in }
  ) {
    guard !isClosed else { return }
    let offsets = offsets(for: kind, logs)
    guard let background else {
      return write(kind, offsets) ? written(self) : failed(self)
    }
    background.write(kind, offsets) { [weak self] result in
      guard let self, !self.isClosed else { return }
      switch result {
      case .success(true):
        self.stored[kind] = offsets
        written(self)
      case .success(false): failed(self)
      case .failure(let error):
        self.cannotWrite(kind, error)
        failed(self)
      }
    }
  }

  private func cannotWrite(_ kind: LogDirectory.Checkpoint, _ error: LogError) {
    log.error("checkpoint cannot be written", "kind=\(kind) reason=\"\(error)\"")
  }

  // MARK: Contents

  /// The content that a file must have now.
  private func offsets(for kind: LogDirectory.Checkpoint, _ logs: Logs) -> Offsets {
    switch kind {
    case .recoveryPoint: return logs.mapValues(\.recoveryPoint)
    case .logStart:
      // The first segment's name is not enough, because a power failure may bring deleted segments back.
      let away = (stored[.logStart] ?? [:]).filter { beingSynced.contains($0.key) }
      return away.merging(logs.compactMapValues { $0.logStartOffset > .zero ? $0.logStartOffset : nil }) { $1 }
    case .replication: return highWatermarksToStore(logs)
    case .cleaner: return logs.compactMapValues { Self.isCleaned($0) ? $0.cleanedUpTo : nil }
    case .lostEnds: return Self.marks(lostEnds)
    }
  }

  /// Rows for a file that only lists partitions. Their offsets have no meaning.
  private static func marks(_ names: Set<TopicPartition>) -> Offsets {
    Dictionary(uniqueKeysWithValues: names.map { ($0, Offset.zero) })
  }

  /// Also after compaction was turned off, because the backup must know that the log's gaps may hide tombstones.
  private static func isCleaned(_ log: PartitionLog) -> Bool { log.cleanedUpTo > .zero }

  /// A crash may bring back truncated records until the truncation is synced. So no stored high watermark is above such
  /// a truncation.
  private func highWatermarksToStore(_ logs: Logs) -> Offsets {
    var offsets = highWatermarks.mapValues(\.offset)
    if flaw("high watermarks above a truncation are stored") { return offsets }
    for (name, log) in logs {
      if let cut = log.reversibleCut, let known = offsets[name], known > cut { offsets[name] = cut }
    }
    return offsets
  }
}
