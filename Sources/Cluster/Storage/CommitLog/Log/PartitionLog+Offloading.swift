import Machine
import Primitives
import Records

/// A log whose oldest records are only in a bucket. It keeps its start and their epochs, but has no segments for them.
extension PartitionLog {
  /// The first offset that can be read from the segments.
  package var localStartOffset: Offset { max(logStartOffset, offloadedBelow) }
  package var hasOffloadedRecords: Bool { logStartOffset < offloadedBelow }
  package var activeSegmentOffset: Offset { active.baseOffset }

  /// Applies the mark that was found when the log was opened.
  func resume(_ mark: OffloadMark, storedStart: Offset?) {
    guard segments[0].baseOffset == mark.upTo else { return }
    offloadedBelow = mark.upTo
    guard logStartOffset == mark.upTo else { return }
    logStartOffset = min(max(mark.start, storedStart ?? .zero), mark.upTo)
    let all = mark.epochs(followedBy: epochs)
    if all != epochs { (epochs, areEpochsUnwritten) = (all, true) }
  }

  /// Takes the producers from the mark, because no snapshot is usable. Returns the offset at which they had that state.
  func loadProducersFromMark(trustedUpTo: Offset) throws(LogError) -> Offset? {
    guard let mark = try OffloadMark.read(in: directory, fileSystem),
      mark.upTo >= segments[0].baseOffset, mark.upTo <= trustedUpTo,
      let table = ProducerStateTable(snapshot: mark.snapshot)
    else { return nil }
    producers = table
    // A full disk must not stop the start.
    try? writeSnapshot(at: mark.upTo)
    return mark.upTo
  }

  /// Call it before the first segment gets another base offset in any other way.
  func removeOffloadMark() throws(LogError) {
    offloadedBelow = .zero
    let path = directory + "/" + OffloadMark.name
    guard fileSystem.exists(path) else { return }
    try io { () throws(FileError) in
      // Segments that were removed must not return without the mark.
      try fileSystem.syncDirectory(directory)
      try fileSystem.unlink(path)
      try fileSystem.syncDirectory(directory)
    }
  }

  // MARK: local retention

  /// The offsets at which the segments may begin according to the local retention, in ascending order. It ends the
  /// active segment if that is due, too.
  package func offloadableEnds(now: Int64, highWatermark: Offset, mayRoll: Bool) throws(LogError) -> [Offset] {
    guard config.isTiered, !config.compacts, !hasFailed, damaged.isEmpty, doubtfulFrom == nil else { return [] }
    var ends: [Offset] = []
    var size = sizeInBytes
    for (index, segment) in segments.enumerated() {
      let isLast = segment === active
      let end = isLast ? logEndOffset : segments[index + 1].baseOffset
      guard end <= highWatermark, (segment.size > 0 && mayRoll) || !isLast else { break }
      size -= segment.size
      var isDue = end <= localStartOffset || (config.localRetentionBytes >= 0 && size >= config.localRetentionBytes)
      if isLast { isDue = false }
      if !isDue, config.localRetentionMs >= 0 {
        var newest = try segment.largestTimestamp()
        // A timestamp in the future would keep all later segments, too. Such a segment ages from its end.
        if newest > now, !isLast { newest = segments[index + 1].created }
        if newest > now, isLast, now.subtracting(clamping: segment.created) > config.localRetentionMs {
          try roll(at: end, now: now)
        }
        isDue = now.subtracting(clamping: newest >= 0 ? newest : segment.created) > config.localRetentionMs
      }
      guard isDue else { break }
      if isLast { try roll(at: end, now: now) }
      guard !isHeldByJournal(below: end) else { break }
      if end > logStartOffset { ends.append(end) }
    }
    return ends
  }

  /// Begins to remove the segments below `end`, which is the base offset of a segment.
  ///
  /// Returns nil if the producers' snapshot there is damaged. It removes that file, so that another end is chosen.
  package func draft(offloadingBelow end: Offset, in owner: LogDirectory) -> OffloadDraft? {
    let path = directory + "/" + LogSegment.name(end) + ".snapshot"
    guard let snapshot = try? fileSystem.contents(of: path, upTo: LogSegment.longestIndex) else { return nil }
    guard ProducerStateTable(snapshot: snapshot) != nil else {
      try? fileSystem.unlink(path)
      return nil
    }
    let mark = OffloadMark(start: logStartOffset, upTo: end, epochs: epochs, snapshot: snapshot)
    return draft(mark, producers: nil, in: owner)
  }

  /// Begins to replace the whole log by an empty one at `end`, whose earlier records are in a bucket.
  ///
  /// - Parameter owner: its files may use the disk's reserve, because this frees space.
  package func draft(
    start: Offset, upTo end: Offset, _ epochs: EpochCache, producers: ProducerStateTable, in owner: LogDirectory
  ) -> OffloadDraft {
    let mark = OffloadMark(start: start, upTo: end, epochs: epochs, snapshot: producers.snapshot())
    return draft(mark, producers: producers, in: owner)
  }

  private func draft(_ mark: OffloadMark, producers: ProducerStateTable?, in owner: LogDirectory) -> OffloadDraft {
    var mark = mark
    mark.epochs.truncate(to: mark.upTo)
    return OffloadDraft(
      mark: mark, producers: producers, folder: directory, generation: truncations, files: owner.fileSystem)
  }

  /// From now on, the draft's records are read from the bucket. Returns false if the log has changed too much.
  package func commit(_ draft: OffloadDraft) throws(LogError) -> Bool {
    try checkUsable()
    let end = draft.mark.upTo
    let fits = draft.producers == nil ? damaged.isEmpty && segments.contains { $0.baseOffset == end } : copiedUpTo < end
    guard fits, draft.generation == truncations, replacement == nil, end > logStartOffset else { return false }
    // An open that finds no segment at the mark takes the later ones for damage.
    if draft.producers != nil, logEndOffset >= end { try truncate(to: copiedUpTo) }
    try io { () throws(FileError) in
      if draft.producers != nil {
        // No segment could give these producers again after a power failure.
        try fileSystem.replace(draft.snapshotPath, with: draft.mark.snapshot, durable: true)
      }
      try fileSystem.rename(draft.path, to: directory + "/" + OffloadMark.name)
    }
    offloadedBelow = end
    if let producers = draft.producers {
      try afterFailureStop { () throws(LogError) in try restart(at: draft.mark, producers) }
    }
    return true
  }

  /// Removes up to `limit` segments of a committed draft whose `sync` has succeeded. Returns whether there are more.
  package func removeSegments(of draft: OffloadDraft, limit: Int) throws(LogError) -> Bool {
    try checkUsable()
    var isLeft: Bool {
      offloadedBelow == draft.mark.upTo && segments.count > 1 && segments[0].baseOffset < offloadedBelow
    }
    for _ in 0..<limit where isLeft {
      (isDirectoryDirty, isDirty) = (true, true)
      try afterFailureStop { () throws(LogError) in try segments.removeFirst().delete() }
      recoveryPoint = max(recoveryPoint, segments[0].baseOffset)
    }
    if !isLeft { listSegments() }
    try syncDeletions()
    return isLeft
  }

  private func restart(at mark: OffloadMark, _ table: ProducerStateTable) throws(LogError) {
    truncations += 1
    try io { () throws(FileError) in try fileSystem.syncDirectory(directory) }
    while let segment = segments.popLast() { try segment.delete() }
    segments = [try makeSegment(at: mark.upTo, now: 0)]
    (isDirectoryDirty, isDirty) = (true, true)
    awaitsFlushSince = nil
    recent.removeAll()
    uncommitted.removeAll()
    logStartOffset = max(logStartOffset, mark.start)
    (logEndOffset, recoveryPoint, cleanedUpTo) = (mark.upTo, mark.upTo, .zero)
    if usesJournal { noteCut(to: .zero) }
    (epochs, producers) = (mark.epochs, table)
    epochs.advanceStart(to: logStartOffset)
    try settleDoubt()
    try writeEpochs(durable: false)
    try syncDeletions()
  }

  // MARK: uploads

  /// The batches from `from` on that end below `upTo`: about `maxBytes` of them, and at least one.
  package func excerpt(from: Offset, upTo: Offset, maxBytes: Int, maxFiles: Int) throws(LogError) -> LogExcerpt {
    var excerpt = LogExcerpt(from: from, end: from)
    while excerpt.end < upTo, excerpt.bytes < maxBytes, excerpt.parts.count < maxFiles {
      guard let slice = try locate(from: excerpt.end, maxBytes: maxBytes - excerpt.bytes, upTo: upTo, minOneBatch: true)
      else {
        excerpt.end = upTo
        break
      }
      let index = segments.lastIndex { $0.file === slice.file } ?? segments.count - 1
      let (segment, after) = (segments[index], slice.position + slice.length)
      var next = index + 1 < segments.count ? segments[index + 1].baseOffset : logEndOffset
      if after < segment.size {
        next = try BatchReader(segment.file).header(at: after, end: segment.size)?.baseOffset ?? .none
      }
      guard next > excerpt.end else {
        throw .damaged(segment: segment.baseOffset.rawValue, position: after, reason: "no batch follows")
      }
      let file = try io { () throws(FileError) in try fileSystem.open(segment.file.path, create: false) }
      excerpt.parts.append((file, slice.position..<after))
      (excerpt.end, excerpt.bytes) = (min(next, upTo), excerpt.bytes + slice.length)
    }
    if flaw("pieces lack their aborted transactions") { return excerpt }
    excerpt.aborted = try abortedTransactions(from: from, to: excerpt.end)
    return excerpt
  }

  /// About how many bytes the segments have from this offset on.
  package func bytes(from offset: Offset) throws(LogError) -> Int {
    guard offset < logEndOffset else { return 0 }
    let index = segmentIndex(for: offset)
    return segments[index...].reduce(0) { $0 + $1.size } - (try segments[index].indexedPosition(before: offset))
  }

  /// The largest timestamp in the segments. −1 if there is none.
  package func largestLocalTimestamp() throws(LogError) -> Int64 {
    var largest: Int64 = -1
    for segment in segments { largest = max(largest, try segment.largestTimestamp()) }
    return largest
  }
}

/// Committed batches of a log, for another thread to read.
///
/// Unchecked: it has open files of its own, which stay readable if their segments are removed.
package struct LogExcerpt: @unchecked Sendable {
  package let from: Offset
  /// The excerpt has all batches below this offset.
  package internal(set) var end: Offset
  package internal(set) var bytes = 0
  /// The aborted transactions that have records in it, even if their markers come later.
  package internal(set) var aborted: [AbortedTransaction] = []
  var parts: [(file: any StoredFile, range: Range<Int>)] = []

  /// Replaces the content of `buffer`, whose memory is used again. The batches are not checked.
  package func read(into buffer: inout [UInt8]) throws(FileError) {
    buffer.removeLast(max(0, buffer.count - bytes))
    buffer.append(contentsOf: repeatElement(0, count: bytes - buffer.count))
    var filled = 0
    for (file, range) in parts {
      let count = buffer.withUnsafeMutableBytes { all in
        Result { () throws(FileError) in
          try file.read(at: range.lowerBound, into: .init(rebasing: all[filled..<filled + range.count]))
        }
      }
      guard try count.get() == range.count else { throw FileError(.inputOutput, operation: "read", path: "a segment") }
      filled += range.count
    }
  }
}
