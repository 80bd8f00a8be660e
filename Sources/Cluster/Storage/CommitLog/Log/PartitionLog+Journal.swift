import Machine
import Primitives

/// Keeps copies of the newest batches of a node's logs, so that one sync serves all of them.
package protocol LogJournal: AnyObject {
  /// Copies batches that follow the log's end. Returns false if the log's own files must be synced instead.
  func copy(_ batches: UnsafeRawBufferPointer, of log: PartitionLog, endingAt end: Offset) -> Bool
  /// Records that the copies from `offset` on are void.
  func cut(_ log: PartitionLog, to offset: Offset)
  /// Gives up its copies soon, because somebody wants to remove their records.
  func hurry()
}

/// What the node's journal has of a log.
package struct JournalCover {
  /// The newest appends, which were copied without a break. They count only once the log's own files are durable up to
  /// their start.
  var run = Offset.zero..<Offset.zero
  /// The end of the last copy that is durable.
  var syncedEnd = Offset.zero
  /// The lowest cut that the journal has not made durable yet.
  package internal(set) var unsyncedCut: Offset?
  /// The number of cuts that the journal has recorded. A copy from before the last one may be void.
  package internal(set) var cuts = 0
  /// The journal's files have no record below this offset. Nil if they have none at all.
  package var heldFrom: Offset?
  /// The same for one of its files, the newest that has a copy.
  package var newestFile: (number: Int64, heldFrom: Offset)?
  /// Whether retention or compaction has left records alone because of their copies.
  package var holdsBack = false
  /// The bytes that name the log in the journal. Empty until they are needed.
  package var label: [UInt8] = []

  /// The end of the last copy.
  package var end: Offset { run.upperBound }
}

/// A log whose appends become durable through the journal.
///
/// A replay adds every copy that the log lacks. So a record that has a copy leaves the log only by a cut, which the
/// journal records. Retention, offloading and compaction wait until the copy is gone.
extension PartitionLog {
  /// No power failure removes a record below this offset.
  package var durableEnd: Offset {
    let end = runCounts ? max(recoveryPoint, cover.syncedEnd) : recoveryPoint
    return min(end, cover.unsyncedCut ?? end)
  }

  var usesJournal: Bool { config.syncsEachAppend || cover.heldFrom != nil }

  private var runCounts: Bool { unflushedCut == nil && recoveryPoint >= cover.run.lowerBound }

  /// Whether `flush.messages` requires that the newest records become durable before anybody hears of them.
  package var awaitsSync: Bool { config.flushMessages < .max && logEndOffset - durableEnd >= config.flushMessages }
  /// Whether some records can only become durable by a flush of the log's own files.
  package var needsOwnFlush: Bool { recoveryPoint < logEndOffset && (!runCounts || cover.end < logEndOffset) }
  /// Whether the journal has something of this log that it has not synced yet.
  package var awaitsJournal: Bool { cover.syncedEnd < cover.end || cover.unsyncedCut != nil }

  /// The lowest offset from which a power failure may bring back truncated records. Nil if it can bring back none.
  package var reversibleCut: Offset? {
    guard let own = unflushedCut, let journaled = cover.unsyncedCut else { return unflushedCut ?? cover.unsyncedCut }
    return min(own, journaled)
  }

  /// Whether the journal still has records whose segments are gone, because the whole log was replaced.
  package var hasCopiesWithoutSegment: Bool { cover.heldFrom.map { $0 < segments[0].baseOffset } ?? false }

  /// Offers batches to the journal. Call it before the log's end moves to `end`.
  func copyToJournal(_ batches: UnsafeRawBufferPointer, end: Offset) {
    // Until a truncation is flushed, a replay might not find the log that these batches continue.
    guard unflushedCut == nil, journal?.copy(batches, of: self, endingAt: end) == true else { return }
    cover.run = (cover.end == logEndOffset ? cover.run.lowerBound : logEndOffset)..<end
  }

  /// Tells the journal that the records from `offset` on are gone.
  package func cutJournal(to offset: Offset) {
    if cover.heldFrom != nil, cover.end > offset, !flaw("the journal does not record cuts") {
      cover.cuts += 1
      cover.unsyncedCut = min(cover.unsyncedCut ?? offset, offset)
      journal?.cut(self, to: offset)
    }
    cover.run = min(cover.run.lowerBound, offset)..<min(cover.end, offset)
    cover.syncedEnd = min(cover.syncedEnd, offset)
  }

  /// The journal has synced a copy that ends at `end`, or a cut if that is nil.
  ///
  /// - Parameter cuts: ``JournalCover/cuts`` when it was added.
  package func journalSynced(upTo end: Offset?, cuts: Int) {
    guard cuts == cover.cuts else { return }
    if let end { cover.syncedEnd = end } else { cover.unsyncedCut = nil }
  }

  /// Whether the records below `end` must stay for now. If so, it asks the journal to give up their copies.
  func isHeldByJournal(below end: Offset) -> Bool {
    guard let first = cover.heldFrom, first < end, !flaw("records leave a log before they leave the journal") else {
      return false
    }
    cover.holdsBack = true
    journal?.hurry()
    return true
  }

  /// Call it before a segment follows the active one. If a power failure then took the end of the active one, and no
  /// replay could add it, the log would have a gap and still be the longest.
  func syncEndBeforeNextSegment() throws(LogError) {
    guard config.syncsEachAppend, durableEnd < logEndOffset else { return }
    let file = active.file
    try io { () throws(FileError) in try file.sync() }
  }

  /// The ranges of offsets between segments that have no records, from the segment with `offset` on.
  package func gaps(from offset: Offset) throws(LogError) -> [Range<Offset>] {
    var gaps: [Range<Offset>] = []
    for index in max(0, segmentIndex(for: offset) - 1)..<segments.count - 1 {
      let end = try segments[index].nextOffset().next
      let next = segments[index + 1].baseOffset
      if end < next { gaps.append(end..<next) }
    }
    return gaps
  }
}
