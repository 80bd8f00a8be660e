import CommitLog
import LogStore
import Primitives
import Records
import Replication
import Settings

/// A partition whose records come from another cluster, or once did.
extension HostedPartition {
  package var mirrorMark: MirrorMark? { configuration.mirror }
  package var isMirror: Bool { configuration.mirror?.role == .following }
  /// The epoch of the last record. Nil if the log has none.
  package var lastRecordEpoch: LeaderEpoch? { log.epochs.epoch(at: log.logEndOffset - 1) }

  /// The epoch that clients get with an offset. They later ask where it ends, so it must be in the log.
  package func epoch(forClientsAt offset: Offset) -> LeaderEpoch {
    isMirror ? log.epochs.epoch(at: offset) ?? .none : leaderEpoch
  }

  var whyReadOnly: String {
    isMirror
      ? "\(name.topic) is a read-only mirror topic until the mirror \(mirrorMark?.mirror ?? "") is switched or promoted"
      : "\(name.topic) is read-only, because its clients move to another cluster"
  }

  /// Carries out the operator's order to give up records, before this replica leads or follows again. Returns false if
  /// the log has failed.
  func prepareMirrorForNewEpoch() -> Bool {
    replica.isMirror = isMirror
    // The next promotion must name only what it aborts itself.
    if isMirror { abortedAtPromotion = [] }
    guard let mark = mirrorMark else { return true }
    let end = log.logEndOffset
    do throws(LogError) {
      switch mark.cuts[id.partition] {
      case .tail(let offset, let epoch) where end > offset && lastRecordEpoch.map({ $0 <= epoch }) == true:
        if flaw("a cut leaves the old records") { break }
        try log.truncate(to: offset)
      case .restart(let offset) where end < offset: try log.truncateFully(startingAt: offset, now: data.wallClock)
      // This removes only an own epoch without records.
      default: if isMirror { try log.truncate(to: end) }
      }
    } catch {
      storageFailed(error)
      return false
    }
    if log.logEndOffset != end { replica.logWasCut(ReplicaLogAdapter(log), into: &effects) }
    return true
  }

  // MARK: copying

  /// Lets an empty log begin where the source's begins.
  package func beginCopy(at offset: Offset) {
    do throws(LogError) { try log.truncateFully(startingAt: offset, now: data.wallClock) } catch {
      return storageFailed(error)
    }
    replica.logWasCut(ReplicaLogAdapter(log), into: &effects)
    data.endOfTurn.partitionMoved(self)
    performEffects()
  }

  /// Appends whole batches of the source unchanged. Returns false if they are invalid.
  package func appendCopy(_ batches: UnsafeRawBufferPointer, records: Int) -> Bool {
    do throws(LogError) { _ = try log.appendAsFollower(batches, now: data.wallClock) } catch {
      guard case .file = error else {
        data.log.error("source's records cannot be appended", "partition=\(name) reason=\"\(error)\"")
        return false
      }
      storageFailed(error)
      return true
    }
    appended(bytes: batches.count, records: records)
    performEffects()
    return true
  }

  /// Lets go of the committed records that the source no longer has.
  package func followStart(ofSource start: Offset) {
    guard min(start, highWatermark) > logStartOffset else { return }
    do throws(LogError) { try log.advanceLogStart(to: min(start, highWatermark)) } catch { storageFailed(error) }
    data.storage.checkpoints.storeStartsSoon()
    data.endOfTurn.partitionMoved(self)
  }

  // MARK: transactions

  /// The open transactions that began in the source, sorted. No coordinator of this cluster knows them.
  package var copiedTransactions: [ProducerIdentity] {
    guard let mark = mirrorMark, log.producers.firstUnstableOffset(highWatermark: log.logEndOffset) != nil else {
      return []
    }
    return log.producers.producers.compactMap { id, producer in
      guard let first = producer.currentTransactionFirstOffset,
        log.epochs.epoch(at: max(first, logStartOffset)) ?? .zero < mark.epoch
      else { return nil }
      return ProducerIdentity(id, epoch: producer.epoch)
    }.sorted { $0.id < $1.id }
  }

  /// The source's producers whose last marker has this timestamp or a later one, apart from those that this leader has
  /// aborted. Sorted.
  package func copiedTransactions(endedSince moment: Int64) -> [(producer: ProducerID, endedAt: Int64)] {
    let ownRange = data.cluster.image.nextProducerID.rawValue >> 40
    let late = log.producers.producers.filter { id, producer in
      producer.coordinatorEpoch >= 0 && producer.lastTimestamp >= moment && id.rawValue >> 40 != ownRange
    }
    return late.filter { !abortedAtPromotion.contains($0.key) }.sorted { $0.key < $1.key }.map {
      ($0, $1.lastTimestamp)
    }
  }

  /// Every leader after a promotion does this, because the markers of an earlier one may not have been replicated.
  func abortCopiedTransactions() {
    guard mirrorMark != nil, !isMirror, isLeader else { return }
    if flaw("copied transactions stay open") { return }
    for producer in copiedTransactions {
      let epoch = max(0, log.producers.producer(producer.id)?.coordinatorEpoch ?? 0)
      let marker = EndTransactionMarker(isCommit: false, coordinatorEpoch: epoch)
      guard
        var bytes = try? marker.batch(producerID: producer.id, producerEpoch: producer.epoch, timestamp: data.wallClock)
      else { continue }
      // Nobody waits for the marker, so it is taken even if too few replicas are in sync.
      let outcome = bytes.withUnsafeMutableBytes { append($0, from: .coordinator(records: 1), replicated: nil) }
      guard case .appended = outcome else { continue }
      abortedAtPromotion.append(producer.id)
      data.log.info("copied transaction aborted", "partition=\(name) producer=\(producer.id)")
    }
  }
}
