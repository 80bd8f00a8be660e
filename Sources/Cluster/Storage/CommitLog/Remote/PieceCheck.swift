import Primitives

/// Verifies the batches of a `LogPiece` on another thread, so that the log's thread can send them without reading them.
package struct PieceCheck: Sendable {
  /// The batches have no damage.
  package struct Passed: Sendable {
    fileprivate let of: PieceCheck
    fileprivate let end: LogCheck.Place
  }

  fileprivate let check: LogCheck
  fileprivate let truncations: Int

  /// Nil after any doubt. The read that follows then finds the damage, and reports it.
  package func perform() -> Passed? {
    let (end, isDamaged) = check.perform()
    guard !isDamaged, end.next > check.from.next else { return nil }
    if end.position < check.size {
      // Only the following batch can show that the last one has a wrong offset.
      guard let file = try? check.fileSystem.openToRead(check.path),
        let next = try? BatchReader(file, windowBytes: 512).header(at: end.position, end: check.size),
        next.baseOffset >= end.next
      else { return nil }
    }
    return Passed(of: self, end: end)
  }
}

extension PartitionLog {
  /// The check of the batches that end in a piece of the segment with this offset, as far as the index tells. Nil for a
  /// compacted log, whose batches may have to be changed before they are sent.
  package func check(of piece: LogPiece, near offset: Offset) -> PieceCheck? {
    let index = segmentIndex(for: offset)
    let segment = segments[index]
    guard !config.compacts, !fileSystem.isShortOfFiles,
      let start = try? segment.indexedBoundary(before: piece.range.lowerBound),
      let end = try? segment.indexedBoundary(before: piece.range.upperBound), (0..<max(0, end)).contains(start)
    else { return nil }
    let place = LogCheck.Place(segment: segment, position: start, next: segment.baseOffset)
    return check(at: index, place, maxBytes: end - start).map { PieceCheck(check: $0, truncations: truncations) }
  }

  /// If checks that have `passed` cover all batches of a slice, an offset above theirs.
  package func verifiedBound(of slice: LogSlice, passed: (LogPiece) -> PieceCheck.Passed?) -> Offset? {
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
