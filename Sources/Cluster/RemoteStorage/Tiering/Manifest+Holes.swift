import CommitLog
import Primitives
import Records

extension Manifest {
  /// The offsets of a hole in the leader's log for which the pieces have that log's own records.
  ///
  /// Recovery forgets leader epochs that began within a hole, so the log's epochs there are only a lower bound. An
  /// older epoch in the manifest belongs to records that an unclean election has replaced.
  package func repairableRange(of hole: Range<Offset>, epochs log: EpochCache) -> Range<Offset> {
    let stored = hole.clamped(to: start..<end)
    let hasDiverged = { (offset: Offset) -> Bool in
      guard let epoch = epochs.epoch(at: offset) else { return true }
      return epoch < log.epoch(at: offset) ?? epoch || epoch > log.epoch(at: hole.upperBound) ?? epoch
    }
    let changes = (epochs.entries + log.entries).map(\.startOffset) + [stored.lowerBound]
    return stored.lowerBound..<(changes.filter { stored.contains($0) && hasDiverged($0) }.min() ?? stored.upperBound)
  }
}

extension Piece {
  /// Whether these batches, which end at the range's end, have a record for each of its offsets.
  package static func isDense(_ bytes: UnsafeRawBufferPointer, within range: Range<Offset>) -> Bool {
    var missing = range.upperBound - range.lowerBound
    var batches = RecordBatchSequence(bytes)
    while missing > 0, let (header, _) = try? batches.next() {
      if header.nextOffset > range.lowerBound { missing -= Int64(header.recordCount) }
    }
    return missing <= 0
  }

  /// The end of the last run of offsets in `range` that have no records among these batches. Nil if there is none.
  package static func endOfLastGap(in bytes: UnsafeRawBufferPointer, within range: Range<Offset>) -> Offset? {
    var gapEnd: Offset?
    var next = range.lowerBound
    var batches = RecordBatchSequence(bytes)
    while next < range.upperBound, let (header, _) = try? batches.next() {
      guard header.recordCount > 0 else { continue }
      if header.baseOffset > next { gapEnd = min(header.baseOffset, range.upperBound) }
      next = header.nextOffset
    }
    return next < range.upperBound ? range.upperBound : gapEnd
  }
}
