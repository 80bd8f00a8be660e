import CommitLog
import Machine
import Primitives
import Settings

/// Retention and compaction of a node's logs, without blocking the loop that owns them.
///
/// Each round looks at all logs, some in each turn of the loop. Logs that are worth it are compacted one after the
/// other: a ``LogCleaner`` works on another thread, and the loop only replaces the finished segments.
///
/// It belongs to the data loop. It is sendable only so that `submit` can bring it back there.
final class LogUpkeep: @unchecked Sendable {
  private unowned let store: LogStore
  private let loop: any Loop
  private let log: Logger
  private var settings = CleanerSettings()
  private var random: RandomSource
  /// Logs that this round has not looked at yet.
  private var waiting: [TopicPartition] = []
  /// Compacted logs, in the order in which they are checked for new records.
  private var compacted: ArraySlice<TopicPartition> = []
  private(set) var isCleaning = false

  /// The longest time that one turn spends here.
  private static let turn = TimeSpan.milliseconds(5)
  /// How many segments of a log are deleted before the time is checked again.
  private static let segmentsAtOnce = 8

  init(_ store: LogStore, loop: any Loop, configuration: SettingSources, random: RandomSource, log: Logger) {
    self.store = store
    self.loop = loop
    self.log = log
    self.random = random
    // Kafka's own limits: a map has at most 2³¹ − 1 bytes. With less than a megabyte, a log with many keys would be
    // read again and again, a few keys at a time.
    settings.keyBufferBytes = min(max(configuration.integer(.logCleanerDedupeBufferSize), 1 << 20), Int(Int32.max))
    settings.bufferBytes = min(max(configuration.integer(.logCleanerIOBufferSize), 4 << 10), 64 << 20)
  }

  /// Starts a round, unless the last one is still running.
  func begin() {
    guard waiting.isEmpty else { return }
    waiting = store.claimed
    lookOn()
  }

  /// A round for some logs, so that deleted records leave the disks of followers and mirrors soon.
  func lookSoon(at names: [TopicPartition]) {
    guard waiting.isEmpty, !names.isEmpty else { return }
    waiting = names
    lookOn()
  }

  private func lookOn() {
    let end = loop.now + Self.turn
    while let name = waiting.last, !store.isClosed {
      if removeOldSegments(of: name) { waiting.removeLast() }
      if loop.now > end { return loop.submit { [weak self] in self?.lookOn() } }
    }
    cleanNext()
  }

  /// Returns false if there may be more to delete.
  private func removeOldSegments(of name: TopicPartition) -> Bool {
    guard let partition = store.open[name] else { return true }
    partition.cover.holdsBack = false
    partition.expireProducers(now: store.retentionClock.now)
    if partition.config.compacts { compacted.append(name) }
    guard partition.config.deletes else { return true }
    do throws(LogError) {
      let removed = try partition.deleteOldSegments(
        now: store.retentionClock.now, highWatermark: store.highWatermark(of: name), limit: Self.segmentsAtOnce)
      if removed > 0 { log.info("old segments removed", "partition=\(name) segments=\(removed)") }
      return removed < Self.segmentsAtOnce
    } catch {
      log.error("retention failed", "partition=\(name) reason=\"\(error)\"")
      if partition.hasFailed { store.logFailed?(name, error) }
      return true
    }
  }

  // MARK: Compaction

  /// Compacts a log if that is worth it, without waiting for the next round.
  func compact(_ name: TopicPartition) {
    guard store.open[name]?.config.compacts == true, !compacted.contains(name) else { return }
    compacted.append(name)
    cleanNext()
  }

  private func cleanNext() {
    let end = loop.now + Self.turn
    while !isCleaning, !store.isClosed, let name = compacted.popFirst() {
      guard let partition = store.open[name], store.defersCompaction?(name) != true else { continue }
      do throws(LogError) {
        if let flush = try partition.hasEndedSegmentsToFlush ? partition.beginFlush(.endedSegments) : nil {
          // Compaction must replace older records only by durable ones.
          sync(partition, name, flush)
        } else {
          settings.seed = random.next()
          settings.datesTombstones = store.retentionClock.assumedTime == nil
          let cleaner = try partition.beginCleaning(
            settings, now: store.retentionClock.now, upTo: store.highWatermark(of: name))
          if let cleaner {
            isCleaning = true
            go(on: cleaner, of: partition, name)
          }
        }
      } catch { failed(name, error) }
      if loop.now > end { return loop.submit { [weak self] in self?.cleanNext() } }
    }
  }

  private func sync(_ partition: PartitionLog, _ name: TopicPartition, _ flush: LogFlush) {
    isCleaning = true
    loop.offload {
      flush.perform()
    } then: { [weak self] failure in
      guard let self else { return }
      self.isCleaning = false
      do throws(LogError) {
        try partition.finishFlush(flush, failure)
        self.compacted.append(name)
      } catch { self.failed(name, error) }
      self.cleanNext()
    }
  }

  /// Alternates between a step on the loop and one on another thread, until the pass is over.
  private func go(on cleaner: LogCleaner, of partition: PartitionLog, _ name: TopicPartition) {
    do throws(LogError) {
      if store.isClosed || store.open[name] !== partition {
        cleaner.discard()
      } else if try partition.advance(cleaner) {
        return loop.offload {
          cleaner.work()
        } then: { [weak self] in
          self?.go(on: cleaner, of: partition, name)
        }
      } else if cleaner.isFinished {
        if cleaner.savedBytes > 0 { log.info("log compacted", "partition=\(name) bytes_saved=\(cleaner.savedBytes)") }
        // The pass may not have had room for all keys.
        compacted.append(name)
      }
    } catch { failed(name, error) }
    isCleaning = false
    loop.submit { [weak self] in self?.cleanNext() }
  }

  private func failed(_ name: TopicPartition, _ error: LogError) {
    guard case .damaged(let segment, let position, let reason) = error else {
      log.error("log not compacted", "partition=\(name) reason=\"\(error)\"")
      if store.open[name]?.hasFailed == true { store.logFailed?(name, error) }
      return
    }
    log.error(
      "log is damaged and will not be compacted",
      "partition=\(name) segment=\(segment) position=\(position) reason=\"\(reason)\"")
    // The batch may also be invalid but unchanged since it was written. Then a copy would not help.
    do throws(LogError) {
      guard let partition = store.open[name],
        try partition.confirmDamage(segment: Offset(segment), position: position)
      else { return }
    } catch { return log.error("damage cannot be recorded", "partition=\(name) reason=\"\(error)\"") }
    store.damageFound?(name)
  }
}
