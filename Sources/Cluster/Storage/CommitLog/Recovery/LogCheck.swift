import Machine
import Primitives
import Records

/// A part of a log whose checksums are checked on another thread.
///
/// ``PartitionLog/nextCheck(after:maxBytes:)`` creates it on the log's thread. ``perform()`` only reads, and opens the
/// file itself, so any single thread may run it meanwhile. `@unchecked` is safe because the real file system has no
/// state of its own.
public struct LogCheck: @unchecked Sendable {
  /// How far a log has been checked.
  public struct Place: @unchecked Sendable {
    /// Only identifies the segment, because the object belongs to the log's thread.
    let segment: LogSegment
    var position = 0
    /// The lowest offset that the next batch may have.
    var next = Offset.zero
    /// Whether the segment was checked to its end.
    var isEnd = false
  }

  let from: Place
  /// `end` is the end of this part, `size` the end of the segment. Both are positions in the file.
  let end: Int
  let size: Int
  /// The base offset of the next segment. Nil for the last one.
  let limit: Offset?
  let logEndOffset: Offset
  /// Whether all offsets must exist.
  let isContiguous: Bool
  let path: String
  let fileSystem: any FileSystem

  public var byteCount: Int { end - from.position }
  /// The start of the next part, if this part reaches the end of its segment.
  public var following: Place { Place(segment: from.segment, position: end, isEnd: end == size) }

  /// Returns the start of the next part. If there is damage, returns a place from which it can be checked again. Damage
  /// is everything that recovery would repair: a wrong checksum, overlapping batches (no checksum covers their
  /// offsets), or a missing end.
  ///
  /// - Parameter least: the minimum number of batches to check, if there are as many.
  public func perform(least: Int = 1) -> (place: Place, isDamaged: Bool) {
    var place = from
    var before = from
    // If the file is missing, the segment was deleted or replaced. Other errors are reported when the file is needed.
    guard let file = try? fileSystem.open(path, create: false) else {
      return (Place(segment: from.segment, position: size, isEnd: true), false)
    }
    // The allocator would get a larger window from the system each time.
    let reader = BatchReader(file, windowBytes: 60 << 10)
    var count = 0
    do throws(LogError) {
      while place.position < end || count < least, place.position < size {
        guard let header = try reader.header(at: place.position, end: size), header.lastOffsetDelta >= 0,
          header.baseOffset >= place.next, header.lastOffset < limit ?? logEndOffset,
          try reader.hasValidChecksum(header, at: place.position)
        else { return (before, true) }
        before = place
        place.position += header.totalSize
        place.next = header.nextOffset
        count += 1
      }
      place.isEnd = place.position >= size
      if place.isEnd, isContiguous, let limit, limit > place.next, size == 0 || place.next != .zero,
        let newest = try LogSegment.newestOffset(inIndexOf: path, from.segment.baseOffset, fileSystem),
        newest >= place.next
      {
        return (before, true)
      }
    } catch { place.isEnd = true }
    return (place, false)
  }
}

extension PartitionLog {
  /// The next part to check. Nil at the log's end.
  ///
  /// - Parameter place: the end of the last part. Nil for the log's start.
  public func nextCheck(after place: LogCheck.Place?, maxBytes: Int) -> LogCheck? {
    guard let place else { return check(at: 0, nil, maxBytes: maxBytes) }
    // If the segment is gone, it was deleted, truncated or compacted. Then continue with the one in its place.
    guard let index = segments.firstIndex(where: { $0.baseOffset >= place.segment.baseOffset }) else { return nil }
    guard segments[index] === place.segment else { return check(at: index, nil, maxBytes: maxBytes) }
    return place.isEnd ? check(at: index + 1, nil, maxBytes: maxBytes) : check(at: index, place, maxBytes: maxBytes)
  }

  func check(at index: Int, _ place: LogCheck.Place?, maxBytes: Int) -> LogCheck? {
    guard index < segments.count else { return nil }
    let segment = segments[index]
    let limit = index + 1 < segments.count ? segments[index + 1].baseOffset : nil
    if limit == nil, segment.size <= place?.position ?? 0 { return nil }
    let from = place ?? LogCheck.Place(segment: segment, next: segment.baseOffset)
    return LogCheck(
      from: from, end: min(segment.size, from.position + maxBytes), size: segment.size, limit: limit,
      logEndOffset: logEndOffset, isContiguous: !config.compacts, path: segment.file.path, fileSystem: fileSystem)
  }

  /// Records the damage that a check has found. Returns false if there is none, because the log was truncated or
  /// replaced during the check.
  public func confirmDamage(at place: LogCheck.Place) throws(LogError) -> Bool {
    try confirmDamage(at: place, length: 1)
  }

  /// Records damage that a reader of `slice` has found. Returns false if there is none.
  public func confirmDamage(in slice: LogSlice) throws(LogError) -> Bool {
    guard let segment = segments.first(where: { $0.file === slice.file }) else { return false }
    return try confirmDamage(at: LogCheck.Place(segment: segment, position: slice.position), length: slice.length)
  }

  /// Records that the batch at this position is damaged. Returns false if it is not.
  public func confirmDamage(segment base: Offset, position: Int) throws(LogError) -> Bool {
    guard let segment = segments.first(where: { $0.baseOffset == base }) else { return false }
    return try confirmDamage(at: LogCheck.Place(segment: segment, position: position), length: 1)
  }

  /// Records damage that a reader of `excerpt` has found. Returns false if there is none.
  package func confirmDamage(in excerpt: LogExcerpt) throws(LogError) -> Bool {
    for segment in segments[segmentIndex(for: excerpt.from)...] where segment.baseOffset < excerpt.end {
      let place = LogCheck.Place(segment: segment, position: try segment.find(excerpt.from)?.position ?? 0)
      if try confirmDamage(at: place, length: excerpt.bytes) { return true }
    }
    return false
  }

  private func confirmDamage(at place: LogCheck.Place, length: Int) throws(LogError) -> Bool {
    guard let index = segments.firstIndex(where: { $0 === place.segment }),
      check(at: index, place, maxBytes: length)?.perform(least: 2).isDamaged == true
    else { return false }
    try noteDamage(in: place.segment.baseOffset)
    return true
  }

  /// Records that the segment at `offset` is damaged. It is repaired when the log is opened the next time.
  private func noteDamage(in offset: Offset) throws(LogError) {
    if !damagedSegments.contains(where: { $0.lowerBound == offset }) {
      damagedSegments.append(offset..<(segments.first { $0.baseOffset > offset }?.baseOffset ?? logEndOffset))
    }
    try DamageNote(directory: directory, fileSystem: fileSystem).add(offset..<offset)
  }
}

extension LogSlice {
  /// How many of the bytes are complete batches with valid checksums. If two batches overlap, neither counts.
  public static func soundBytes(_ bytes: UnsafeRawBufferPointer) -> Int { soundBytes(bytes, below: Offset(.max)) }

  /// The same, but a batch that passes `end` has a corrupt base offset.
  package static func soundBytes(_ bytes: UnsafeRawBufferPointer, below end: Offset) -> Int {
    var batches = RecordBatchSequence(bytes)
    var before = 0
    var sound = 0
    var next = Offset.zero
    do {
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        guard header.baseOffset >= next else { return before }
        guard header.nextOffset <= end else { return sound }
        (before, sound, next) = (sound, batches.position, header.nextOffset)
      }
    } catch {}
    return sound
  }
}
