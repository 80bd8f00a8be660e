import CommitLog
import Journaling
import Metadata
import Primitives
import Redundancy

/// The start: opens the logs, replays the journal, and finds out whether records may be missing.
extension LogStore {
  /// Opens every log in the directory. Logs that were not closed cleanly are recovered.
  package func load(wallClock: Int64) throws(LogError) {
    self.wallClock = wallClock
    retentionClock = RetentionClock(lastRun: directory.lastRun, note: directory.assumedTime)
    try checkpoints.read()
    isWhole = checkpoints.isWhole
    let cleaned = checkpoints.offsets(in: .cleaner)
    let lostEnds = checkpoints.lostEnds
    var replay = try JournalReplay(directory, files, wasCleanShutdown: wasCleanShutdown)
    try replay.restoreFolders()
    let folders = try directory.partitions()
    let live = Set(folders.filter { $0.state == .live }.map(\.partition))
    let deleted = Set(folders.filter { $0.state == .deleted }.map(\.partition))
    if !wasCleanShutdown { checkpoints.forgetEnds(of: deleted.subtracting(live)) }
    let recoveryPoints = checkpoints.offsets(in: .recoveryPoint)
    // If the process dies before it has written which logs lost their end, the next start must suspect all of them.
    checkpoints.writeLostEnds(live)
    let hasKeptPageCache = directory.hasKeptPageCache(boot: boot)
    let areListed = directory.hasSegmentLists
    let hadGapMarkers = directory.hasGapMarkers
    var count = 0
    var scanned = 0
    var missing = Set(recoveryPoints.filter { $0.value > .zero }.keys)
    var unlisted = 0
    for folder in folders {
      switch folder.state {
      case .deleted:
        // This fails if it contains another folder, which an operator may have created.
        do throws(LogError) { try directory.removeFolder(named: folder.name) } catch {
          log.warn("folder cannot be removed", "folder=\(folder.name) reason=\"\(error)\"")
        }
      case .stray: retired.strays.add(folder)
      case .other: continue
      case .live:
        if folder.partition.topic == TopicName.clusterMetadata { continue }
        guard let topic = folder.topicID else {
          log.warn(
            "partition.metadata is missing or damaged: the folder is kept for a topic with its name",
            "folder=\(folder.name)")
          isWhole = false
          continue
        }
        missing.remove(folder.partition)
        if recoveryPoints[folder.partition] == nil { unlisted += 1 }
        let opened = try openLog(
          folder.partition, topic: topic, &replay, isIntact: hasKeptPageCache, isListed: areListed,
          hasGapMarkers: hadGapMarkers)
        if lostEnds.contains(folder.partition) || replay.damage != nil { opened.hasLostItsEnd = true }
        noteDoubt(of: opened, folder.partition)
        unclaimed[folder.partition] = (TopicIDPartition(topic, folder.partition.partition), opened)
        opened.cleanedUpTo = min(cleaned[folder.partition] ?? .zero, opened.logEndOffset)
        checkpoints.keepHighWatermark(of: folder.partition)
        scanned += opened.recoveredBytes
        count += 1
      }
    }
    checkpoints.writeLostEnds(of: open)
    try finish(replay, folders)
    let knownEnds = recoveryPoints.merging(checkpoints.highWatermarksAtStart, uniquingKeysWith: max)
    shortenedLogs = Set(knownEnds.filter { open[$0]?.logEndOffset ?? .zero < $1 }.keys)
    suspectShortenedLogs(knownEnds: knownEnds)
    log.info("logs opened", "partitions=\(count) clean=\(wasCleanShutdown) scanned_bytes=\(scanned)")
    if let first = retired.strays.folders.first {
      log.warn(
        "folders are quarantined", "folders=\(retired.strays.folders.count) names=\"*-stray\" first=\(first.name)")
    }
    if wasCleanShutdown, let first = missing.min() {
      isWhole = false
      log.warn("partitions' folders are missing, and are copied again", "partitions=\(missing.count) first=\(first)")
    }
    // Every clean shutdown writes this file, even without logs. If it is gone, logs may be gone, too.
    if wasCleanShutdown, unlisted > 0 || !directory.has(.recoveryPoint) {
      isWhole = false
      log.warn("recovery points are missing, so logs may have lost their ends", "partitions=\(unlisted)")
    }
    let hasGapMarkers = hadGapMarkers || wasCleanShutdown || count == 0
    // Otherwise the next start must look for missing records again.
    if let boot, !hasKeptPageCache || !areListed || hasGapMarkers != hadGapMarkers, isWhole {
      try directory.note(boot: boot, hasGapMarkers: hasGapMarkers)
    }
  }

  private func finish(_ replay: JournalReplay, _ folders: [LogDirectory.PartitionFolder]) throws(LogError) {
    if let damage = replay.damage {
      isWhole = false
      wasJournalDamaged = true
      log.warn("journal is damaged, so logs may lack their newest records", "reason=\"\(damage)\"")
    }
    var suspected: [DataLoss] = []
    for (folder, offsets) in try replay.quarantineUnused(beside: folders, now: wallClock) {
      let end = open[folder.partition]?.logEndOffset ?? .zero
      // Otherwise these records followed an append whose own fsync was interrupted, and were never acknowledged.
      if wasJournalDamaged || end < checkpoints.offsets(in: .recoveryPoint)[folder.partition] ?? .zero {
        let range = min(end, offsets.lowerBound)..<offsets.upperBound
        suspected.append(DataLoss(.journal, folder.partition, range, at: wallClock))
      }
      retired.strays.add(folder)
      log.warn(
        "journal records do not continue their log, and are quarantined",
        "partition=\(folder.partition) from=\(offsets.lowerBound) to=\(offsets.upperBound) folder=\(folder.name) "
          + "next=\"if no replica has them, save them with `streamsocial log recover --folder`\"")
    }
    if wasJournalDamaged {
      // The unreadable entries may have belonged to any log, also to one whose `partition.metadata` was not durable.
      let live = folders.filter { $0.state == .live && $0.partition.topic != TopicName.clusterMetadata }
      let others = Set(live.map(\.partition)).subtracting(suspected.map(\.name)).sorted()
      suspected += others.map { DataLoss(.journal, $0, Offset.zero..<Offset.zero, at: wallClock) }
    }
    if !suspected.isEmpty { try losses.suspect(suspected) }
    try replay.finish()
    if replay.isNeeded { log.info("journal replayed", "restored_batches=\(replay.restoredBatches)") }
  }

  /// Reports records of a log that are damaged or may be missing.
  private func noteDoubt(of opened: PartitionLog, _ name: TopicPartition) {
    let end = opened.logEndOffset
    if let first = opened.damaged.first {
      isWhole = false
      log.warn(
        "log was damaged: undamaged records are kept, and the others are copied from another replica",
        "partition=\(name) from=\(first.lowerBound) to=\(first.upperBound) places=\(opened.damaged.count) end=\(end)")
    }
    if let first = opened.doubtfulFrom {
      isWhole = false
      log.warn(
        "records may be missing or wrong, and are copied again from the leader",
        "partition=\(name) from=\(first) end=\(end)")
    } else if let synced = checkpoints.offsets(in: .recoveryPoint)[name], end < synced {
      isWhole = false
      log.warn("log is shorter than it was, and is copied again", "partition=\(name) end=\(end) was=\(synced)")
    } else if let committed = checkpoints.highWatermarksAtStart[name], end < committed {
      isWhole = false
      opened.hasLostItsEnd = true
      log.warn(
        "log lacks committed records, and is copied again", "partition=\(name) end=\(end) committed=\(committed)")
    }
  }

  /// Recovery does not depend on the topic's settings, because they are not known yet.
  private func openLog(
    _ name: TopicPartition, topic: TopicID, _ replay: inout JournalReplay, isIntact: Bool, isListed: Bool,
    hasGapMarkers: Bool
  ) throws(LogError) -> PartitionLog {
    let recoveryPoint = checkpoints.offsets(in: .recoveryPoint)[name] ?? .zero
    func recover(wasCleanShutdown: Bool) throws(LogError) -> PartitionLog {
      try PartitionLog.open(
        directory: directory.folder(of: name), config: LogConfig(), fileSystem: files, recoveryPoint: recoveryPoint,
        logStartOffset: checkpoints.offsets(in: .logStart)[name], wasCleanShutdown: wasCleanShutdown,
        recovery: LogRecovery(keepsGaps: true, repairs: true, isIntact: isIntact, isListed: isListed), now: wallClock)
    }
    var opened = try recover(wasCleanShutdown: wasCleanShutdown)
    let corrected = try correctLastBaseOffset(of: opened, name, hasGapMarkers: hasGapMarkers) {
      replay.crc(ofBatchEndingAt: $0, of: name, topic: topic)
    }
    if let corrected {
      log.warn("last batch had a corrupt base offset, which is corrected", "partition=\(name) offset=\(corrected)")
      let hasLostItsEnd = opened.hasLostItsEnd
      try opened.close(clean: false)
      opened = try recover(wasCleanShutdown: false)
      opened.hasLostItsEnd = opened.hasLostItsEnd || hasLostItsEnd
      // If there is another replica, its batch is preferred.
      opened.doubtfulFrom = min(opened.doubtfulFrom ?? corrected, corrected)
    }
    opened.openFiles = openFiles
    try directory.syncIfCopied(opened, wasCleanShutdown: wasCleanShutdown)
    try replay.restore(opened, name: name, topic: topic, now: wallClock)
    opened.durableStart = min(opened.logStartOffset, checkpoints.offsets(in: .logStart)[name] ?? .zero)
    open[name] = opened
    return opened
  }

  /// - Parameter journaledCRC: the checksum of the journal's batch that ends at an offset.
  private func correctLastBaseOffset(
    of opened: PartitionLog, _ name: TopicPartition, hasGapMarkers: Bool, journaledCRC: (Offset) -> UInt32?
  ) throws(LogError) -> Offset? {
    let ends = [checkpoints.offsets(in: .recoveryPoint)[name], checkpoints.highWatermarksAtStart[name]].compactMap {
      $0
    }
    guard !ends.contains(opened.logEndOffset), journaledCRC(opened.logEndOffset) == nil else { return nil }
    // A checkpoint beyond the gap means that it may be older, and the result of compaction.
    let checkpointed = ends.reduce(checkpoints.offsets(in: .cleaner)[name] ?? .zero, max)
    let isKnown = hasGapMarkers && !wasCleanShutdown && checkpoints.isWhole
    return try opened.correctLastBaseOffset(appendedFrom: isKnown ? checkpointed : nil) { batch, end in
      // After a crash, a stale checkpoint may point into a gap that was replicated from a compacted leader.
      let trustsCheckpoints = wasCleanShutdown || (hasGapMarkers && !opened.hasGapMarker)
      return journaledCRC(end) == batch.crc || (trustsCheckpoints && ends.contains(end))
    }
  }
}
