import Primitives

/// Verifies the batches of a `LogPiece` on another thread, so that the log's thread can send them without reading them.
///
/// Batches are verified when they are appended. If that was seconds ago and they are still in the page cache, the disk
/// cannot have corrupted them, so they pass without being read.
package struct PieceCheck: Sendable {
  /// The batches have no damage.
  package struct Passed: Sendable {
    fileprivate let of: PieceCheck
    fileprivate let end: LogCheck.Place
  }

  fileprivate let check: LogCheck
  fileprivate let truncations: Int
  /// The time of the log's last append. Nil unless the batches are recent, and the log has no known corruption.
  fileprivate let lastAppend: Int64?

  /// An append reads the clock shortly before the kernel sets the file's modification time.
  private static let clockSlackMilliseconds: Int64 = 5

  /// Nil after any doubt. The read that follows then finds the damage, and reports it.
  package func perform(wasCached: Bool = false) -> Passed? {
    if wasCached, let end = endOfRecentBatches() { return Passed(of: self, end: end) }
    let (end, isDamaged) = check.perform()
    guard !isDamaged, end.next > check.from.next else { return nil }
    if end.position < check.size {
      // Only the following batch can show that the last one has a wrong offset.
      guard let next = baseOffset(at: end.position), next >= end.next else { return nil }
    }
    return Passed(of: self, end: end)
  }

  /// Nil if the batches must be verified. That includes a file that was modified after the last append.
  private func endOfRecentBatches() -> LogCheck.Place? {
    guard let lastAppend, let modified = check.fileSystem.lastWrite(to: check.path),
      modified <= lastAppend.adding(clamping: Self.clockSlackMilliseconds),
      let next = baseOffset(at: check.end), next > check.from.next
    else { return nil }
    return LogCheck.Place(segment: check.from.segment, position: check.end, next: next)
  }

  private func baseOffset(at position: Int) -> Offset? {
    guard let file = try? check.fileSystem.openToRead(check.path) else { return nil }
    return try? BatchReader(file, windowBytes: 512).header(at: position, end: check.size)?.baseOffset
  }
}

extension PartitionLog {
  /// The check of the batches that end in a piece of the segment with this offset, as far as the index tells. Nil for a
  /// compacted log, whose batches may have to be changed before they are sent.
  ///
  /// `isRecent` says that this process appended the piece's batches in the last seconds.
  package func check(of piece: LogPiece, near offset: Offset, isRecent: Bool = false) -> PieceCheck? {
    let index = segmentIndex(for: offset)
    let segment = segments[index]
    guard !config.compacts, !fileSystem.isShortOfFiles,
      let start = try? segment.indexedBoundary(before: piece.range.lowerBound),
      let end = try? segment.indexedBoundary(before: piece.range.upperBound), (0..<max(0, end)).contains(start)
    else { return nil }
    let place = LogCheck.Place(segment: segment, position: start, next: segment.baseOffset)
    let lastAppend = isRecent && damaged.isEmpty && damagedSegments.isEmpty ? fresh.lastAppend : nil
    return check(at: index, place, maxBytes: end - start).map {
      PieceCheck(check: $0, truncations: truncations, lastAppend: lastAppend)
    }
  }

  /// If checks that have `passed` cover all batches of a slice, an offset above theirs.
  package func verifiedBound(of slice: LogSlice, passed: (LogPiece) -> PieceCheck.Passed?) -> Offset? {
    // Corruption may have been found after the check.
    guard damagedSegments.isEmpty else { return nil }
    let segment = segments[segmentIndex(for: slice.baseOffset)]
    let end = slice.position + slice.length
    var position = slice.position
    for piece in pieces(position..<end + (1 << 20), of: segment) {
      guard let result = passed(piece), result.end.segment.file === slice.file, result.of.truncations == truncations,
        (result.of.check.from.position..<result.end.position).contains(position)
      else { continue }
      position = result.end.position
      if position >= end { return result.end.next }
    }
    return nil
  }
}
