import CommitLog
import Primitives

/// How much one response to a Fetch may take of records that are old or throttled. In-sync replicas and consumers
/// near the log's end never come here.
package struct ReadBudget {
  /// What is left of `ReadPace.portion`. Nil until old records are wanted.
  private var oldBytes: Int?
  private var throttledBytes = 0
  /// How many loads from the disk the response waits for.
  package private(set) var loads = 0
  /// When the throttle lets more through. Nil if it has held nothing back.
  package private(set) var retryAt: Instant?

  package private(set) var hasOldRecords = false
  /// Whether old records were held back because of a rest.
  package private(set) var isResting = false
  private let restsEnd: Instant

  /// - Parameter passedOver: since when this client gets responses without its old records. With each of them it loses
  ///   its place among the resting readers, so after a while it need not wait.
  package init(passedOver: Instant?) { restsEnd = passedOver.map { $0 + .milliseconds(10) } ?? .distantFuture }

  /// Whether the response should go now, because it cannot get any more old records.
  package var isSpent: Bool { oldBytes ?? 1 <= 0 }

  /// The most bytes to read from `offset` on. Nil if nothing may be read now.
  ///
  /// - Parameter loaded: called once for each load that this adds to `loads`.
  package mutating func allowance(
    _ wanted: Int, of partition: HostedPartition, from offset: Offset, follower: BrokerID?,
    loaded: @escaping () -> Void
  ) -> (bytes: Int, isThrottled: Bool)? {
    let data = partition.data
    var limit = wanted
    let isThrottled = follower.map { partition.isThrottled($0, from: offset) } ?? false
    if isThrottled {
      retryAt = data.leaderThrottle.closedUntil(at: data.now)
      limit = min(limit, data.leaderThrottle.portion + partition.move.credit - throttledBytes)
      guard retryAt == nil, limit > 0 else { return nil }
    }
    guard partition.isOld(offset, forConsumer: follower == nil) else { return (limit, isThrottled) }
    let left = oldBytes ?? data.pace.portion(written: data.writtenBytes, at: data.turnBegan)
    oldBytes = left
    limit = min(limit, left)
    guard left > 0 else { return nil }
    guard data.turnBegan >= restsEnd || data.restingReaders.isEmpty && data.now >= data.pace.restsUntil else {
      (loads, oldBytes, isResting) = (loads + 1, 0, true)
      data.afterRest(loaded)
      return nil
    }
    var missing = data.disk.load(partition.log.piecesToFind(offset), then: loaded)
    // After an error, the read itself finds and reports the damage.
    if missing == 0, let pieces = try? partition.log.piecesToRead(from: offset, maxBytes: limit) {
      if data.disk.pass(pieces.passed) { partition.coldUntil = data.turnBegan + .seconds(3) }
      missing = data.disk.load(pieces.now, then: loaded)
      if missing == 0 { data.disk.readAhead(pieces.next) { partition.log.check(of: $0, near: offset) } }
    }
    guard missing > 0 else { return (limit, isThrottled) }
    loads += missing
    oldBytes? -= min(limit, partition.log.sizeInBytes)
    return nil
  }

  /// So many bytes were found within an allowance.
  package mutating func spend(
    _ bytes: Int, of partition: HostedPartition, from offset: Offset, forConsumer: Bool, isThrottled: Bool
  ) {
    if isThrottled { throttledBytes += bytes }
    guard partition.isOld(offset, forConsumer: forConsumer) else { return }
    oldBytes? -= max(bytes, 1)
    hasOldRecords = true
  }
}

extension DataLoop {
  /// Call it after a response with old records, whose making began at this moment.
  package func sentOldRecords(_ bytes: Int, since began: Instant) {
    let now = now
    pace.notePortion(bytes, took: now - began, written: writtenBytes, at: now)
  }

  /// Call it when a write is answered that has waited since this moment.
  package func answeredWrite(since began: Instant) { pace.noteWrite(took: turnBegan - began, at: turnBegan) }

  /// Readers take turns: the first one begins the next rest, and the others then line up again in the same order.
  fileprivate func afterRest(_ resume: @escaping () -> Void) {
    restingReaders.append(resume)
    guard restingReaders.count == 1 else { return }
    deadlines.add(pace.restsUntil) {
      let readers = self.restingReaders
      self.restingReaders = []
      for resume in readers { resume() }
    }
  }

  fileprivate var writtenBytes: Int { metrics.counts.all.bytesIn + metrics.counts.replicationBytesIn }
}

extension HostedPartition {
  /// Whether a read from this offset needs a `ReadBudget`.
  package func needsBudget(from offset: Offset, forConsumer: Bool) -> Bool {
    isOld(offset, forConsumer: forConsumer) || !move.throttledFollowers.isEmpty
  }

  /// A consumer that is far behind would fill the loop, however new its records are. A busy machine may also have dropped
  /// them from its cache; if that was just seen, only the very newest count as being there.
  fileprivate func isOld(_ offset: Offset, forConsumer: Bool) -> Bool {
    offset < cachedFrom.now
      || forConsumer && log.estimatedBytes(from: offset) > (data.turnBegan < coldUntil ? 2e5 : 8e6)
  }

  /// Call it every ten seconds. What this process wrote in the last ten to twenty counts as being in the system's cache.
  func ageRecords() { cachedFrom = (min(cachedFrom.next, log.logEndOffset), log.logEndOffset) }
}
