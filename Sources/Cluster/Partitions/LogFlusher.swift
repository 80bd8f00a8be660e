import CommitLog
import Primitives

/// Syncs the partitions' logs on other threads while the broker runs. As in Kafka, full segments are always synced, and
/// active ones only for topics that ask for it.
///
/// - A full segment: its sync moves the recovery point to the start of the next segment. So after a kill only the
///   active segment is scanned.
/// - `flush.messages`: when this many records are not synced, the log is synced. Until then, a leader does not count
///   its own copy of them and answers no request that wrote them, and a follower sends no Fetch, which would
///   acknowledge them. All appends that wait share the next sync.
/// - `flush.ms`: the log is synced when the oldest record has waited this long, within one tick.
///
/// If a sync fails, the broker stops; see `HostedPartition.storageFailed`.
final class LogFlusher {
  // Every append uses the properties that are marked `@exclusivity(unchecked)`. A change of them runs no other code.

  private let data: DataLoop
  /// Partitions with records that wait for a sync because of `flush.messages`, each with the work that waits until
  /// everything below `end` is synced.
  @exclusivity(unchecked) private var awaited: [ObjectIdentifier: [(end: Offset, run: () -> Void)]] = [:]
  /// Those whose next sync has not begun, the oldest first.
  @exclusivity(unchecked) private var due: ArraySlice<HostedPartition> = []
  /// Those that other threads are syncing.
  @exclusivity(unchecked) private var running: [HostedPartition] = []
  private var isScheduled = false
  /// Whether another thread hands a part of a log to the disk.
  @exclusivity(unchecked) private var isWritingOut = false
  /// Partitions with `flush.ms` that have unsynced records, and when they are due.
  private var timed: [TopicIDPartition: (due: Instant, partition: HostedPartition)] = [:]
  /// Other work needs the machine's threads, too.
  private static let mostRunning = 2

  init(_ data: DataLoop) { self.data = data }

  /// Forgets the partitions, because they hold this object.
  func release() {
    awaited = [:]
    due = []
    running = []
    timed = [:]
  }

  /// Must be called after every append, and before the replication core hears of it.
  func appended(_ partition: HostedPartition, at now: Instant) {
    let log = partition.log
    if log.unflushedRecords >= log.config.flushMessages {
      partition.replica.unsyncedFrom = log.recoveryPoint
      guard awaited[ObjectIdentifier(partition)] == nil else { return }
      awaited[ObjectIdentifier(partition)] = []
      due.append(partition)
      return beginSoon()
    }
    if log.hasEndedSegmentsToFlush { flush(partition, .endedSegments) }
    if log.config.flushMs < .max, timed[partition.id]?.partition !== partition {
      timed[partition.id] = (now + .milliseconds(log.config.flushMs), partition)
    }
    if log.isDueForWriteOut, !isWritingOut { writeOut(log) }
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

  /// Runs `work` once the partition's records are as durable as its topic requires. If they already are, it returns
  /// false and does not run `work`.
  func isAwaited(_ partition: HostedPartition, then work: @autoclosure () -> () -> Void) -> Bool {
    let id = ObjectIdentifier(partition)
    guard awaited[id] != nil else { return false }
    let item = (end: partition.log.logEndOffset, run: work())
    awaited[id]?.append(item)
    return true
  }

  /// Whether the records of any partition wait for a sync.
  var isBusy: Bool { !due.isEmpty || !running.isEmpty }

  /// The same for several partitions. `work` runs when most of them are synced, and must then ask again.
  func isAnyAwaited(of partitions: [TopicIDPartition: HostedPartition], then work: @escaping () -> Void) -> Bool {
    func isOne(_ partition: HostedPartition) -> Bool { partitions[partition.id] === partition }
    // They are synced in this order.
    guard let last = due.last(where: isOne) ?? running.last(where: isOne) else { return false }
    return isAwaited(last, then: work)
  }

  /// Starts the flushes whose time has come.
  func tick(at now: Instant) {
    guard !timed.isEmpty else { return }
    let due = timed.filter { $0.value.due <= now }.sorted { $0.key < $1.key }
    for (key, entry) in due where flush(entry.partition, .everything) { timed[key] = nil }
  }

  // MARK: flush.messages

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
    while running.count < Self.mostRunning, let partition = due.popFirst() {
      guard let flush = begin(partition) else {
        syncHere(partition)
        continue
      }
      running.append(partition)
      perform(flush, of: partition) { [weak self] isDone in
        guard let self else { return }
        self.running.removeAll { $0 === partition }
        if isDone { self.synced(partition) } else { self.syncHere(partition) }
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

  /// Syncs on this thread, because another sync of the log is under way, or no file descriptor is free.
  private func syncHere(_ partition: HostedPartition) {
    if partition.isHosted, !partition.log.hasFailed {
      let begun = data.now
      do throws(LogError) { try partition.log.flush() } catch { partition.storageFailed(error) }
      data.metrics.synced(since: begun, at: data.now)
    }
    synced(partition)
  }

  /// A sync has ended. Lets the records count that it covered. If there are enough newer ones, they need another sync.
  private func synced(_ partition: HostedPartition) {
    let log = partition.log
    let isHosted = partition.isHosted
    // After a failure, the broker is about to end. Until then, no client must hear that its records are durable.
    if data.isClosed || (isHosted && log.hasFailed) { return }
    let id = ObjectIdentifier(partition)
    guard let waiting = awaited.removeValue(forKey: id) else { return }
    var ready = waiting
    if isHosted, log.unflushedRecords >= log.config.flushMessages {
      ready = waiting.filter { $0.end <= log.recoveryPoint }
      awaited[id] = waiting.filter { $0.end > log.recoveryPoint }
      due.append(partition)
      beginSoon()
      partition.synced(upTo: log.recoveryPoint)
    } else if isHosted {
      // Newer records may have to wait for `flush.ms`.
      appended(partition, at: data.now)
      partition.synced(upTo: nil)
    }
    for item in ready { item.run() }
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
      self.data.metrics.synced(since: begun, at: self.data.now)
      do throws(LogError) { try partition.log.finishFlush(flush, failure) } catch {
        // Errors in the log of a removed partition do not matter.
        if partition.isHosted { partition.storageFailed(error) }
        return done(false)
      }
      done(true)
    }
  }
}
