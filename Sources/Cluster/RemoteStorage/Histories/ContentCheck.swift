import Primitives
import Records

/// Finds out whether two logs have the same batches where their epochs say so. A source that was restored from a backup
/// uses its epochs again, and so does a topic that was created again. Mirrors use this, because their source may
/// have no `Lineage`.
///
/// Logs that have forked do not meet again, because a batch's checksum covers its timestamps and its producer. So the
/// last batch usually decides. If it differs, or compaction has removed it, a binary search finds the last equal one.
package struct ContentCheck: Equatable, Sendable {
  /// The offset of the source's batch that is needed next.
  package private(set) var probe: Offset
  package private(set) var differs = false
  /// The end of the last batch that both logs have. Nil if none was found.
  package private(set) var equalUntil: Offset?
  private let start: Offset
  private var limit: Offset

  package init(from start: Offset, to end: Offset) {
    self.start = start
    limit = end
    probe = end - 1
  }

  package var isDone: Bool { equalUntil ?? start >= limit }

  /// Takes the source's first batch that ends at `probe` or later. Nil if it has none.
  ///
  /// - Parameter ownBatch: gives the local batch that contains an offset, or the next one.
  package mutating func compare(_ theirs: RecordBatchHeader?, with ownBatch: (Offset) -> RecordBatchHeader?) {
    if let theirs, theirs.baseOffset < limit, let ours = ownBatch(max(probe, theirs.baseOffset)),
      ours.baseOffset <= theirs.lastOffset
    {
      if ours.hasSameOrigin(as: theirs) {
        equalUntil = ours.nextOffset
      } else {
        differs = true
        limit = min(probe, ours.baseOffset)
      }
    } else {
      limit = probe
    }
    let known = equalUntil ?? start
    let open: Int64 = limit - known
    probe = known + open / 2
  }
}

extension RecordBatchHeader {
  /// Each cluster compacts by itself. That changes a batch's checksum, but not its offsets or its producer.
  fileprivate func hasSameOrigin(as other: RecordBatchHeader) -> Bool {
    guard (baseOffset, lastOffset, leaderEpoch) == (other.baseOffset, other.lastOffset, other.leaderEpoch),
      (producerID, producerEpoch, baseSequence) == (other.producerID, other.producerEpoch, other.baseSequence)
    else { return false }
    guard recordCount > lastOffsetDelta, other.recordCount > lastOffsetDelta else { return true }
    let isRewritten = hasDeleteHorizon || other.hasDeleteHorizon || codec != other.codec
    return isRewritten ? maxTimestamp == other.maxTimestamp : crc == other.crc
  }
}
