import Primitives
import Records

extension PartitionLog {
  /// Finds complete batches to send. The first one contains the offset `from`, and all end below `upTo`.
  ///
  /// - Parameters:
  ///   - maxBytes: the largest length of the result. With `minOneBatch`, a longer first batch is returned, too
  ///     (KIP-74).
  ///   - upTo: the high watermark, the last stable offset or the log's end.
  /// - Returns: nil if there is nothing to send.
  /// - Throws: ``LogError/offsetOutOfRange(_:start:end:)``, or ``LogError/damaged(segment:position:reason:)`` if a
  ///   valid batch is missing where one must be.
  public func locate(
    from: Offset, maxBytes: Int, upTo: Offset, minOneBatch: Bool
  ) throws(LogError) -> LogSlice? {
    guard from >= logStartOffset, from >= offloadedBelow, from <= logEndOffset else {
      throw .offsetOutOfRange(from.rawValue, start: logStartOffset.rawValue, end: logEndOffset.rawValue)
    }
    guard from < upTo, from < logEndOffset else { return nil }
    if let entry = recent.find(from) {
      return try slice(
        active, start: entry.position, base: entry.baseOffset, maxBytes: maxBytes, upTo: upTo, minOneBatch: minOneBatch)
    }
    var index = segmentIndex(for: from)
    while index < segments.count {
      switch try segments[index].place(of: from) {
      case .batch(let header, let position):
        return try slice(
          segments[index], start: position, base: header.baseOffset, maxBytes: maxBytes, upTo: upTo,
          minOneBatch: minOneBatch)
      case .damage(let position, let next):
        throw .damaged(
          segment: segments[index].baseOffset.rawValue, position: position, reason: "no batch at offset \(next)")
      // After compaction, a segment may have no batch at or after the offset.
      case .end: index += 1
      }
    }
    return nil
  }

  /// The header of the batch that contains the offset, or of the next one. Nil at the log's end.
  package func header(from offset: Offset) throws(LogError) -> RecordBatchHeader? {
    guard let slice = try locate(from: offset, maxBytes: 0, upTo: logEndOffset, minOneBatch: true) else { return nil }
    return try BatchReader(slice.file).header(at: slice.position, end: slice.position + slice.length)
  }

  /// Reads a slice into `buffer`, which must have space for it. Returns the number of bytes read.
  public func read(_ slice: LogSlice, into buffer: UnsafeMutableRawBufferPointer) throws(LogError) -> Int {
    do { return try slice.read(into: buffer) } catch { throw .file(error) }
  }

  /// Copies a slice from memory instead of reading it from the file. Returns false if some of its batches are not in
  /// memory: only the newest ones are, until they are committed.
  public func copyUncommitted(_ slice: LogSlice, into buffer: UnsafeMutableRawBufferPointer) -> Bool {
    slice.file === segments.last?.file && uncommitted.copy(from: slice.position, into: buffer)
  }

  private func slice(
    _ segment: LogSegment, start: Int, base: Offset, maxBytes: Int, upTo: Offset, minOneBatch: Bool
  ) throws(LogError) -> LogSlice? {
    var end = segment.size
    if upTo < endOffset(of: segment) {
      if segment === active, let entry = recent.find(upTo) {
        end = entry.position
      } else {
        switch try segment.place(of: upTo) {
        case .batch(_, let position), .damage(let position, _): end = position
        case .end: break
        }
      }
    }
    guard end > start else { return nil }
    if end - start > maxBytes {
      let limit = start + max(0, maxBytes)
      if segment === active, let boundary = recent.boundary(before: limit), boundary > start {
        end = boundary
      } else {
        end = try segment.boundary(before: limit, from: start)
      }
      if end <= start {
        guard minOneBatch, let header = try BatchReader(segment.file).header(at: start, end: segment.size) else {
          return nil
        }
        end = start + header.totalSize
      }
    }
    return LogSlice(file: segment.file, position: start, length: end - start, baseOffset: base)
  }

  private func endOffset(of segment: LogSegment) -> Offset {
    if segment === active { return logEndOffset }
    let next = segmentIndex(for: segment.baseOffset) + 1
    return next < segments.count ? segments[next].baseOffset : logEndOffset
  }

  /// The index of the segment that contains `offset`: the last one that begins at or before it. If there is none, the
  /// first one.
  func segmentIndex(for offset: Offset) -> Int {
    max(0, segments.binarySearch { $0.baseOffset > offset } - 1)
  }

  /// The aborted transactions that overlap `from..<to`, for a read_committed fetch of this range.
  public func abortedTransactions(from: Offset, to: Offset) throws(LogError) -> [AbortedTransaction] {
    var result: [AbortedTransaction] = []
    for segment in segments[segmentIndex(for: from)...] {
      let rows = try segment.abortedTransactions()
      for aborted in rows[rows.binarySearch { $0.lastOffset >= from }...] {
        if aborted.firstOffset < to { result.append(aborted) }
        if aborted.lastStableOffset >= to { return result }
      }
    }
    return result
  }
}
