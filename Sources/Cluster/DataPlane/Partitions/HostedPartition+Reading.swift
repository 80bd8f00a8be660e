import CommitLog
import LogStore
import Machine
import Primitives
import Records
import Tiering
import Wire

/// What a Fetch gets of one partition.
package enum FetchDecision {
  case read(from: Offset, upTo: Offset)
  case diverging(LeaderEpoch, Offset)
  case preferred(BrokerID)
  case error(ErrorCode)
}

/// A partition's leader as this broker knows it, and its address.
package struct KnownLeader {
  package let id: BrokerID
  package let epoch: LeaderEpoch
  package let host: String
  package let port: UInt16
  package let rack: String?
}

/// What clients read of a partition, and ask about it.
extension HostedPartition {
  package func consumerFetch(
    _ wanted: FetchRequest.FetchPartition, rack: String, isReadCommitted: Bool
  ) -> FetchDecision {
    let epoch = LeaderEpoch(wanted.currentLeaderEpoch)
    let offset = Offset(wanted.fetchOffset)
    switch replica.consumerFetch(currentLeaderEpoch: epoch, offset: offset, log: ReplicaLogAdapter(log)) {
    case .error(let code):
      return .error(code == .offsetOutOfRange && awaitsBucketUntil != nil ? .offsetNotAvailable : code)
    case .read(let from, let upTo, _, _):
      if isLeader, !rack.isEmpty, let nearest = nearestReplica(rack) { return .preferred(nearest) }
      let end = isReadCommitted ? min(upTo, log.lastStableOffset(highWatermark: upTo)) : upTo
      return .read(from: from, upTo: DamagedLog.end(of: from, upTo: end, log.damaged))
    }
  }

  /// Where the records end that a share group may get from `offset` on.
  package func readableEnd(from offset: Offset, isReadCommitted: Bool) -> Offset {
    let end = isReadCommitted ? log.lastStableOffset(highWatermark: highWatermark) : highWatermark
    return DamagedLog.end(of: offset, upTo: end, log.damaged)
  }

  /// KIP-392: a live member of the ISR in the consumer's rack. Nil unless the broker is configured to direct consumers
  /// there.
  private func nearestReplica(_ rack: String) -> BrokerID? {
    guard data.cluster.file.value(.replicaSelectorClass)?.text?.hasSuffix("RackAwareReplicaSelector") == true,
      data.cluster.file.value(.brokerRack)?.text != rack
    else { return nil }
    let cluster = data.cluster
    return replica.isr.first {
      $0 != data.cluster.nodeID && cluster.image.broker($0)?.rack == rack && cluster.isLive($0)
    }
  }

  /// The aborted transactions that have records among these batches. Nil if the index cannot be read: then the batches
  /// must not be sent. With a `bound`, the batches are not looked at, and later transactions may be named too.
  package func abortedTransactions(
    in payload: OutputBuffer, of slice: LogSlice, below bound: Offset?
  ) -> [FetchResponse.AbortedTransaction]? {
    do throws(LogError) {
      var batches = RecordBatchSequence(UnsafeRawBufferPointer(rebasing: payload.bytes[..<payload.count]))
      var end = bound ?? slice.baseOffset
      while bound == nil, let (header, _) = try? batches.next() { end = header.nextOffset }
      let inBucket = try block(of: slice).map(abortedTransactions)?.filter {
        $0.lastOffset >= slice.baseOffset && $0.firstOffset < end
      }
      let found = if let inBucket { inBucket } else { try log.abortedTransactions(from: slice.baseOffset, to: end) }
      return found.map { aborted in
        var entry = FetchResponse.AbortedTransaction()
        entry.producerId = aborted.producerID.rawValue
        entry.firstOffset = aborted.firstOffset.rawValue
        return entry
      }
    } catch {
      storageFailed(error)
      return nil
    }
  }

  /// The bytes of a slice. Nil if there are none, and an empty buffer if they are damaged.
  ///
  /// Batches that need no check stay unread, if the response `isSentAtOnce`. Then all their offsets are below `bound`.
  package func read(
    _ slice: LogSlice, forFollower: Bool, isSentAtOnce: @autoclosure () -> Bool
  ) -> (payload: OutputBuffer, bound: Offset?)? {
    let payload = data.loop.buffer(slice.length)
    if let block = block(of: slice) { return (read(slice, from: block, into: payload), nil) }
    if let bound = boundOfUnread(slice, forFollower: forFollower), isSentAtOnce() {
      (payload.unread, payload.count) = ((slice.file, slice.position), slice.length)
      countSent(slice.length, forFollower: forFollower)
      return (payload, bound)
    }
    let space = UnsafeMutableRawBufferPointer(rebasing: payload.bytes[..<slice.length])
    let isCopied = log.copyUncommitted(slice, into: space)
    do throws(FileError) { payload.count = try isCopied ? slice.length : slice.read(into: space) } catch {
      storageFailed(.file(error))
      return nil
    }
    if log.config.compacts {
      payload.count = RecordBatch.makeEmptyBatchesPlain(
        UnsafeMutableRawBufferPointer(rebasing: space[..<payload.count]))
    }
    countSent(payload.count, forFollower: forFollower)
    guard payload.count > 0 else { return nil }
    // The disk cannot have damaged what comes from memory.
    if !isCopied {
      let bytes = UnsafeRawBufferPointer(rebasing: space[..<payload.count])
      payload.count = sendable(bytes, of: slice, to: forFollower ? .follower : .consumer)
    }
    return (payload, nil)
  }

  /// Nil unless the slice can be sent from its file: it is large and fresh, or another thread has just verified it.
  ///
  /// The socket may read the file later, even after a truncation. So a consumer gets only committed batches. A follower
  /// verifies what it gets, and the place of truncated batches is never used again.
  private func boundOfUnread(_ slice: LogSlice, forFollower: Bool) -> Offset? {
    guard !log.hasDamageToMend else { return nil }
    if slice.length >= 32 << 10, !log.config.compacts, slice.baseOffset >= log.freshFrom(at: data.wallClock) {
      return forFollower ? log.logEndOffset : highWatermark
    }
    return data.disk.verifiedBound(of: slice, in: log).flatMap { $0 <= highWatermark ? $0 : nil }
  }

  func countSent(_ bytes: Int, forFollower: Bool) {
    if forFollower {
      data.metrics.counts.replicationBytesOut += bytes
    } else {
      data.metrics.counts.all.bytesOut += bytes
      topicMetrics.counters.bytesOut += bytes
    }
  }

  /// `watcher` hears of the next change, once.
  package func watch(_ watcher: any PartitionWatcher) { watchers.add(watcher) }
  package func watcherLeft() { watchers.oneLeft() }

  /// - Parameter listener: the name of the listener that the client uses.
  package func knownLeader(for listener: String) -> KnownLeader? {
    let cluster = data.cluster
    guard let registration = cluster.image.partition(id), let broker = cluster.image.broker(registration.leader) else {
      return nil
    }
    let endpoint = cluster.endpoint(of: broker, listener: listener)
    return KnownLeader(
      id: broker.id, epoch: registration.leaderEpoch, host: endpoint.host, port: endpoint.port, rack: broker.rack)
  }

  /// The leader, for a client that asked the wrong broker and therefore gets `code` (KIP-951). Nil for other errors.
  package func leaderHint(with code: ErrorCode, for listener: String) -> KnownLeader? {
    code == .notLeaderOrFollower || code == .fencedLeaderEpoch ? knownLeader(for: listener) : nil
  }

  package func checkLeader(currentEpoch: LeaderEpoch) -> ErrorCode? {
    checkListOffsets(currentEpoch: currentEpoch, needsHighWatermark: false)
  }

  /// A new leader's high watermark may be too low at first. Answers that do not depend on it need not wait.
  package func checkListOffsets(currentEpoch: LeaderEpoch, needsHighWatermark: Bool) -> ErrorCode? {
    if awaitsBucketUntil != nil, isLeader { return .offsetNotAvailable }
    let log = ReplicaLogAdapter(log)
    return switch replica.listOffsets(currentLeaderEpoch: currentEpoch, forReplica: !needsHighWatermark, log: log) {
    case .success: nil
    case .failure(let code): code
    }
  }

  /// No later leader has records below the returned offset. Nil unless this broker leads.
  package func promiseLowWatermark() -> Offset? {
    replica.promiseLowWatermark(logStart: durableStart(), isLive: data.cluster.isLive)
  }

  /// Where the log would start after a crash. If that is too early, the present start is stored soon.
  func durableStart() -> Offset {
    guard log.durableStart < log.logStartOffset else { return log.logStartOffset }
    if flaw("a deletion is acknowledged before it is stored") { return log.logStartOffset }
    data.storage.checkpoints.storeStartsSoon()
    return log.durableStart
  }

  /// Raises the log start offset. Followers learn it from their next Fetch.
  package func deleteRecords(before offset: Offset) -> ErrorCode {
    if let code = checkLeader(currentEpoch: .none) { return code }
    guard log.config.deletes, !isMirror else { return .policyViolation }
    guard offset.rawValue >= 0, offset <= highWatermark else { return .offsetOutOfRange }
    guard offset > logStartOffset else { return .none }
    do throws(LogError) {
      try log.advanceLogStart(to: offset)
      data.endOfTurn.partitionMoved(self)
      // Retention removes the remaining segments later.
      _ = try log.deleteOldSegments(now: data.storage.retentionTime, highWatermark: highWatermark, limit: 4)
      return .none
    } catch {
      storageFailed(error)
      return .kafkaStorageError
    }
  }
}
