import CommitLog
import LogStore
import Metadata
import Primitives

/// A log that fails, or turns out to be damaged, while it is in use. `DamagedLog` decides what follows from damage.
extension HostedPartition {
  /// The log could not be read or written. If the disk has failed, the whole node stops, because it has only one log
  /// directory. Others take over, and after a restart the node copies its records again.
  package func storageFailed(_ error: LogError, foundBy finder: DamagedLog.Finder = .consumer) {
    if case .file(let failure) = error, failure.kind == .tooManyOpenFiles, !log.hasFailed {
      // The disk is fine, and nothing was written. The client gets an error and retries.
      return data.log.warn("too many open files", "partition=\(name) reason=\"\(failure)\"")
    }
    if case .damaged(let segment, let position, _) = error {
      _ = confirmDamage(by: finder) { () throws(LogError) in
        try log.confirmDamage(segment: Offset(segment), position: position)
      }
      return data.log.error("log cannot be read", "partition=\(name) reason=\"\(error)\"")
    }
    data.log.error("log failed", "partition=\(name) reason=\"\(error)\"")
    data.failed?("log of \(name): \(error)")
  }

  /// The disk was full when the broker started. If another replica is in sync, the broker restarts. Then the other one
  /// leads, and this broker does not join the ISR until it has space.
  func refuseForLackOfSpace() -> AppendOutcome {
    if hasOthersInSync { data.restart?("the disk is full, and another broker can lead \(name)") }
    return .failed(.kafkaStorageError, "The disk of broker \(data.cluster.nodeID) is full")
  }

  /// A reader found a batch that is not sound. Returns whether the log is damaged on disk: it may have been truncated
  /// or replaced since the read.
  package func confirmDamage(by finder: DamagedLog.Finder, _ confirm: () throws(LogError) -> Bool) -> Bool {
    do throws(LogError) { guard try confirm() else { return false } } catch {
      storageFailed(error)
      return true
    }
    data.endOfTurn.add { if self.isServed { self.damageFound(by: finder) } }
    return true
  }

  /// The log has recorded new damage.
  func damageFound(by finder: DamagedLog.Finder) {
    if repair.finder == nil {
      data.log.error(
        "log is damaged", "partition=\(name) next=\"it is repaired from another replica or the backup, if possible\"")
    }
    decideAboutDamage(.damageFound(by: finder))
    if let registration = data.cluster.image.partition(id) { apply(registration) }
  }

  /// Whether this leader has holes that the backup may fill.
  var awaitsRepairFromBackup: Bool { isLeader && !log.damaged.isEmpty && repair.awaitsBackup }

  func backupWasSearched() {
    decideAboutDamage(.backupSearched)
    if let registration = data.cluster.image.partition(id) { apply(registration) }
  }

  func wasPatched(_ patch: LogPatch, from source: String) {
    guard let first = patch.repaired.first, let last = patch.repaired.last else { return }
    data.log.warn("log repaired from \(source)", "partition=\(name) from=\(first.lowerBound) to=\(last.upperBound)")
    // A coordinator has loaded the log without these records.
    observer?.partitionGone(self)
    observer?.partitionChanged(self)
  }

  /// Returns false if the log has failed.
  @discardableResult
  func decideAboutDamage(_ event: DamagedLog.Event) -> Bool {
    do throws(LogError) {
      for effect in try data.storage.step(&repair, event, of: log, name) {
        switch effect {
        case .restart: data.restart?("log of \(name) is damaged, and is repaired at the next start")
        case .continueWithout: data.endOfTurn.partitionMoved(self)
        case .searchReplicas(let hole, let others):
          let search = ReplicaRepair(self, hole)
          data.endOfTurn.add { search.ask(others[...], from: hole.lowerBound) }
        default: break
        }
      }
      return true
    } catch {
      storageFailed(error)
      return false
    }
  }

  /// How many of the bytes that were read from the log may be sent. Damaged batches are never sent. Batches
  /// that were written a moment ago are not checked.
  func sendable(_ bytes: UnsafeRawBufferPointer, of slice: LogSlice, to reader: DamagedLog.Finder) -> Int {
    guard slice.baseOffset < log.freshFrom(at: data.wallClock) else { return bytes.count }
    let sound = LogSlice.soundBytes(bytes, below: log.logEndOffset)
    if flaw("a single replica serves corrupt batches"), !hasOtherReplicas { return bytes.count }
    guard sound < bytes.count else { return bytes.count }
    // If the disk failed only for a moment, the client's next attempt gets the rest.
    _ = confirmDamage(by: reader) { () throws(LogError) in try log.confirmDamage(in: slice) }
    return sound
  }

  /// Notes whether the next records that a follower needs are damaged here.
  func noteFollower(_ id: BrokerID, at end: Offset) {
    var hole = log.damaged.first { end < $0.upperBound }
    if let next = hole, end < next.lowerBound {
      let before = try? log.locate(from: end, maxBytes: 1, upTo: next.lowerBound, minOneBatch: true)
      if before != nil { hole = nil }
    }
    let others = (replica.metadata?.replicas ?? []).map(\.id).filter { $0 != data.cluster.nodeID }
    decideAboutDamage(.followerWaits(id, for: hole, others: others))
  }

  /// The leader's batches do not fit between the existing ones. So everything from the damage on is copied again.
  func copyFromDamageOn() -> Bool {
    do throws(LogError) { try log.truncate(to: log.copiedUpTo) } catch {
      storageFailed(error)
      return false
    }
    data.storage.logWasCut(name)
    data.log.info("damaged log truncated", "partition=\(name) to=\(log.logEndOffset)")
    return true
  }
}
