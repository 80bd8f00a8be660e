import Primitives
import Wire

/// Loading, timeouts and expiry.
extension TransactionShard {
  /// How many ids one event restores or removes.
  private static let idsAtOnce = 500

  /// Discards all state. Waiting requests are told to find the new coordinator.
  mutating func unload(into effects: inout [TransactionEffect]) {
    for id in active.sorted() { ids[id]?.failRequests(dueAt: .distantFuture, .notCoordinator, into: &effects) }
    ids = [:]
    replayed = [:]
    unrestored = []
    appends = [:]
    active = []
    expired = []
    servingEpoch = nil
    isRestoring = false
    isUnloaded = true
    heldBytes = 0
    nextCheck = .distantFuture
    nextExpiry = .distantFuture
  }

  /// Decodes some of the replayed records. After the last one, ends what the previous coordinator has left unfinished.
  mutating func restore(in epoch: LeaderEpoch, at time: TransactionTime, into effects: inout [TransactionEffect]) {
    guard servingEpoch == nil, !isUnloaded else { return }
    if !isRestoring { unrestored = Array(replayed) }
    replayed = [:]
    for (key, value) in unrestored.suffix(Self.idsAtOnce) {
      do throws(DecodeError) {
        guard let id = try TransactionRecord.id(inKey: key), var record = try TransactionRecord(stored: value) else {
          continue
        }
        // The previous coordinator's clock may differ from this one.
        let age = max(0, time.wallClockMs.subtracting(clamping: record.startedMs))
        record.deadline = time.now + .milliseconds(max(0, Int64(record.timeoutMs).subtracting(clamping: age)))
        var entry = take(id)
        entry.stored = record
        entry.endingSince = time.now
        keep(entry, as: id, at: time)
      } catch { effects.append(.unreadableRecord(reason: "\(error)")) }
    }
    unrestored.removeLast(min(unrestored.count, Self.idsAtOnce))
    isRestoring = !unrestored.isEmpty
    guard !isRestoring else { return }
    servingEpoch = epoch
    unrestored = []
    nextExpiry = time.now + configuration.expirationCheckInterval
    for id in active.sorted() {
      var entry = take(id)
      var stored = entry.stored
      if flaw("a new coordinator writes no markers") { stored = nil }
      if let stored { announceEnd(of: stored, id, into: &effects) }
      serve(&entry, id, at: time, into: &effects)
      keep(entry, as: id, at: time)
    }
  }

  mutating func check(at time: TransactionTime, into effects: inout [TransactionEffect]) {
    if time.now >= nextCheck { checkActive(at: time, into: &effects) }
    if time.now >= nextExpiry {
      nextExpiry = time.now + configuration.expirationCheckInterval
      expired = ids.filter { hasExpired($0.value, $0.key, at: time) }.keys.sorted()
    }
    for id in expired.suffix(Self.idsAtOnce) {
      var entry = take(id)
      if hasExpired(entry, id, at: time) { append(nil, to: &entry, id, at: time, into: &effects) }
      keep(entry, as: id, at: time)
    }
    expired.removeLast(min(expired.count, Self.idsAtOnce))
  }

  /// Aborts transactions whose time is up, repeats failed appends, and fails requests that have waited too long.
  private mutating func checkActive(at time: TransactionTime, into effects: inout [TransactionEffect]) {
    nextCheck = .distantFuture
    for id in active.sorted() {
      var entry = take(id)
      var mayAbort = servingEpoch != nil
      if flaw("transactions never time out") { mayAbort = false }
      if mayAbort, var record = entry.latest, record.state == .ongoing, record.deadline <= time.now {
        record.abort()
        append(record, to: &entry, id, at: time, into: &effects)
      }
      serve(&entry, id, at: time, into: &effects)
      let code: ErrorCode = servingEpoch == nil ? .coordinatorLoadInProgress : .concurrentTransactions
      entry.failRequests(dueAt: time.now, code, into: &effects)
      keep(entry, as: id, at: time)
    }
  }

  private func hasExpired(_ entry: TransactionalID, _ id: String, at time: TransactionTime) -> Bool {
    guard let record = entry.stored, !active.contains(id) else { return false }
    return time.retentionClockMs.subtracting(clamping: record.updatedMs) >= configuration.expirationMs
  }
}
