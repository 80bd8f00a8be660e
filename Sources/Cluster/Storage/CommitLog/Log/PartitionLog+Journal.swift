import Machine
import Primitives

/// The write-ahead log that a node's partitions share, so that one fsync serves all of them.
package protocol LogJournal: AnyObject {
  /// Journals batches that follow the log's end. Returns false if the log's own files must be fsynced instead.
  func append(_ batches: UnsafeRawBufferPointer, of log: PartitionLog, endingAt end: Offset) -> Bool
  /// Records that the log's entries from `offset` on are void.
  func recordTruncation(of log: PartitionLog, to offset: Offset)
  /// Asks for an early checkpoint, because records are waiting to be deleted.
  func requestCheckpoint()
}

/// The offsets of a log that the journal covers.
package struct JournalCover {
  /// The newest contiguous journaled appends. They count only once the log's own files are durable up to their start.
  var run = Offset.zero..<Offset.zero
  /// The end of the last durable entry.
  var syncedEnd = Offset.zero
  /// The lowest truncation that the journal has not made durable yet.
  package internal(set) var unsyncedTruncation: Offset?
  /// The number of truncations that the journal has recorded. An entry from before the last one may be void.
  package internal(set) var truncations = 0
  /// The journal's files have no record below this offset. Nil if they have none at all.
  package var heldFrom: Offset?
  /// The same for the newest file that has an entry of the log.
  package var newestFile: (number: Int64, heldFrom: Offset)?
  /// Whether retention or compaction has skipped records because they are journaled.
  package var holdsBack = false
  /// The bytes that name the log in the journal. Empty until they are needed.
  package var label: [UInt8] = []

  /// The end of the last entry.
  package var end: Offset { run.upperBound }
}

/// A log whose appends become durable through the journal.
///
/// Replay adds every entry that the log lacks. So a journaled record leaves the log only by a truncation, which is
/// journaled too. Retention, offloading and compaction wait for the checkpoint.
extension PartitionLog {
  /// No power failure removes a record below this offset.
  package var durableEnd: Offset {
    let end = runCounts ? max(recoveryPoint, cover.syncedEnd) : recoveryPoint
    return min(end, cover.unsyncedTruncation ?? end)
  }

  var usesJournal: Bool { config.syncsEachAppend || cover.heldFrom != nil }

  private var runCounts: Bool { unflushedCut == nil && recoveryPoint >= cover.run.lowerBound }

  /// Whether `flush.messages` requires that the newest records become durable before anybody hears of them.
  package var awaitsSync: Bool { config.flushMessages < .max && logEndOffset - durableEnd >= config.flushMessages }
  /// Whether some records can only become durable by a flush of the log's own files.
  package var needsOwnFlush: Bool { recoveryPoint < logEndOffset && (!runCounts || cover.end < logEndOffset) }
  /// Whether the journal has something of this log that it has not fsynced yet.
  package var awaitsJournal: Bool { cover.syncedEnd < cover.end || cover.unsyncedTruncation != nil }

  /// The lowest offset from which a power failure may bring back truncated records. Nil if it can bring back none.
  package var reversibleCut: Offset? {
    guard let own = unflushedCut, let journaled = cover.unsyncedTruncation else {
      return unflushedCut ?? cover.unsyncedTruncation
    }
    return min(own, journaled)
  }

  /// Whether the journal still has records whose segments are gone, because the whole log was replaced.
  package var hasCopiesWithoutSegment: Bool { cover.heldFrom.map { $0 < segments[0].baseOffset } ?? false }

  /// Offers batches to the journal. Call it before the log's end moves to `end`.
  func copyToJournal(_ batches: UnsafeRawBufferPointer, end: Offset) {
    // Until a truncation is flushed, a replay might not find the log that these batches continue.
    guard unflushedCut == nil, journal?.append(batches, of: self, endingAt: end) == true else { return }
    cover.run = (cover.end == logEndOffset ? cover.run.lowerBound : logEndOffset)..<end
  }

  /// Tells the journal that the records from `offset` on are gone.
  package func cutJournal(to offset: Offset) {
    var voidsEntries = cover.heldFrom != nil && cover.end > offset
    if flaw("the journal does not record cuts") { voidsEntries = false }
    if voidsEntries {
      cover.truncations += 1
      cover.unsyncedTruncation = min(cover.unsyncedTruncation ?? offset, offset)
      journal?.recordTruncation(of: self, to: offset)
    }
    cover.run = min(cover.run.lowerBound, offset)..<min(cover.end, offset)
    cover.syncedEnd = min(cover.syncedEnd, offset)
  }

  /// The journal has fsynced an append that ends at `end`, or a truncation if that is nil.
  ///
  /// - Parameter truncations: ``JournalCover/truncations`` when it was added.
  package func journalSynced(upTo end: Offset?, truncations: Int) {
    guard truncations == cover.truncations else { return }
    if flaw("the journal does not record cuts"), let end { cover.syncedEnd = end }
    invariant(end ?? cover.syncedEnd >= cover.syncedEnd, "journal entries of \(directory) complete out of order")
    if let end { cover.syncedEnd = end } else { cover.unsyncedTruncation = nil }
  }

  /// Whether the records below `end` must stay for now. If so, it requests a checkpoint.
  func isHeldByJournal(below end: Offset) -> Bool {
    if flaw("records leave a log before they leave the journal") { return false }
    guard let first = cover.heldFrom, first < end else { return false }
    cover.holdsBack = true
    journal?.requestCheckpoint()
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
