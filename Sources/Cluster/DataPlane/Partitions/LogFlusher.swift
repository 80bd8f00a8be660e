import CommitLog
import Journaling
import Primitives
import Replication

/// Syncs the partitions' logs on other threads while the broker runs. Full segments are always synced, and active ones
/// as their topics' settings demand.
///
/// - A full segment: its sync moves the recovery point to the start of the next segment. So after a kill only the
///   active segment is scanned.
/// - `flush.messages`: when this many records are not durable, they are made so: by the node's journal if it has taken
///   them, and otherwise by a sync of the log. Until then, a leader does not count its own copy of them and answers no
///   request that wrote them, and a follower sends no Fetch, which would acknowledge them.
/// - `flush.ms`: the log is synced when the oldest record has waited this long, within one tick.
///
/// If a sync fails, the broker stops; see `HostedPartition.storageFailed`.
final class LogFlusher {
  // Every append uses the properties that are marked `@exclusivity(unchecked)`. A change of them runs no other code.

  private let data: DataLoop
  private let journal: Journal?
  /// Partitions that wait for a round of the journal.
  @exclusivity(unchecked) private var journaled: [HostedPartition] = []
  /// An empty array with capacity. It is only exchanged.
  @exclusivity(unchecked) private var spare: [HostedPartition] = []
  /// Partitions that wait for a sync of their own log, which has not begun. The oldest is first.
  @exclusivity(unchecked) private var due: ArraySlice<HostedPartition> = []
  /// How many of these syncs other threads are running.
  private var running = 0
  private var completed = 0
  private var stalls = FsyncStallDetector()
  private var isScheduled = false
  /// Whether another thread hands a part of a log to the disk.
  @exclusivity(unchecked) private var isWritingOut = false
  /// Partitions with `flush.ms` that have unsynced records, and when they are due.
  private var timed: [TopicIDPartition: (due: Instant, partition: HostedPartition)] = [:]
  /// Other work needs the machine's threads, too.
  private static let mostRunning = 2

  init(_ data: DataLoop) {
    self.data = data
    journal = data.storage.journal
    // Not weak, because that would make each use of these objects slower. `Journal.release` removes them.
    journal?.roundEnded = { self.roundEnded(since: $0) }
    journal?.failed = { error in
      data.log.error("journal failed", "reason=\"\(error)\"")
      data.failed?("journal: \(error)")
    }
  }

  /// Forgets the partitions, because they hold this object.
  func release() {
    journaled = []
    due = []
    timed = [:]
  }

  /// Must be called after every append, and before the replication core hears of it.
  func appended(_ partition: HostedPartition, at now: Instant) {
    let log = partition.log
    if log.awaitsSync {
      partition.replica.unsyncedFrom = flaw("a leader counts its copy before the sync") ? nil : log.durableEnd
      awaitSync(of: partition)
      if partition.sync.needsOwnFlush { return }
    }
    if log.hasEndedSegmentsToFlush { flush(partition, .endedSegments) }
    if log.config.flushMs < .max, !log.config.syncsEachAppend, timed[partition.id]?.partition !== partition {
      timed[partition.id] = (now + .milliseconds(log.config.flushMs), partition)
    }
    if log.isDueForWriteOut, !isWritingOut { writeOut(log) }
  }

  /// A follower has acknowledged the records below `end`. If it is ahead of the leader's fsync, that must not linger.
  func replicated(_ partition: HostedPartition, upTo end: Offset) {
    if end > partition.log.durableEnd { journal?.stopLingering() }
  }

  private func writeOut(_ log: PartitionLog) {
    isWritingOut = true
    let part = log.beginWriteOut()
    data.loop.offload {
      part.perform()
    } then: { [weak self] in
      self?.isWritingOut = false
    }
  }

  /// Starts the flushes whose time has come.
  func tick(at now: Instant) {
    guard !timed.isEmpty else { return }
    let due = timed.filter { $0.value.due <= now }.sorted { $0.key < $1.key }
    for (key, entry) in due where flush(entry.partition, .everything) { timed[key] = nil }
  }

  /// Takes a sample for `FsyncStallDetector`, and returns whether an fsync hangs.
  func sampleStalls(of partitions: some Sequence<HostedPartition>) -> Bool {
    let waits = partitions.filter(\.sync.isAwaited).map { partition in
      let log = partition.log
      let isQueued = partition.sync.needsOwnFlush && !log.isFlushing
      let wait = FsyncStallDetector.Wait(
        partition.id, durableEnd: log.durableEnd, queueProgress: isQueued ? completed : 0)
      // A follower cannot get this far without an fsync of its own.
      let proof = log.durableEnd + log.config.flushMessages
      return (wait: wait, isBehindFollower: partition.replica.hasInSyncFollower(atLeastAt: proof))
    }
    stalls.sample(waits)
    return stalls.isHung
  }

  // MARK: flush.messages

  private func awaitSync(of partition: HostedPartition) {
    partition.sync.isAwaited = true
    if !partition.sync.needsRound, partition.log.awaitsJournal {
      partition.sync.needsRound = true
      journaled.append(partition)
      if !partition.isLeader { journal?.followerWaits() }
    }
    if !partition.sync.needsOwnFlush, partition.log.needsOwnFlush {
      partition.sync.needsOwnFlush = true
      due.append(partition)
      beginSoon()
    }
  }

  private func roundEnded(since begun: Instant) {
    data.metrics.synced(since: begun, at: data.now, wasAwaited: true)
    var partitions: [HostedPartition] = []
    swap(&partitions, &spare)
    swap(&partitions, &journaled)
    for partition in partitions {
      partition.sync.needsRound = false
      synced(partition)
    }
    partitions.removeEach()
    spare = partitions
  }

  /// At the end of the turn, so that all of its appends share a sync.
  private func beginSoon() {
    guard !isScheduled, !due.isEmpty else { return }
    isScheduled = true
    data.endOfTurn.add { [weak self] in
      self?.isScheduled = false
      self?.syncDue()
    }
  }

  private func syncDue() {
    while running < Self.mostRunning, let partition = due.popFirst() {
      if partition.isHosted, partition.log.isFlushing {
        partition.log.afterFlush = { [weak self, weak partition] in
          guard let self, let partition else { return }
          self.due.append(partition)
          self.beginSoon()
        }
        continue
      }
      guard let flush = begin(partition) else {
        syncHere(partition)
        continue
      }
      running += 1
      perform(flush, of: partition) { [weak self] isDone in
        guard let self else { return }
        self.running -= 1
        self.completed += 1
        if isDone { self.ownFlushEnded(partition) } else { self.syncHere(partition) }
        self.beginSoon()
      }
    }
  }

  private func begin(_ partition: HostedPartition) -> LogFlush? {
    guard partition.isHosted else { return nil }
    do throws(LogError) { return try partition.log.beginFlush(.everything) } catch {
      partition.storageFailed(error)
      return nil
    }
  }

  /// Syncs on this thread if that is still needed, because no file descriptor is free.
  private func syncHere(_ partition: HostedPartition) {
    if partition.isHosted, !partition.log.hasFailed, partition.log.needsOwnFlush {
      let begun = data.now
      do throws(LogError) { try partition.log.flush() } catch { partition.storageFailed(error) }
      data.metrics.synced(since: begun, at: data.now, wasAwaited: true)
    }
    ownFlushEnded(partition)
  }

  private func ownFlushEnded(_ partition: HostedPartition) {
    partition.sync.needsOwnFlush = false
    synced(partition)
  }

  /// A sync has ended. Lets the records count that it covered. If there are enough newer ones, they need another sync.
  private func synced(_ partition: HostedPartition) {
    let log = partition.log
    let isHosted = partition.isHosted
    // After a failure, the broker is about to end. Until then, no client must hear that its records are durable.
    if data.isClosed || (isHosted && log.hasFailed) { return }
    let rest = isHosted && log.awaitsSync ? log.durableEnd : nil
    invariant(
      !isHosted || !log.config.syncsEachAppend || rest ?? log.logEndOffset <= log.durableEnd,
      "records of \(partition.name) are acknowledged before their fsync")
    let ready = partition.sync.takeWaiters(upTo: rest)
    if isHosted {
      // Newer records wait for the next sync, or for `flush.ms`.
      appended(partition, at: data.now)
      partition.synced(upTo: rest)
    }
    for work in ready { work() }
  }

  // MARK: syncs on other threads

  /// Starts a sync on another thread. Returns false if it must be tried again, because another one is running or no
  /// file descriptor is free.
  @discardableResult
  private func flush(_ partition: HostedPartition, _ scope: LogFlush.Scope) -> Bool {
    guard partition.isHosted else { return true }
    let started: LogFlush?
    do throws(LogError) { started = try partition.log.beginFlush(scope) } catch {
      partition.storageFailed(error)
      return partition.log.hasFailed
    }
    guard let flush = started else { return partition.log.unflushedRecords == 0 }
    perform(flush, of: partition) { [weak self] isDone in
      guard let self, partition.isHosted else { return }
      if isDone {
        // More segments may have become full meanwhile, and the next append may be much later.
        if partition.log.hasEndedSegmentsToFlush { self.flush(partition, .endedSegments) }
        // The next coordinator has to read all of this log before it serves.
        if partition.observer != nil, scope == .endedSegments { self.data.storage.compact(partition.name) }
      } else if !partition.log.hasFailed, partition.log.config.flushMs < .max {
        // Only file descriptors were missing, so the records are still due.
        self.timed[partition.id] = (self.data.now, partition)
      }
    }
    return true
  }

  /// Runs a sync on another thread. Then calls `done`, with false if the sync failed.
  private func perform(_ flush: LogFlush, of partition: HostedPartition, then done: @escaping (Bool) -> Void) {
    let begun = data.now
    data.loop.offload {
      flush.perform()
    } then: { [weak self] failure in
      guard let self else { return }
      self.data.metrics.synced(since: begun, at: self.data.now, wasAwaited: partition.sync.needsOwnFlush)
      do throws(LogError) { try partition.log.finishFlush(flush, failure) } catch {
        // Errors in the log of a removed partition do not matter.
        if partition.isHosted { partition.storageFailed(error) }
        return done(false)
      }
      done(true)
    }
  }
}
