import CommitLog
import Primitives
import Records

/// The redo records of one partition: its batches in the journal, without those that were truncated.
///
/// A batch is only added where it continues the log: at the same offset, after a record of the same epoch. Equal epochs
/// at an offset mean equal logs up to there. So the result is a log that has existed, even if a truncation is missing.
struct RedoBatches {
  struct Batch {
    /// The log's end before this batch, and the epoch of the record before that.
    let after: (offset: Offset, epoch: LeaderEpoch)
    let offsets: Range<Offset>
    let epoch: LeaderEpoch
    let crc: UInt32
    let bytes: ArraySlice<UInt8>
  }

  let topic: TopicID
  private var batches: [Batch] = []
  /// Batches of corrupt rounds. No checksum covers their offsets, so they are quarantined but never replayed.
  private var salvaged: [Batch] = []

  init(topic: TopicID) { self.topic = topic }

  var isEmpty: Bool { batches.isEmpty }
  /// Whether the log had no other records.
  var isWholeLog: Bool { batches.first?.after.offset == .zero }

  func crc(ofBatchEndingAt end: Offset) -> UInt32? { batches.last { $0.offsets.upperBound == end }?.crc }

  mutating func add(_ entry: JournalEntry) {
    if entry.isTruncation {
      while let last = batches.last, last.offsets.upperBound > entry.place.offset { batches.removeLast() }
    } else {
      batches += Self.batches(in: entry)
    }
  }

  mutating func salvage(_ entry: JournalEntry) {
    salvaged += Self.batches(in: entry).filter { batch in
      batch.bytes.withUnsafeBytes { LogSlice.soundBytes($0) == $0.count }
    }
  }

  private static func batches(in entry: JournalEntry) -> [Batch] {
    var batches: [Batch] = []
    var after = (offset: entry.place.offset, epoch: entry.place.epoch)
    entry.batches.withUnsafeBytes { all in
      var sequence = RecordBatchSequence(all)
      while let (header, bytes) = try? sequence.next(), header.baseOffset < header.nextOffset {
        let slice = entry.batches.prefix(sequence.position).suffix(bytes.count)
        let offsets = header.baseOffset..<header.nextOffset
        batches.append(Batch(after: after, offsets: offsets, epoch: header.leaderEpoch, crc: header.crc, bytes: slice))
        after = (header.nextOffset, header.leaderEpoch)
      }
    }
    return batches
  }

  /// The batches that would be lost with the journal, by offset. Call it after ``restore(_:now:)``.
  ///
  /// - Parameter log: nil if the partition has no log.
  func missing(from log: PartitionLog?) throws(LogError) -> [Batch] {
    let all = (batches + salvaged).sorted { $0.offsets.lowerBound < $1.offsets.lowerBound }
    guard let log, let first = all.first else { return all }
    let gaps = try log.gaps(from: first.offsets.lowerBound)
    return all.filter { batch in
      guard batch.offsets.upperBound > log.logStartOffset else { return false }
      guard batch.offsets.upperBound > log.logEndOffset else { return gaps.contains { $0.overlaps(batch.offsets) } }
      // If the log ends in a newer epoch, a later leader has truncated this batch.
      return batch.epoch >= log.latestEpoch ?? .none
    }
  }

  /// Appends the batches that the log lacks, and returns their number.
  func restore(_ log: PartitionLog, now: Int64) throws(LogError) -> Int {
    let start = log.logStartOffset
    let end = log.logEndOffset
    if let gap = try firstGapToFill(in: log) { try log.truncate(to: gap) }
    var count = 0
    for batch in batches where continues(log, batch) {
      let appended = batch.bytes.withUnsafeBytes { bytes in
        Result { () throws(LogError) in try log.appendAsFollower(bytes, now: now) }
      }
      _ = try appended.get()
      count += 1
    }
    // The gap may have begun among deleted records.
    try log.advanceLogStart(to: min(start, log.logEndOffset))
    if log.logEndOffset < end { log.hasLostItsEnd = true }
    return count
  }

  private func continues(_ log: PartitionLog, _ batch: Batch) -> Bool {
    let end = log.logEndOffset
    // The log's start may have passed the records that its files have. It may even be within a batch.
    if log.logStartOffset == end { return batch.after.offset <= end && end < batch.offsets.upperBound }
    return batch.after.offset == end && hasSameEpoch(log, before: batch)
  }

  private func hasSameEpoch(_ log: PartitionLog, before batch: Batch) -> Bool {
    guard batch.after.offset > log.logStartOffset, batch.after.epoch != .none else { return true }
    return log.epochs.epoch(at: batch.after.offset - 1) == batch.after.epoch
  }

  /// The start of the first gap between segments that the journal can fill. The log is truncated there, so the journal
  /// must also have every durable record behind it.
  private func firstGapToFill(in log: PartitionLog) throws(LogError) -> Offset? {
    if flaw("a replay fills no gaps") { return nil }
    guard let first = batches.first else { return nil }
    for gap in try log.gaps(from: first.after.offset) {
      guard let index = batches.firstIndex(where: { $0.after.offset == gap.lowerBound }),
        hasSameEpoch(log, before: batches[index])
      else { continue }
      if gap.upperBound == log.logEndOffset { return gap.lowerBound }
      // The leader's compaction has left this gap.
      if batches[index].offsets.lowerBound >= gap.upperBound { continue }
      // A flush would have closed the gap. So only if damage has made it can a flush have covered later records.
      let isDamage = log.damaged.contains { $0.overlaps(gap) }
      if !isDamage || endOfRun(from: index) >= log.logEndOffset { return gap.lowerBound }
    }
    return nil
  }

  /// The end of the batches that follow each other from this one on.
  private func endOfRun(from index: Int) -> Offset {
    batches[index...].reduce(batches[index].after.offset) { $1.after.offset == $0 ? $1.offsets.upperBound : $0 }
  }
}
